# SPDX-License-Identifier: GPL-2.0-or-later
# The web console, an add-on of Cockpit. Only "make console" and "make dist" bundle it, so all else needs no Node.js.

console_home = $(datadir)/cockpit/clusterd

.PHONY: console console-dist
console:
	$(AM_V_GEN)$(srcdir)/%D%/bundle %D%

dist-hook: console-dist
console-dist:
	$(srcdir)/%D%/bundle "$(distdir)/%D%"

install-data-hook:
	@if test -d %D%/dist || test -d $(srcdir)/%D%/dist; then \
		$(srcdir)/%D%/bundle %D% && $(MKDIR_P) "$(DESTDIR)$(console_home)" && \
		$(INSTALL_DATA) %D%/dist/* "$(DESTDIR)$(console_home)"; \
	else \
		echo 'The web console is not installed, because it was not built. To add it, run: make console install'; \
	fi

uninstall-hook:
	rm -rf "$(DESTDIR)$(console_home)"

# A build inside a tarball's sources keeps the bundle that came with them.
clean-local:
	test $(srcdir) = . || rm -rf %D%/dist

picturesdir = $(docdir)/pictures
dist_pictures_DATA = \
	doc/pictures/console-hardware.png \
	doc/pictures/console-incident.png \
	doc/pictures/console-move.png \
	doc/pictures/console-overview.png \
	doc/pictures/console-vm.png

EXTRA_DIST += %D%/.npmrc %D%/README.md %D%/bundle %D%/bundle.js %D%/index.html %D%/links %D%/manifest.json
EXTRA_DIST += %D%/modules %D%/package.json %D%/package-lock.json %D%/src %D%/tsconfig.json tests/console
