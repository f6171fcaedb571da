# SPDX-License-Identifier: GPL-2.0-or-later
# The web console, an add-on of Cockpit. Nothing is built; "links" adds noVNC.

consoledir = $(datadir)/cockpit/clusterd
dist_console_DATA = %D%/index.html %D%/main.js %D%/manifest.json %D%/style.css

console_dialogsdir = $(consoledir)/dialogs
dist_console_dialogs_DATA = \
	%D%/dialogs/channel.js \
	%D%/dialogs/command.js \
	%D%/dialogs/dialog.js \
	%D%/dialogs/effects.js \
	%D%/dialogs/fields.js \
	%D%/dialogs/outcome.js \
	%D%/dialogs/risks.js \
	%D%/dialogs/vm_import.js \
	%D%/dialogs/vm_move.js \
	%D%/dialogs/vm_new.js \
	%D%/dialogs/vm_settings.js

console_guestdir = $(consoledir)/guest
dist_console_guest_DATA = \
	%D%/guest/keys.js \
	%D%/guest/screen.js \
	%D%/guest/serial.js \
	%D%/guest/terminal.js

console_libdir = $(consoledir)/lib
dist_console_lib_DATA = \
	%D%/lib/advice.js \
	%D%/lib/daemon.js \
	%D%/lib/density.js \
	%D%/lib/dom.js \
	%D%/lib/elsewhere.js \
	%D%/lib/graph.js \
	%D%/lib/jobs.js \
	%D%/lib/model.js \
	%D%/lib/parts.js \
	%D%/lib/vm_search.js \
	%D%/lib/words.js

console_viewsdir = $(consoledir)/views
dist_console_views_DATA = \
	%D%/views/backups.js \
	%D%/views/cluster.js \
	%D%/views/drain.js \
	%D%/views/events.js \
	%D%/views/health.js \
	%D%/views/incidents.js \
	%D%/views/nodes.js \
	%D%/views/patching.js \
	%D%/views/recommendations.js \
	%D%/views/settings.js \
	%D%/views/soak.js \
	%D%/views/validate.js \
	%D%/views/vm.js \
	%D%/views/vm_hardware.js \
	%D%/views/vms.js \
	%D%/views/volumes.js

picturesdir = $(docdir)/pictures
dist_pictures_DATA = doc/pictures/console-overview.png doc/pictures/console-move.png doc/pictures/console-incident.png

EXTRA_DIST += %D%/README.md %D%/links %D%/package.json %D%/records.d.ts tests/console
