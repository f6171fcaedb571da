# SPDX-License-Identifier: GPL-2.0-or-later
# doc: what people read: guides, design, man pages, a sample configuration.
#
# To add a guide: %D%/NAME.md to dist_doc_DATA, and a line in doc/README.md. Its commands are held by
# tests/unit/clusterctl/test_pages.c, its quotes and links by tools/check-pages.
#
# To add a manual page: %D%/NAME.8.in, and %D%/NAME.8 in man_pages. There @confdir@, @statedir@, @rundir@ and @agentdir@ are
# the directories that configure was told. tools/fill_page fills in commands, options, keys and settings from the tables of
# the programs. It runs during the build: to build for another architecture, give make FILL_PAGE=FILE, the one of a build
# for this machine.

man_pages = \
	%D%/clusterctl-access.8 \
	%D%/clusterctl-maintain.8 \
	%D%/clusterctl-cluster.8 \
	%D%/clusterctl-cpu.8 \
	%D%/clusterctl-fence.8 \
	%D%/clusterctl-monitoring.8 \
	%D%/clusterctl-network.8 \
	%D%/clusterctl-switch.8 \
	%D%/clusterctl-node.8 \
	%D%/clusterctl-peer.8 \
	%D%/clusterctl-plan.8 \
	%D%/clusterctl-replica.8 \
	%D%/clusterctl-settings.8 \
	%D%/clusterctl-status.8 \
	%D%/clusterctl-vm-backup.8 \
	%D%/clusterctl-vm.8 \
	%D%/clusterctl-volume.8 \
	%D%/clusterctl.8 \
	%D%/clusterd-vault.8 \
	%D%/clusterd.8 \
	%D%/clusterd.conf.5

dist_doc_DATA += %D%/install.md %D%/first-cluster.md %D%/coming-from.md %D%/import.md
dist_doc_DATA += %D%/networks.md
dist_doc_DATA += %D%/fencing.md %D%/self-fencing.md %D%/storage.md %D%/migration.md %D%/placement.md %D%/maintenance.md
dist_doc_DATA += %D%/acceptance.md %D%/survives.md %D%/what-if.md
dist_doc_DATA += %D%/vm-spec.md %D%/vm-definitions.md %D%/known-limits.md %D%/images.md
dist_doc_DATA += %D%/partial-failures.md
dist_doc_DATA += %D%/templates.md %D%/vm-snapshots.md %D%/disk-move.md %D%/guest-states.md %D%/windows.md
dist_doc_DATA += %D%/vm-backups.md %D%/vm-restore.md %D%/vm-verify.md %D%/vault.md %D%/second-site.md
dist_doc_DATA += %D%/console.md %D%/operations.md %D%/monitoring.md %D%/api.md %D%/validate.md %D%/security.md
dist_doc_DATA += %D%/directory.md
dist_doc_DATA += %D%/access.md
dist_doc_DATA += %D%/history.md
dist_doc_DATA += %D%/overlaps.md
dist_doc_DATA += %D%/large-clusters.md %D%/planning.md
dist_doc_DATA += %D%/troubleshooting.md %D%/recovery.md %D%/disaster-recovery.md
dist_doc_DATA += %D%/reference-import.md %D%/reference-fencing.md %D%/reference-storage.md %D%/reference-placement.md
dist_doc_DATA += %D%/reference-vms.md %D%/reference-backups.md %D%/reference-administration.md %D%/reference-api.md
dist_doc_DATA += %D%/reference-network-proof.md
dist_doc_DATA += %D%/feature-levels.md
dist_doc_DATA += %D%/operator.md %D%/glossary.md %D%/architecture.md
doc_DATA = %D%/clusterd.conf %D%/installed/index.md
man_MANS = $(man_pages)

FILL_PAGE = tools/fill_page$(EXEEXT)

# A pattern rule would be shorter, but only of GNU make.
$(man_pages): Makefile $(FILL_PAGE)
	$(AM_V_GEN)$(MKDIR_P) $(@D) && $(fill_in) $(srcdir)/$@.in | $(FILL_PAGE) $(@F) >$@.tmp && mv $@.tmp $@
%D%/clusterctl-access.8: %D%/clusterctl-access.8.in
%D%/clusterctl-maintain.8: %D%/clusterctl-maintain.8.in
%D%/clusterctl-cluster.8: %D%/clusterctl-cluster.8.in
%D%/clusterctl-cpu.8: %D%/clusterctl-cpu.8.in
%D%/clusterctl-fence.8: %D%/clusterctl-fence.8.in
%D%/clusterctl-monitoring.8: %D%/clusterctl-monitoring.8.in
%D%/clusterctl-network.8: %D%/clusterctl-network.8.in
%D%/clusterctl-switch.8: %D%/clusterctl-switch.8.in
%D%/clusterctl-node.8: %D%/clusterctl-node.8.in
%D%/clusterctl-peer.8: %D%/clusterctl-peer.8.in
%D%/clusterctl-plan.8: %D%/clusterctl-plan.8.in
%D%/clusterctl-replica.8: %D%/clusterctl-replica.8.in
%D%/clusterctl-settings.8: %D%/clusterctl-settings.8.in
%D%/clusterctl-status.8: %D%/clusterctl-status.8.in
%D%/clusterctl-vm-backup.8: %D%/clusterctl-vm-backup.8.in
%D%/clusterctl-vm.8: %D%/clusterctl-vm.8.in
%D%/clusterctl-volume.8: %D%/clusterctl-volume.8.in
%D%/clusterctl.8: %D%/clusterctl.8.in
%D%/clusterd-vault.8: %D%/clusterd-vault.8.in
%D%/clusterd.8: %D%/clusterd.8.in
%D%/clusterd.conf.5: %D%/clusterd.conf.5.in

%D%/clusterd.conf: %D%/clusterd.conf.in Makefile
	$(AM_V_GEN)$(MKDIR_P) $(@D) && $(fill_in) $(srcdir)/$@.in >$@.tmp && mv $@.tmp $@

# In docdir the name README.md belongs to the top one. The copy has a directory of its own, so that the checkers do not
# take it for a guide after a build in the source tree.
%D%/installed/index.md: %D%/README.md
	$(AM_V_GEN)$(MKDIR_P) $(@D) && cat $(srcdir)/%D%/README.md >$@.tmp && mv $@.tmp $@

EXTRA_DIST += %D%/clusterd.conf.in $(man_pages:=.in) %D%/README.md frontends/README.md lib/README.md
CLEANFILES += %D%/clusterd.conf %D%/installed/index.md $(man_pages)
