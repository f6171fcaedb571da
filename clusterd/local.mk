# SPDX-License-Identifier: GPL-2.0-or-later
# clusterd: the daemon, but for what it decides (core/), and what systemd needs to run it.
#
# To add a source file: one line below for NAME.c and one for NAME.h, both as %D%/NAME.
# To add its test: unit_tests += tests/unit/clusterd/test_NAME  (source beside it; links everything).
# Anything else that belongs into the tarball (README.md, data): EXTRA_DIST.

noinst_LIBRARIES += %D%/libclusterd.a
%C%_libclusterd_a_SOURCES = \
	%D%/agent_process.c \
	%D%/agent_process.h \
	%D%/agents.c \
	%D%/agents.h \
	%D%/bootstrap.c \
	%D%/bootstrap.h \
	%D%/cluster_query.c \
	%D%/cluster_query.h \
	%D%/control/access.c \
	%D%/control/access_need.c \
	%D%/control/access_need.h \
	%D%/control/client_grants.c \
	%D%/control/owner_limits.c \
	%D%/control/viewers.c \
	%D%/control/directory.c \
	%D%/control/directory.h \
	%D%/control/access.h \
	%D%/control/client_rights.c \
	%D%/control/client_verbs.c \
	%D%/control/command/channel.c \
	%D%/control/command/maintain.c \
	%D%/control/command/rekey.c \
	%D%/control/command/vm_apply.c \
	%D%/control/feed.c \
	%D%/control/feed.h \
	%D%/control/helpers.c \
	%D%/control/helpers.h \
	%D%/control/history.c \
	%D%/control/history.h \
	%D%/control/history_private.h \
	%D%/control/history_query.c \
	%D%/control/node_clocks.c \
	%D%/control/node_clocks.h \
	%D%/control/node_faults.c \
	%D%/control/node_faults.h \
	%D%/control/overview.c \
	%D%/control/overview.h \
	%D%/control/read_balance.c \
	%D%/control/read_maintenance.c \
	%D%/control/read_rehearsal.c \
	%D%/control/read_rekey.c \
	%D%/control/key_faults.c \
	%D%/control/key_faults.h \
	%D%/control/read_outside.c \
	%D%/control/read_private.h \
	%D%/control/tally.c \
	%D%/control/tally.h \
	%D%/control/usage_counters.c \
	%D%/control/usage_counters.h \
	%D%/control/view/outside.c \
	%D%/control/view/outside.h \
	%D%/control/vm_brief.c \
	%D%/control/vm_brief.h \
	%D%/control/vm_faults.c \
	%D%/control/vm_faults.h \
	%D%/cpg.c \
	%D%/cpg.h \
	%D%/cpg_private.h \
	%D%/cpg_receive.c \
	%D%/cpg_send.c \
	%D%/disk_history.c \
	%D%/disk_history.h \
	%D%/event_log.c \
	%D%/event_log.h \
	%D%/force_new_cluster.c \
	%D%/force_new_cluster.h \
	%D%/history/point.c \
	%D%/history/point.h \
	%D%/history/ring_file.c \
	%D%/history/ring_file.h \
	%D%/history/worker.c \
	%D%/history/worker.h \
	%D%/hook_socket.c \
	%D%/hook_socket.h \
	%D%/log.c \
	%D%/log.h \
	%D%/loop.c \
	%D%/loop.h \
	%D%/loop_core.c \
	%D%/loop_disk.c \
	%D%/loop_private.h \
	%D%/peers.c \
	%D%/peers.h \
	%D%/restore.c \
	%D%/restore.h \
	%D%/runtime.c \
	%D%/runtime.h \
	%D%/secrets.c \
	%D%/secrets.h \
	%D%/selffence_files.c \
	%D%/selffence_files.h \
	%D%/token_watcher.c \
	%D%/token_watcher.h \
	%D%/unix_socket.c \
	%D%/unix_socket.h \
	%D%/volume_agents.c \
	%D%/volume_agents.h \
	%D%/control/client.c \
	%D%/control/command/command.c \
	%D%/control/command/command.h \
	%D%/control/command/backup.c \
	%D%/control/command/changes.c \
	%D%/control/command/clone.c \
	%D%/control/command/clone.h \
	%D%/control/command/disk.c \
	%D%/control/command/disk_move.c \
	%D%/control/command/disk_name.c \
	%D%/control/command/disk_name.h \
	%D%/control/command/fence.c \
	%D%/control/command/fence_set.c \
	%D%/control/command/hardware.c \
	%D%/control/command/hardware.h \
	%D%/control/command/network.c \
	%D%/control/command/nic.c \
	%D%/control/command/private.h \
	%D%/control/command/setting.c \
	%D%/control/command/size.c \
	%D%/control/command/drive.c \
	%D%/control/command/snapshot.c \
	%D%/control/command/vm.c \
	%D%/control/command/volume.c \
	%D%/control/derived_state.c \
	%D%/control/derived_state.h \
	%D%/control/disk_users.c \
	%D%/control/disk_users.h \
	%D%/control/trial/change.c \
	%D%/control/trial/change.h \
	%D%/control/trial/queue.c \
	%D%/control/trial/queue.h \
	%D%/control/trial/round.c \
	%D%/control/trial/round.h \
	%D%/control/drain_progress.c \
	%D%/control/drain_progress.h \
	%D%/control/read_survives.c \
	%D%/control/read_vm_history.c \
	%D%/control/survives/outage_view.c \
	%D%/control/survives/outage_view.h \
	%D%/control/survives/race.c \
	%D%/control/survives/race.h \
	%D%/control/survives/remedy.c \
	%D%/control/survives/remedy.h \
	%D%/control/survives/remedy_trial.c \
	%D%/control/survives/remedy_trial.h \
	%D%/control/survives/rows.c \
	%D%/control/survives/rows.h \
	%D%/control/survives/suppose.c \
	%D%/control/survives/suppose.h \
	%D%/control/survives/verdict.c \
	%D%/control/survives/verdict.h \
	%D%/control/stuck.c \
	%D%/control/stuck.h \
	%D%/control/live_migration.c \
	%D%/control/live_migration.h \
	%D%/control/migration_targets.c \
	%D%/control/migration_targets.h \
	%D%/control/planner_export.c \
	%D%/control/planner_export.h \
	%D%/control/power_loss.c \
	%D%/control/power_loss.h \
	%D%/control/private.h \
	%D%/control/protection.c \
	%D%/control/protection.h \
	%D%/control/rate_limit.c \
	%D%/control/rate_limit.h \
	%D%/control/read.c \
	%D%/control/read.h \
	%D%/control/socket.c \
	%D%/control/socket.h \
	%D%/control/view/view.c \
	%D%/control/view/view.h \
	%D%/control/view/answer.c \
	%D%/control/view/disk_work.c \
	%D%/control/view/disk_work.h \
	%D%/control/view/event.c \
	%D%/control/view/incident_story.c \
	%D%/control/view/incident_story.h \
	%D%/control/view/fence.c \
	%D%/control/view/backup.c \
	%D%/control/view/backup.h \
	%D%/control/view/test_boot.c \
	%D%/control/view/test_boot.h \
	%D%/control/view/cluster_backup.c \
	%D%/control/view/carry.c \
	%D%/control/view/carry.h \
	%D%/control/view/guest.c \
	%D%/control/view/guest.h \
	%D%/control/view/network.c \
	%D%/control/view/network.h \
	%D%/control/view/switch.c \
	%D%/control/view/switch.h \
	%D%/control/view/node.c \
	%D%/control/view/operation.c \
	%D%/control/view/refused.c \
	%D%/control/view/refused.h \
	%D%/control/view/site.c \
	%D%/control/view/site.h \
	%D%/control/view/soak.c \
	%D%/control/view/status.c \
	%D%/control/view/vm.c \
	%D%/control/view/volume.c \
	%D%/control/forecast_answer.c \
	%D%/control/forecast_answer.h \
	%D%/control/words.c \
	%D%/control/words.h \
	%D%/store/backup.c \
	%D%/store/backup.h \
	%D%/store/file.c \
	%D%/store/load.c \
	%D%/store/load.h \
	%D%/store/private.h \
	%D%/store/read.c \
	%D%/store/schema.c \
	%D%/store/schema.h \
	%D%/store/store.c \
	%D%/store/store.h \
	%D%/store/wal.c \
	%D%/store/write.c \
	%D%/store/write.h

sbin_PROGRAMS += %D%/clusterd
%C%_clusterd_SOURCES = %D%/main.c
%C%_clusterd_LDADD = $(DAEMON_LIBS) $(DAEMON_EXT)

# configure leaves ${prefix} in directory names, so the names are filled in here.
fill_in = $(SED) \
	-e 's|@bindir[@]|$(bindir)|g' \
	-e 's|@sbindir[@]|$(sbindir)|g' \
	-e 's|@confdir[@]|$(sysconfdir)/clusterd|g' \
	-e 's|@agentdir[@]|$(pkglibexecdir)|g' \
	-e 's|@rundir[@]|$(runstatedir)/clusterd|g' \
	-e 's|@statedir[@]|$(localstatedir)/lib/clusterd|g'

%D%/clusterd.service: %D%/clusterd.service.in Makefile
	$(AM_V_GEN)$(MKDIR_P) $(@D) && $(fill_in) $(srcdir)/$@.in >$@.tmp && mv $@.tmp $@

%D%/clusterd-drain.service: %D%/clusterd-drain.service.in Makefile
	$(AM_V_GEN)$(MKDIR_P) $(@D) && $(fill_in) $(srcdir)/$@.in >$@.tmp && mv $@.tmp $@

%D%/clusterd-watchdog.service: %D%/clusterd-watchdog.service.in Makefile
	$(AM_V_GEN)$(MKDIR_P) $(@D) && $(fill_in) $(srcdir)/$@.in >$@.tmp && mv $@.tmp $@

%D%/clusterd-validate.service: %D%/clusterd-validate.service.in Makefile
	$(AM_V_GEN)$(MKDIR_P) $(@D) && $(fill_in) $(srcdir)/$@.in >$@.tmp && mv $@.tmp $@

%D%/clusterd-verify.service: %D%/clusterd-verify.service.in Makefile
	$(AM_V_GEN)$(MKDIR_P) $(@D) && $(fill_in) $(srcdir)/$@.in >$@.tmp && mv $@.tmp $@

%D%/clusterd-maintain.service: %D%/clusterd-maintain.service.in Makefile
	$(AM_V_GEN)$(MKDIR_P) $(@D) && $(fill_in) $(srcdir)/$@.in >$@.tmp && mv $@.tmp $@

%D%/clusterd-backup.service: %D%/clusterd-backup.service.in Makefile
	$(AM_V_GEN)$(MKDIR_P) $(@D) && $(fill_in) $(srcdir)/$@.in >$@.tmp && mv $@.tmp $@

%D%/drop-in/clusterd.conf: %D%/libvirt-repair.conf.in Makefile
	$(AM_V_GEN)$(MKDIR_P) $(@D) && $(fill_in) $(srcdir)/%D%/libvirt-repair.conf.in >$@.tmp && \
		mv $@.tmp $@

%D%/tmpfiles.d/clusterd.conf: %D%/tmpfiles.d/clusterd.conf.in Makefile
	$(AM_V_GEN)$(MKDIR_P) $(@D) && $(fill_in) $(srcdir)/$@.in >$@.tmp && mv $@.tmp $@

if WITH_SYSTEMD_UNIT
systemdsystemunit_DATA = %D%/clusterd.service %D%/clusterd-drain.service \
	%D%/clusterd-watchdog.service %D%/clusterd-validate.service \
	%D%/clusterd-backup.service %D%/clusterd-backup.timer %D%/clusterd-maintain.service \
	%D%/clusterd-validate.timer %D%/clusterd-verify.service %D%/clusterd-verify.timer
libvirtd_dropindir = $(systemdsystemunitdir)/libvirtd.service.d
libvirtd_dropin_DATA = %D%/drop-in/clusterd.conf
virtqemud_dropindir = $(systemdsystemunitdir)/virtqemud.service.d
virtqemud_dropin_DATA = %D%/drop-in/clusterd.conf
endif
sysusersdir = $(prefix)/lib/sysusers.d
dist_sysusers_DATA = %D%/sysusers.d/clusterd.conf
tmpfilesdir = $(prefix)/lib/tmpfiles.d
tmpfiles_DATA = %D%/tmpfiles.d/clusterd.conf

# For clusterd.conf, which need not be there, and the key that clusterd --init makes.
install-data-local:
	$(MKDIR_P) "$(DESTDIR)$(sysconfdir)/clusterd"

EXTRA_DIST += %D%/README.md %D%/clusterd.service.in %D%/clusterd-drain.service.in \
	%D%/clusterd-watchdog.service.in %D%/clusterd-validate.service.in \
	%D%/clusterd-backup.service.in %D%/clusterd-backup.timer %D%/clusterd-maintain.service.in \
	%D%/clusterd-verify.service.in %D%/clusterd-verify.timer %D%/libvirt-repair.conf.in \
	%D%/clusterd-validate.timer %D%/tmpfiles.d/clusterd.conf.in
CLEANFILES += %D%/clusterd.service %D%/clusterd-drain.service %D%/clusterd-watchdog.service \
	%D%/clusterd-validate.service %D%/clusterd-verify.service %D%/clusterd-backup.service \
	%D%/clusterd-maintain.service %D%/drop-in/clusterd.conf \
	%D%/tmpfiles.d/clusterd.conf

unit_tests += \
	tests/unit/clusterd/test_agents \
	tests/unit/clusterd/test_force_new_cluster \
	tests/unit/clusterd/test_bootstrap \
	tests/unit/clusterd/test_cpg \
	tests/unit/clusterd/test_hook_socket \
	tests/unit/clusterd/test_unix_socket \
	tests/unit/clusterd/test_log \
	tests/unit/clusterd/test_loop \
	tests/unit/clusterd/test_loop_store \
	tests/unit/clusterd/control/test_drain_progress \
	tests/unit/clusterd/control/test_stuck \
	tests/unit/clusterd/control/test_derived_state \
	tests/unit/clusterd/control/test_live_migration \
	tests/unit/clusterd/control/test_node_clocks \
	tests/unit/clusterd/control/test_node_faults \
	tests/unit/clusterd/control/test_power_loss \
	tests/unit/clusterd/control/test_protection \
	tests/unit/clusterd/control/test_read \
	tests/unit/clusterd/control/test_view \
	tests/unit/clusterd/control/test_command_disk_name \
	tests/unit/clusterd/control/test_judge \
	tests/unit/clusterd/control/test_planner_export \
	tests/unit/clusterd/control/test_access \
	tests/unit/clusterd/control/test_tally \
	tests/unit/clusterd/control/test_history \
	tests/unit/clusterd/history/test_ring_file \
	tests/unit/clusterd/control/test_overview \
	tests/unit/clusterd/control/test_client \
	tests/unit/clusterd/control/test_rate_limit \
	tests/unit/clusterd/control/test_command_hardware \
	tests/unit/clusterd/control/test_command_network \
	tests/unit/clusterd/control/test_command \
	tests/unit/clusterd/test_peers \
	tests/unit/clusterd/store/test_released \
	tests/unit/clusterd/test_secrets \
	tests/unit/clusterd/store/test_store \
	tests/unit/clusterd/store/test_backup \
	tests/unit/clusterd/store/test_schema \
	tests/unit/clusterd/test_cluster_query \
	tests/unit/clusterd/test_disk_history
tests_unit_clusterd_test_hook_socket_LDADD = tests/trace/libtrace.a $(LDADD)
tests_unit_clusterd_test_cpg_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=cpg_mcast_joined,--wrap=cpg_context_get,--wrap=clock_ms
# On a disk that fails, and without Corosync.
tests_unit_clusterd_test_loop_store_LDFLAGS = $(AM_LDFLAGS) $(fault_wraps) \
	-Wl,--wrap=process_group_new,--wrap=process_group_free,--wrap=process_group_send,--wrap=store_submit \
	-Wl,--wrap=store_poll,--wrap=store_close,--wrap=_exit
tests_unit_clusterd_test_loop_store_LDADD = tests/fault/libfault.a tests/trace/libtrace.a \
	$(LDADD)
tests_unit_clusterd_history_test_ring_file_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=fstatvfs
tests_unit_clusterd_store_test_backup_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=pthread_create

EXTRA_DIST += tests/unit/data/released
unit_tests += tests/unit/clusterd/control/test_survives
tests_unit_clusterd_control_test_survives_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/control/test_survives_drawn
tests_unit_clusterd_control_test_survives_drawn_LDADD = tests/trace/libtrace.a $(LDADD)
