# SPDX-License-Identifier: GPL-2.0-or-later
# gate: clusterd-gate, the control protocol by HTTPS. Uses base, conf, process and api.

noinst_LIBRARIES += %D%/libgate.a
%C%_libgate_a_SOURCES = \
	%D%/call.c \
	%D%/call.h \
	%D%/change.c \
	%D%/change.h \
	%D%/commands.c \
	%D%/commands.h \
	%D%/daemon.c \
	%D%/daemon.h \
	%D%/dispatch.c \
	%D%/fields.c \
	%D%/fields.h \
	%D%/limits.c \
	%D%/limits.h \
	%D%/list.c \
	%D%/list.h \
	%D%/openapi.c \
	%D%/points.c \
	%D%/put_vm.c \
	%D%/read.c \
	%D%/read.h \
	%D%/resource.c \
	%D%/resource.h \
	%D%/routes.c \
	%D%/routes.h \
	%D%/schemas.c \
	%D%/schemas.h \
	%D%/spec.c \
	%D%/stamp.c \
	%D%/stamp.h \
	%D%/stream.c \
	%D%/stream.h \
	%D%/upload.c \
	%D%/upload.h
nodist_%C%_libgate_a_SOURCES = %D%/record_schemas.c

%D%/record_schemas.c: tools/make_schemas$(EXEEXT)
	$(AM_V_GEN)$(MKDIR_P) $(@D) && tools/make_schemas >$@.tmp && mv $@.tmp $@

sbin_PROGRAMS += %D%/clusterd-gate
%C%_clusterd_gate_SOURCES = %D%/http.c %D%/http.h %D%/main.c
%C%_clusterd_gate_CPPFLAGS = $(AM_CPPFLAGS) -DGATE_CONF_DIR=\"$(sysconfdir)/clusterd-gate\"
GATE_LIBS = %D%/libgate.a lib/api/libapi.a lib/process/libprocess.a $(COMMON_LIBS)
%C%_clusterd_gate_LDADD = $(GATE_LIBS) $(MHD_LIBS) $(GNUTLS_LIBS) $(INIH_LIBS) $(SYSTEMD_LIBS) \
	$(COMMON_EXT) -lpthread

gate_filled = %D%/clusterd-gate.service doc/clusterd-gate.8
$(gate_filled): Makefile
	$(AM_V_GEN)$(MKDIR_P) $(@D) && $(fill_in) $(srcdir)/$@.in >$@.tmp && mv $@.tmp $@
%D%/clusterd-gate.service: %D%/clusterd-gate.service.in
doc/clusterd-gate.8: doc/clusterd-gate.8.in

if WITH_SYSTEMD_UNIT
systemdsystemunit_DATA += %D%/clusterd-gate.service
endif
dist_sysusers_DATA += %D%/sysusers.d/clusterd-gate.conf
man8_MANS = doc/clusterd-gate.8

EXTRA_DIST += %D%/README.md $(gate_filled:=.in) tests/client
CLEANFILES += $(gate_filled) %D%/record_schemas.c

unit_tests += tests/unit/frontends/gate/test_gate
tests_unit_frontends_gate_test_gate_LDADD = tests/unit/libunit.a $(GATE_LIBS) $(COMMON_EXT) $(GNUTLS_LIBS) \
	$(CUNIT_LIBS) -lpthread
