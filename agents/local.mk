# SPDX-License-Identifier: GPL-2.0-or-later
# agents: the processes that may block; all of them but their main files.
#
# To add a source file: one line below for NAME.c and one for NAME.h, both as %D%/NAME.
# To add its test: unit_tests += tests/unit/agents/test_NAME  (source beside it; links everything).
# Anything else that belongs into the tarball (README.md, data): EXTRA_DIST.

noinst_LIBRARIES += %D%/libagents.a
%C%_libagents_a_SOURCES = \
	%D%/backup/after.c \
	%D%/backup/copy.c \
	%D%/backup/frozen_disk.c \
	%D%/backup/frozen_disk.h \
	%D%/backup/keep.c \
	%D%/backup/merge_room.c \
	%D%/backup/merge_room.h \
	%D%/backup/removals.c \
	%D%/backup/removals.h \
	%D%/backup/work.c \
	%D%/backup/work.h \
	%D%/common/addresses.c \
	%D%/common/addresses.h \
	%D%/common/channel.c \
	%D%/common/channel.h \
	%D%/common/excerpt.c \
	%D%/common/excerpt.h \
	%D%/common/net_links.c \
	%D%/common/net_links.h \
	%D%/common/open_vswitch.c \
	%D%/common/open_vswitch.h \
	%D%/common/serve.c \
	%D%/common/serve.h \
	%D%/common/subreaper.c \
	%D%/common/subreaper.h \
	%D%/common/worker.c \
	%D%/common/worker.h \
	%D%/common/worker_pool.c \
	%D%/common/worker_pool.h \
	%D%/corosync/conf_file.c \
	%D%/corosync/conf_file.h \
	%D%/dlm/ask_daemon.c \
	%D%/dlm/ask_daemon.h \
	%D%/dlm/expel_member.c \
	%D%/dlm/expel_member.h \
	%D%/dlm/wake_controld.c \
	%D%/dlm/wake_controld.h \
	%D%/fence/bmc_log.c \
	%D%/fence/bmc_log.h \
	%D%/fence/call.c \
	%D%/fence/call.h \
	%D%/fence/metadata.c \
	%D%/fence/metadata.h \
	%D%/fence/quote.c \
	%D%/fence/quote.h \
	%D%/hook/ask_daemon.c \
	%D%/hook/ask_daemon.h \
	%D%/hook/monitor_link.c \
	%D%/hook/monitor_link.h \
	%D%/hook/tls_file.c \
	%D%/hook/tls_file.h \
	%D%/hook/vlans.c \
	%D%/hook/vlans.h \
	%D%/selffence/heartbeat_cpg.c \
	%D%/selffence/heartbeat_cpg.h \
	%D%/selffence/heartbeat_encode.c \
	%D%/selffence/heartbeat_encode.h \
	%D%/selffence/kill_guests.c \
	%D%/selffence/kill_guests.h \
	%D%/selffence/volume_channel.c \
	%D%/selffence/volume_channel.h \
	%D%/selffence/volume_heartbeat.c \
	%D%/selffence/volume_heartbeat.h \
	%D%/selffence/watchdog_device.c \
	%D%/selffence/watchdog_device.h \
	%D%/selffence/watchdog_pipe.h \
	%D%/vm/backing_chain.c \
	%D%/vm/backing_chain.h \
	%D%/vm/capabilities.c \
	%D%/vm/capabilities.h \
	%D%/vm/carry/disk_copy.c \
	%D%/vm/carry/disk_copy.h \
	%D%/vm/carry/request.c \
	%D%/vm/cpu_restart.c \
	%D%/vm/cpu_restart.h \
	%D%/vm/cpu_xml.c \
	%D%/vm/cpu_xml.h \
	%D%/vm/device/drives.c \
	%D%/vm/device/drives.h \
	%D%/vm/device/new_disk.c \
	%D%/vm/device/new_disk.h \
	%D%/vm/device/tap_vlan.c \
	%D%/vm/device/tap_vlan.h \
	%D%/vm/device/tpm_copies.c \
	%D%/vm/device/tpm_copies.h \
	%D%/vm/device/tpm_keeper.c \
	%D%/vm/device/tpm_keeper.h \
	%D%/vm/device/tpm_stand_in.c \
	%D%/vm/device/tpm_stand_in.h \
	%D%/vm/device/update.c \
	%D%/vm/device/update.h \
	%D%/vm/disk_identity.c \
	%D%/vm/disk_identity.h \
	%D%/vm/graphics_address.c \
	%D%/vm/graphics_address.h \
	%D%/vm/guest.c \
	%D%/vm/guest_faults.c \
	%D%/vm/guest_waits.c \
	%D%/vm/guest_waits.h \
	%D%/vm/handover_watch.c \
	%D%/vm/hardware/judge.c \
	%D%/vm/hardware/judge.h \
	%D%/vm/hardware/readings.c \
	%D%/vm/hardware/readings.h \
	%D%/vm/hardware/watch.c \
	%D%/vm/hardware/watch.h \
	%D%/vm/host_memory.c \
	%D%/vm/host_memory.h \
	%D%/vm/file_check.c \
	%D%/vm/file_check.h \
	%D%/vm/host_resources.c \
	%D%/vm/host_resources.h \
	%D%/vm/image_files.c \
	%D%/vm/image_files.h \
	%D%/vm/definition_trial.c \
	%D%/vm/definition_trial.h \
	%D%/vm/image_headers.c \
	%D%/vm/image_headers.h \
	%D%/vm/image_owner.c \
	%D%/vm/image_owner.h \
	%D%/vm/inventory.c \
	%D%/vm/libvirt_events.c \
	%D%/vm/lifecycle.c \
	%D%/vm/loop.c \
	%D%/vm/migrate.c \
	%D%/vm/migrate_estimate.c \
	%D%/vm/missing_resources.c \
	%D%/vm/own_disks.c \
	%D%/vm/net_counters.c \
	%D%/vm/net_counters.h \
	%D%/vm/network/facts.c \
	%D%/vm/network/facts.h \
	%D%/vm/network/probe.c \
	%D%/vm/network/probe.h \
	%D%/vm/network/probe_frame.c \
	%D%/vm/network/probe_frame.h \
	%D%/vm/network/probe_uplink.c \
	%D%/vm/network/probe_uplink.h \
	%D%/vm/network/prober.c \
	%D%/vm/network/prober.h \
	%D%/vm/network/routes.c \
	%D%/vm/network/routes.h \
	%D%/vm/network/iproute.c \
	%D%/vm/network/iproute.h \
	%D%/vm/network/switch_plan.c \
	%D%/vm/network/switch_plan.h \
	%D%/vm/network/switches.c \
	%D%/vm/network/switches.h \
	%D%/vm/node_facts.c \
	%D%/vm/poll.c \
	%D%/vm/proc_usage.c \
	%D%/vm/proc_usage.h \
	%D%/vm/qemu_version.c \
	%D%/vm/qemu_version.h \
	%D%/vm/readiness.c \
	%D%/vm/refresh.c \
	%D%/vm/request.c \
	%D%/vm/same_disk.c \
	%D%/vm/same_disk.h \
	%D%/vm/save_watch.c \
	%D%/vm/save_watch.h \
	%D%/vm/shutdown_request.c \
	%D%/vm/snapshot/active_image.c \
	%D%/vm/snapshot/active_image.h \
	%D%/vm/snapshot/apparmor.c \
	%D%/vm/snapshot/apparmor.h \
	%D%/vm/snapshot/bitmaps.c \
	%D%/vm/snapshot/bitmaps.h \
	%D%/vm/snapshot/copy.c \
	%D%/vm/snapshot/copy_image.c \
	%D%/vm/snapshot/copy_image.h \
	%D%/vm/snapshot/device_bitmap.c \
	%D%/vm/snapshot/device_bitmap.h \
	%D%/vm/snapshot/disk_job.c \
	%D%/vm/snapshot/layer_file.c \
	%D%/vm/snapshot/layer_file.h \
	%D%/vm/snapshot/merge.c \
	%D%/vm/snapshot/mirror_fault.c \
	%D%/vm/snapshot/mirror_fault.h \
	%D%/vm/snapshot/request.c \
	%D%/vm/snapshot/stale_label.c \
	%D%/vm/snapshot/stale_label.h \
	%D%/vm/snapshot/start.c \
	%D%/vm/snapshot/start.h \
	%D%/vm/snapshot/take.c \
	%D%/vm/snapshot/work.h \
	%D%/vm/snapshot_overlay.c \
	%D%/vm/snapshot_overlay.h \
	%D%/vm/status_files.c \
	%D%/vm/storage_times.c \
	%D%/vm/storage_times.h \
	%D%/vm/trouble/capture.c \
	%D%/vm/trouble/capture_files.c \
	%D%/vm/trouble/capture_files.h \
	%D%/vm/trouble/guest_agent.c \
	%D%/vm/trouble/guest_agent.h \
	%D%/vm/trouble/guest_answers.c \
	%D%/vm/trouble/guest_answers.h \
	%D%/vm/trouble/heartbeat.c \
	%D%/vm/trouble/heartbeat.h \
	%D%/vm/trouble/owed.c \
	%D%/vm/trouble/owed.h \
	%D%/vm/trouble/pauses.c \
	%D%/vm/trouble/pauses.h \
	%D%/vm/trouble/silence.c \
	%D%/vm/trouble/silence.h \
	%D%/vm/trouble/unresponsive.c \
	%D%/vm/trouble/unresponsive.h \
	%D%/vm/trouble/upkeep.c \
	%D%/vm/trouble/upkeep.h \
	%D%/vm/usage_delta.c \
	%D%/vm/usage_delta.h \
	%D%/vm/vm.c \
	%D%/vm/vm.h \
	%D%/vm/write_probe.c \
	%D%/vm/write_probe.h \
	%D%/vm/way_on.c \
	%D%/vm/way_on.h \
	%D%/volume/agent.c \
	%D%/volume/agent.h \
	%D%/volume/kill_guests.c \
	%D%/volume/kill_guests.h \
	%D%/volume/latency_file.c \
	%D%/volume/latency_file.h \
	%D%/volume/portal_trial.c \
	%D%/volume/portal_trial.h \
	%D%/volume/reservation_test.c \
	%D%/volume/reservation_test.h \
	%D%/volume/witness_call.c \
	%D%/volume/witness_call.h \
	%D%/volume/scan_luns.c \
	%D%/volume/scan_luns.h \
	%D%/find/find.c \
	%D%/find/find.h \
	%D%/find/iscsi.c \
	%D%/find/nfs.c \
	%D%/find/nfs_session.c \
	%D%/find/nfs_session.h \
	%D%/volume/step_process.c \
	%D%/volume/step_process.h

# Neither is started by the daemon, nor ends with it.
pkglibexec_PROGRAMS += %D%/clusterd-watchdog %D%/clusterd-beat
%C%_clusterd_watchdog_SOURCES = %D%/selffence/watchdog_main.c
%C%_clusterd_watchdog_LDADD = %D%/libagents.a lib/process/libprocess.a
%C%_clusterd_beat_SOURCES = %D%/selffence/main.c
%C%_clusterd_beat_LDADD = $(AGENT_LIBS) $(CPG_LIBS) $(AGENT_EXT)

pkglibexec_PROGRAMS += %D%/clusterd-agent-vm
%C%_clusterd_agent_vm_SOURCES = %D%/vm/main.c
%C%_clusterd_agent_vm_LDADD = $(AGENT_LIBS) $(AGENT_EXT)

pkglibexec_PROGRAMS += %D%/clusterd-agent-fence
%C%_clusterd_agent_fence_SOURCES = %D%/fence/main.c
%C%_clusterd_agent_fence_LDADD = $(AGENT_LIBS) $(AGENT_EXT)

pkglibexec_PROGRAMS += %D%/clusterd-agent-probe
%C%_clusterd_agent_probe_SOURCES = %D%/probe/log_part.c %D%/probe/log_part.h %D%/probe/main.c \
	%D%/probe/host_devices.c %D%/probe/host_devices.h %D%/probe/last_words.c %D%/probe/last_words.h \
	%D%/probe/pstore.c %D%/probe/pstore.h
%C%_clusterd_agent_probe_LDADD = $(AGENT_LIBS) $(AGENT_EXT)
unit_tests += tests/unit/agents/probe/test_host_devices
tests_unit_agents_probe_test_host_devices_SOURCES = tests/unit/agents/probe/test_host_devices.c \
	%D%/probe/host_devices.c
unit_tests += tests/unit/agents/probe/test_last_words
tests_unit_agents_probe_test_last_words_SOURCES = tests/unit/agents/probe/test_last_words.c \
	%D%/probe/last_words.c %D%/probe/pstore.c

pkglibexec_PROGRAMS += %D%/clusterd-agent-backup
%C%_clusterd_agent_backup_SOURCES = %D%/backup/main.c
%C%_clusterd_agent_backup_LDADD = %D%/libagents.a backup/libbackup.a $(AGENT_LIBS) \
	$(NBD_LIBS) $(GNUTLS_LIBS) $(AGENT_EXT)

pkglibexec_PROGRAMS += %D%/clusterd-agent-peer
%C%_clusterd_agent_peer_SOURCES = %D%/peer/main.c %D%/peer/steps.c %D%/peer/steps.h
%C%_clusterd_agent_peer_LDADD = lib/api/libapi.a backup/peer/libpeer.a backup/libbackup.a $(AGENT_LIBS) \
	$(NBD_LIBS) $(GNUTLS_LIBS) $(AGENT_EXT)

pkglibexec_PROGRAMS += %D%/clusterd-agent-ring
%C%_clusterd_agent_ring_SOURCES = %D%/corosync/main.c %D%/corosync/token_watch.c \
	%D%/corosync/token_watch.h
%C%_clusterd_agent_ring_LDADD = $(AGENT_LIBS) $(CFG_LIBS) $(AGENT_EXT)

pkglibexec_PROGRAMS += %D%/clusterd-agent-volume
%C%_clusterd_agent_volume_SOURCES = %D%/volume/main.c
%C%_clusterd_agent_volume_LDADD = $(AGENT_LIBS) $(AGENT_EXT)

pkglibexec_PROGRAMS += %D%/clusterd-find-storage
%C%_clusterd_find_storage_SOURCES = %D%/find/main.c
%C%_clusterd_find_storage_LDADD = $(AGENT_LIBS) $(AGENT_EXT)

pkglibexec_PROGRAMS += %D%/clusterd-libvirt-repair
%C%_clusterd_libvirt_repair_SOURCES = %D%/repair/main.c
%C%_clusterd_libvirt_repair_LDADD = migrate/libvirt/libmigratelibvirt.a lib/process/libprocess.a \
	lib/domain/libdomain.a lib/file/libfile.a \
	lib/base/libbase.a $(JANSSON_LIBS) $(LIBXML_LIBS) -lpthread

pkglibexec_PROGRAMS += %D%/clusterd-dlm-fence
%C%_clusterd_dlm_fence_SOURCES = %D%/dlm/main.c
%C%_clusterd_dlm_fence_LDADD = %D%/libagents.a csv/driver/libcsvdriver.a lib/process/libprocess.a \
	lib/file/libfile.a \
	lib/conf/libconf.a lib/wire/libwire.a lib/base/libbase.a $(CFG_LIBS) $(JANSSON_LIBS) $(INIH_LIBS)

# Built, so that it is beside the agents in a build directory, too.
pkglibexec_SCRIPTS = %D%/clusterd-hold-restarts
%D%/clusterd-hold-restarts: %D%/hold-restarts
	$(AM_V_GEN)$(MKDIR_P) $(@D) && $(INSTALL_SCRIPT) $(srcdir)/%D%/hold-restarts $@
CLEANFILES += %D%/clusterd-hold-restarts
EXTRA_DIST += %D%/hold-restarts

# Runs three times for each start of a guest: links next to nothing.
pkglibexec_PROGRAMS += %D%/clusterd-qemu-hook
%C%_clusterd_qemu_hook_SOURCES = %D%/hook/main.c
%C%_clusterd_qemu_hook_LDADD = %D%/libagents.a lib/process/libprocess.a lib/conf/libconf.a \
	migrate/libmigrate.a lib/domain/libdomain.a lib/wire/libwire.a lib/base/libbase.a $(JANSSON_LIBS) \
	$(INIH_LIBS)

# The vm agent of a node that has another processor, for the lab; see its head.
noinst_PROGRAMS += tests/agents/clusterd-agent-vm-planted
tests_agents_clusterd_agent_vm_planted_SOURCES = %D%/vm/main.c tests/agents/planted_cpu.c \
	tests/agents/planted_events.c tests/agents/planted_hardware.c
tests_agents_clusterd_agent_vm_planted_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=virConnectGetDomainCapabilities,--wrap=usage_of_node \
	-Wl,--wrap=usage_of_guest,--wrap=migration_progress_pass \
	-Wl,--wrap=virConnectDomainEventRegisterAny,--wrap=hardware_watch_start
tests_agents_clusterd_agent_vm_planted_LDADD = $(AGENT_LIBS) $(AGENT_EXT)

# And a watchdog for a node that has none.
noinst_PROGRAMS += tests/agents/clusterd-watchdog-planted
tests_agents_clusterd_watchdog_planted_SOURCES = %D%/selffence/watchdog_main.c tests/agents/planted_watchdog.c
tests_agents_clusterd_watchdog_planted_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=watchdog_device_open,--wrap=watchdog_device_feed,--wrap=watchdog_device_close
tests_agents_clusterd_watchdog_planted_LDADD = %D%/libagents.a lib/process/libprocess.a

unit_tests += tests/unit/agents/corosync/test_conf_file
unit_tests += tests/unit/agents/vm/network/test_prober
unit_tests += tests/unit/agents/vm/network/test_probe_uplink
unit_tests += tests/unit/agents/backup/test_agent
tests_unit_agents_backup_test_agent_SOURCES = tests/unit/agents/backup/test_agent.c \
	tests/unit/agents/backup/scene.c tests/unit/agents/backup/scene.h
EXTRA_tests_unit_agents_backup_test_agent_DEPENDENCIES = %D%/clusterd-agent-backup
unit_tests += tests/unit/agents/backup/test_format
tests_unit_agents_backup_test_format_SOURCES = tests/unit/agents/backup/test_format.c \
	tests/unit/agents/backup/scene.c tests/unit/agents/backup/scene.h
tests_unit_agents_backup_test_format_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=fsync,--wrap=statvfs
EXTRA_tests_unit_agents_backup_test_format_DEPENDENCIES = %D%/clusterd-agent-backup
EXTRA_DIST += \
	%D%/README.md \
	tests/agents/agents.py \
	tests/agents/hookd.py \
	tests/agents/prove.py

unit_tests += \
	tests/unit/agents/selffence/test_volume_channel \
	tests/unit/agents/selffence/test_kill_guests \
	tests/unit/agents/vm/test_capabilities \
	tests/unit/agents/vm/test_apparmor \
	tests/unit/agents/vm/test_backing_chain \
	tests/unit/agents/common/test_channel \
	tests/unit/agents/vm/test_disk_identity \
	tests/unit/agents/vm/test_tpm_copies \
	tests/unit/agents/dlm/test_ask_daemon \
	tests/unit/agents/fence/test_bmc_log \
	tests/unit/agents/fence/test_call \
	tests/unit/agents/hook/test_ask_daemon \
	tests/unit/agents/hook/test_monitor_link \
	tests/unit/agents/hook/test_tls_file \
	tests/unit/agents/common/test_addresses \
	tests/unit/agents/common/test_net_links \
	tests/unit/agents/vm/test_file_check \
	tests/unit/agents/vm/test_switch_plan \
	tests/unit/agents/vm/test_host_resources \
	tests/unit/agents/vm/test_hardware \
	tests/unit/agents/vm/test_host_memory \
	tests/unit/agents/vm/test_save_watch \
	tests/unit/agents/vm/test_snapshot_overlay \
	tests/unit/agents/vm/test_snapshot_start \
	tests/unit/agents/vm/test_image_headers \
	tests/unit/agents/vm/test_image_owner \
	tests/unit/agents/volume/test_latency_file \
	tests/unit/agents/common/test_worker_pool \
	tests/unit/agents/vm/test_qemu_version \
	tests/unit/agents/vm/test_same_disk \
	tests/unit/agents/vm/test_disk_copy \
	tests/unit/agents/vm/test_trouble \
	tests/unit/agents/vm/test_graphics_address \
	tests/unit/agents/volume/test_scan_luns \
	tests/unit/agents/find/test_iscsi \
	tests/unit/agents/common/test_serve \
	tests/unit/agents/vm/test_net_counters \
	tests/unit/agents/vm/test_node_facts \
	tests/unit/agents/vm/test_guest_waits \
	tests/unit/agents/vm/test_proc_usage \
	tests/unit/agents/vm/test_vm \
	tests/unit/agents/volume/test_agent \
	tests/unit/agents/selffence/test_watchdog_pipe
tests_unit_agents_vm_test_file_check_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=pool_submit,--wrap=vm_facts_queue
tests_unit_agents_vm_test_node_facts_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=pool_submit,--wrap=connection_get

# What misbehaves, in namespaces of its own.
checkers += tests/agents/check-hold tests/agents/check-limits tests/agents/check-watchdog
