# SPDX-License-Identifier: GPL-2.0-or-later
# shell: the login shell of users who get only the cluster's page. Uses conf, api and Jansson.

confineddir = $(pkgdatadir)/confined

noinst_LIBRARIES += %D%/libshell.a
%C%_libshell_a_SOURCES = \
	%D%/channels.c \
	%D%/channels.h
unit_tests += tests/unit/frontends/shell/test_channels

pkglibexec_PROGRAMS += %D%/clusterd-shell
%C%_clusterd_shell_SOURCES = %D%/main.c
%C%_clusterd_shell_CPPFLAGS = $(AM_CPPFLAGS) -DCLUSTERD_BIN_DIR=\"$(bindir)\" \
	-DCLUSTERD_CONFINED_DIR=\"$(confineddir)\"
%C%_clusterd_shell_LDADD = %D%/libshell.a lib/conf/libconf.a lib/base/libbase.a $(JANSSON_LIBS)

# The only packages of Cockpit that a confined bridge sees. Cockpit serves "shell" after a login.
confinedstartdir = $(confineddir)/cockpit/shell
dist_confinedstart_DATA = %D%/start/index.html %D%/start/manifest.json %D%/start/start.js

.PHONY: install-confined uninstall-confined
install-data-hook: install-confined
install-confined: install-dist_confinedstartDATA
	ln -sfn /usr/share/cockpit/base1 "$(DESTDIR)$(confineddir)/cockpit/base1"
	ln -sfn "$(console_home)" "$(DESTDIR)$(confineddir)/cockpit/clusterd"

uninstall-hook: uninstall-confined
uninstall-confined:
	rm -f "$(DESTDIR)$(confineddir)/cockpit/base1" "$(DESTDIR)$(confineddir)/cockpit/clusterd"

EXTRA_DIST += %D%/README.md
