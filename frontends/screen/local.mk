# SPDX-License-Identifier: GPL-2.0-or-later
# screen: a guest's screen, and its way to another node. Uses api, domain, GnuTLS and libvirt.

noinst_LIBRARIES += %D%/libscreen.a
%C%_libscreen_a_SOURCES = \
	%D%/guest.c \
	%D%/guest.h \
	%D%/line.c \
	%D%/line.h

pkglibexec_PROGRAMS += agents/clusterd-screen
agents_clusterd_screen_SOURCES = %D%/main.c
agents_clusterd_screen_LDADD = %D%/libscreen.a lib/api/libapi.a lib/process/libprocess.a $(COMMON_LIBS) \
	$(LIBVIRT_LIBS) $(CTL_EXT)

%D%/clusterd-screen@.service: %D%/clusterd-screen.service.in Makefile
	$(AM_V_GEN)$(MKDIR_P) $(@D) && $(fill_in) $(srcdir)/%D%/clusterd-screen.service.in >$@.tmp && mv $@.tmp $@

if WITH_SYSTEMD_UNIT
systemdsystemunit_DATA += %D%/clusterd-screen.socket %D%/clusterd-screen@.service
endif

EXTRA_DIST += %D%/README.md %D%/clusterd-screen.service.in %D%/clusterd-screen.socket
CLEANFILES += %D%/clusterd-screen@.service
