# SPDX-License-Identifier: GPL-2.0-or-later
# clusterd/core: state, apply, replica, leader, executor; pure. Uses wire and all pure folders.
#
# To add a source file: one line below for NAME.c and one for NAME.h, both as %D%/NAME.
# To add its test: unit_tests += tests/unit/clusterd/core/test_NAME  (source beside it; links everything).
# Anything else that belongs into the tarball (README.md, data): EXTRA_DIST.

noinst_LIBRARIES += %D%/libcore.a
%C%_libcore_a_SOURCES = \
	%D%/apply.c \
	%D%/apply.h \
	%D%/audit/changes.c \
	%D%/audit/changes.h \
	%D%/audit/facts.c \
	%D%/audit/facts.h \
	%D%/audit/vm_history.c \
	%D%/audit/vm_history.h \
	%D%/backup/apply_backup.h \
	%D%/backup/apply_cluster_backup.c \
	%D%/backup/apply_job.c \
	%D%/backup/apply_policy.c \
	%D%/backup/apply_tag_policy.c \
	%D%/backup/apply_test_boot.c \
	%D%/backup/backup.c \
	%D%/backup/backup.h \
	%D%/backup/cluster_backup.c \
	%D%/backup/cluster_backup.h \
	%D%/backup/exec_backup.c \
	%D%/backup/leader_backup.c \
	%D%/backup/schedule.c \
	%D%/backup/schedule.h \
	%D%/backup/test_boot.c \
	%D%/backup/test_boot.h \
	%D%/balance/apply_balance.c \
	%D%/balance/apply_balance.h \
	%D%/balance/arbiter.c \
	%D%/balance/arbiter.h \
	%D%/balance/balance.c \
	%D%/balance/balance.h \
	%D%/balance/comeback.c \
	%D%/balance/comeback.h \
	%D%/balance/leader_balance.c \
	%D%/balance/order.c \
	%D%/balance/order.h \
	%D%/balance/pressure.c \
	%D%/balance/pressure.h \
	%D%/balance/relief.c \
	%D%/balance/relief.h \
	%D%/balance/pressure_private.h \
	%D%/balance/pressure_signs.c \
	%D%/balance/pressure_words.c \
	%D%/broadcast.c \
	%D%/signs_of_life.c \
	%D%/signs_of_life.h \
	%D%/cluster/halt_deadline.h \
	%D%/core.c \
	%D%/core.h \
	%D%/core_private.c \
	%D%/core_private.h \
	%D%/digest_vote.c \
	%D%/digest_vote.h \
	%D%/event.h \
	%D%/executor.c \
	%D%/executor.h \
	%D%/executor_private.c \
	%D%/executor_private.h \
	%D%/fencing/apply_device_call.c \
	%D%/fencing/apply_ordered_off.c \
	%D%/fencing/half_dead.c \
	%D%/fencing/half_dead.h \
	%D%/fencing/leader_half_dead.c \
	%D%/fencing/ordered_off.c \
	%D%/fencing/ordered_off.h \
	%D%/fencing/exec_stand_by.c \
	%D%/leader.c \
	%D%/leader.h \
	%D%/leader_private.c \
	%D%/leader_private.h \
	%D%/job/apply_job.c \
	%D%/job/apply_job.h \
	%D%/job/job.c \
	%D%/job/job.h \
	%D%/job/leader_job.c \
	%D%/keys/apply_rekey.c \
	%D%/keys/rekey.c \
	%D%/keys/rekey.h \
	%D%/maintain/apply_maintenance.c \
	%D%/maintain/leader_maintenance.c \
	%D%/maintain/maintenance.c \
	%D%/maintain/maintenance.h \
	%D%/network/apply_network.c \
	%D%/network/apply_proofs.c \
	%D%/network/cards.c \
	%D%/network/cards.h \
	%D%/network/network.c \
	%D%/network/network.h \
	%D%/network/orders.c \
	%D%/network/orders.h \
	%D%/network/apply_switch.c \
	%D%/network/leader_proofs.c \
	%D%/network/leader_rollout.c \
	%D%/network/rollout.c \
	%D%/network/rollout.h \
	%D%/network/switch_checks.c \
	%D%/network/switch_checks.h \
	%D%/network/proof_judge.h \
	%D%/network/vlan_proof.c \
	%D%/network/vlan_proof.h \
	%D%/network/wires.c \
	%D%/network/wires.h \
	%D%/outside/apply_acknowledgement.c \
	%D%/outside/apply_grant.c \
	%D%/outside/apply_key.c \
	%D%/outside/apply_notify.c \
	%D%/outside/outside.c \
	%D%/outside/outside.h \
	%D%/overlap/cluster_rules.c \
	%D%/overlap/cluster_rules.def \
	%D%/overlap/cluster_work.def \
	%D%/overlap/compile.def \
	%D%/overlap/rows.h \
	%D%/overlap/vm_rules.c \
	%D%/overlap/vm_rules.def \
	%D%/overlap/vm_work.c \
	%D%/overlap/vm_work.def \
	%D%/overlap/work.h \
	%D%/reconcile_queue.c \
	%D%/reconcile_queue.h \
	%D%/requests.c \
	%D%/standing.h \
	%D%/site/apply_peer.c \
	%D%/site/apply_replica.c \
	%D%/site/apply_site.h \
	%D%/site/exec_peers.c \
	%D%/site/exec_send.c \
	%D%/site/exec_site.h \
	%D%/site/site.c \
	%D%/site/site.h \
	%D%/state_machine.c \
	%D%/trouble/apply_trouble.c \
	%D%/trouble/exec_trouble.c \
	%D%/trouble/exec_upkeep.c \
	%D%/trouble/guest_facts.c \
	%D%/trouble/guest_facts.h \
	%D%/trouble/guest_state.c \
	%D%/trouble/guest_state.h \
	%D%/trouble/ladder.c \
	%D%/trouble/ladder.h \
	%D%/update.c \
	%D%/update.h \
	%D%/cluster/apply_corosync_conf.c \
	%D%/cluster/apply_corosync_conf_begin.c \
	%D%/cluster/apply_feature.c \
	%D%/cluster/apply_force.c \
	%D%/cluster/apply_membership.c \
	%D%/cluster/apply_node.c \
	%D%/cluster/apply_readdress.c \
	%D%/cluster/apply_replace.c \
	%D%/cluster/apply_soak.c \
	%D%/cluster/apply_stop.c \
	%D%/cluster/apply_validation.c \
	%D%/cluster/apply_voters.c \
	%D%/cluster/bare.c \
	%D%/cluster/bare.h \
	%D%/cluster/baseline.c \
	%D%/cluster/baseline.h \
	%D%/cluster/choose_voters.c \
	%D%/cluster/choose_voters.h \
	%D%/cluster/corosync_conf.c \
	%D%/cluster/corosync_conf.h \
	%D%/cluster/exec_baseline.c \
	%D%/cluster/exec_corosync_conf.c \
	%D%/cluster/exec_quorum_loss.c \
	%D%/cluster/exec_report.c \
	%D%/cluster/force.c \
	%D%/cluster/force.h \
	%D%/cluster/force_jump.h \
	%D%/cluster/leader_corosync_conf.c \
	%D%/cluster/hardware.c \
	%D%/cluster/hardware.h \
	%D%/cluster/leader_node.c \
	%D%/cluster/leader_stop.c \
	%D%/cluster/leader_voters.c \
	%D%/cluster/quorum_loss.h \
	%D%/fencing/apply_confirm_dead.c \
	%D%/fencing/apply_device.c \
	%D%/fencing/apply_disarm.c \
	%D%/fencing/apply_fence.c \
	%D%/fencing/apply_incident.c \
	%D%/fencing/apply_inquiry.c \
	%D%/fencing/apply_isolation.c \
	%D%/fencing/apply_power_test.c \
	%D%/fencing/apply_quarantine.c \
	%D%/fencing/apply_self_fence.c \
	%D%/fencing/disarm.h \
	%D%/fencing/disarm_warning.c \
	%D%/fencing/disarm_warning.h \
	%D%/fencing/exec_device_check.c \
	%D%/fencing/exec_fence.c \
	%D%/fencing/exec_heartbeat.c \
	%D%/fencing/exec_inquiry.c \
	%D%/fencing/exec_self_fence.c \
	%D%/fencing/incident.c \
	%D%/fencing/incident.h \
	%D%/fencing/inquiry.c \
	%D%/fencing/inquiry.h \
	%D%/fencing/isolation.h \
	%D%/fencing/leader_disarm.c \
	%D%/fencing/leader_fence.c \
	%D%/fencing/leader_power_on.c \
	%D%/fencing/leader_power_test.c \
	%D%/fencing/leader_retry.c \
	%D%/fencing/power_test.h \
	%D%/fencing/network_disks.c \
	%D%/fencing/network_disks.h \
	%D%/fencing/proof.c \
	%D%/fencing/proof.h \
	%D%/fencing/quarantine.h \
	%D%/fencing/self_fence.h \
	%D%/fencing/two_node_fence.c \
	%D%/fencing/two_node_fence.h \
	%D%/fencing/wrong_node.c \
	%D%/fencing/wrong_node.h \
	%D%/log/catch_up.c \
	%D%/log/catch_up.h \
	%D%/log/commit.c \
	%D%/log/entries.c \
	%D%/log/entries.h \
	%D%/log/explain.c \
	%D%/log/reconfigure.c \
	%D%/log/replica.c \
	%D%/log/replica.h \
	%D%/log/two_node.c \
	%D%/log/view_change.c \
	%D%/log/view_change.h \
	%D%/log/view_decide.c \
	%D%/log/voters.c \
	%D%/log/voters.h \
	%D%/placement/admission.c \
	%D%/placement/admission.h \
	%D%/placement/candidates.c \
	%D%/placement/candidates.h \
	%D%/placement/judge.c \
	%D%/placement/judge.h \
	%D%/placement/load_reports.c \
	%D%/placement/load_reports.h \
	%D%/placement/lost_files.c \
	%D%/placement/lost_files.h \
	%D%/placement/needed_files.c \
	%D%/placement/needed_files.h \
	%D%/placement/outlook.c \
	%D%/placement/outlook.h \
	%D%/placement/place.c \
	%D%/placement/place.h \
	%D%/placement/projected.c \
	%D%/placement/projected.h \
	%D%/placement/tuning_warning.c \
	%D%/placement/tuning_warning.h \
	%D%/placement/usage.c \
	%D%/placement/usage.h \
	%D%/state/apply_context.h \
	%D%/state/apply_edit.c \
	%D%/state/apply_edit.h \
	%D%/state/apply_setting.c \
	%D%/state/cluster_clock.c \
	%D%/state/cluster_clock.h \
	%D%/state/feature.c \
	%D%/state/feature.h \
	%D%/state/feature_table.c \
	%D%/state/name_index.c \
	%D%/state/name_index.h \
	%D%/state/record.c \
	%D%/state/record.h \
	%D%/state/record_messages.c \
	%D%/state/record_messages.h \
	%D%/state/settings.c \
	%D%/state/settings.def \
	%D%/state/settings.h \
	%D%/state/state.c \
	%D%/state/state.h \
	%D%/state/state_private.h \
	%D%/state/state_read.c \
	%D%/state/state_row.c \
	%D%/state/state_snapshot.c \
	%D%/state/verify.c \
	%D%/state/verify.h \
	%D%/state/write_behind.c \
	%D%/state/write_behind.h \
	%D%/vm/affinity.c \
	%D%/vm/affinity.h \
	%D%/vm/apply_accept.c \
	%D%/vm/apply_also.c \
	%D%/vm/apply_definition.c \
	%D%/vm/apply_drain.c \
	%D%/vm/apply_hotplug.c \
	%D%/vm/apply_migrate.c \
	%D%/vm/apply_ownership.c \
	%D%/vm/apply_report.c \
	%D%/vm/apply_settings.c \
	%D%/vm/apply_start_order.c \
	%D%/vm/apply_template.c \
	%D%/vm/apply_template.h \
	%D%/vm/apply_unfit_nodes.c \
	%D%/vm/apply_wanted_state.c \
	%D%/vm/apply_yield.c \
	%D%/vm/carry/apply_carry.c \
	%D%/vm/carry/carry.c \
	%D%/vm/carry/carry.h \
	%D%/vm/carry/exec_carry.c \
	%D%/vm/cpu_compat.c \
	%D%/vm/cpu_compat.h \
	%D%/vm/disk_move/apply_disk_move.c \
	%D%/vm/disk_move/disk_move.c \
	%D%/vm/disk_move/disk_move.h \
	%D%/vm/disk_move/exec_disk_move.c \
	%D%/vm/disk_pause.c \
	%D%/vm/disk_pause.h \
	%D%/vm/drain.c \
	%D%/vm/drain.h \
	%D%/vm/exec_destination.c \
	%D%/vm/exec_hotplug.c \
	%D%/vm/exec_way_on.c \
	%D%/vm/exec_inventory.c \
	%D%/vm/exec_migration.c \
	%D%/vm/exec_phase.h \
	%D%/vm/exec_postcopy.c \
	%D%/vm/exec_readiness.c \
	%D%/vm/exec_requests.c \
	%D%/vm/exec_running_definition.c \
	%D%/vm/exec_vm.c \
	%D%/vm/forgotten.h \
	%D%/vm/follow.c \
	%D%/vm/follow.h \
	%D%/vm/host_resources.c \
	%D%/vm/host_resources.h \
	%D%/vm/identity.c \
	%D%/vm/identity.h \
	%D%/vm/leader_uplink.c \
	%D%/vm/revision.c \
	%D%/vm/revision.h \
	%D%/vm/stuck_move.h \
	%D%/vm/template.c \
	%D%/vm/template.h \
	%D%/vm/leader_drain.c \
	%D%/vm/leader_escape.c \
	%D%/vm/leader_follow.c \
	%D%/vm/leader_way_on.c \
	%D%/vm/leader_yield.c \
	%D%/vm/pending_disks.c \
	%D%/vm/pending_disks.h \
	%D%/vm/apply_former.c \
	%D%/vm/apply_objections.c \
	%D%/vm/objections.c \
	%D%/vm/objections.h \
	%D%/vm/pins.c \
	%D%/vm/pins.h \
	%D%/vm/way_on.h \
	%D%/vm/yield.c \
	%D%/vm/yield.h \
	%D%/vm/leader_migrate.c \
	%D%/vm/leader_start_queue.c \
	%D%/vm/leader_vm.c \
	%D%/vm/location_check.c \
	%D%/vm/location_check.h \
	%D%/vm/migration_methods.c \
	%D%/vm/migration_methods.h \
	%D%/vm/migration_network.c \
	%D%/vm/migration_network.h \
	%D%/vm/migration_queue.c \
	%D%/vm/migration_queue.h \
	%D%/vm/mtu.c \
	%D%/vm/mtu.h \
	%D%/vm/overdue_stop.c \
	%D%/vm/overdue_stop.h \
	%D%/vm/readiness.c \
	%D%/vm/readiness.h \
	%D%/vm/snapshot/apply_ask.c \
	%D%/vm/snapshot/apply_private.h \
	%D%/vm/snapshot/apply_settle.c \
	%D%/vm/snapshot/apply_step.c \
	%D%/vm/snapshot/exec_snapshot.c \
	%D%/vm/snapshot/new_files.c \
	%D%/vm/snapshot/new_files.h \
	%D%/vm/snapshot/running_disks.c \
	%D%/vm/snapshot/running_disks.h \
	%D%/vm/snapshot/running_hardware.c \
	%D%/vm/snapshot/running_hardware.h \
	%D%/vm/snapshot/revert_place.c \
	%D%/vm/snapshot/revert_place.h \
	%D%/vm/snapshot/snapshots.c \
	%D%/vm/snapshot/snapshots.h \
	%D%/vm/start_order.c \
	%D%/vm/start_order.h \
	%D%/vm/start_queue.c \
	%D%/vm/start_queue.h \
	%D%/vm/uplink.c \
	%D%/vm/uplink.h \
	%D%/volume/apply_lvm_disks.c \
	%D%/volume/apply_lvm_extend.c \
	%D%/volume/apply_lvm_found.c \
	%D%/volume/apply_portals.c \
	%D%/volume/apply_report.c \
	%D%/volume/apply_resize.c \
	%D%/volume/apply_stale_image.c \
	%D%/volume/apply_volume.c \
	%D%/volume/exec_stale_image.c \
	%D%/volume/exec_volume.c \
	%D%/volume/leader_volume.c \
	%D%/volume/lvm_disks.c \
	%D%/volume/lvm_disks.h \
	%D%/witness/apply_witness.c \
	%D%/witness/contest.c \
	%D%/witness/contest.h \
	%D%/witness/disk_witness.c \
	%D%/witness/disk_witness.h \
	%D%/witness/leader_witness.c \
	%D%/volume/apply_mark.c \
	%D%/volume/mark.c \
	%D%/volume/mark.h \
	%D%/volume/apply_stranded.c \
	%D%/volume/leader_stranded.c \
	%D%/volume/stranded.c \
	%D%/volume/stranded.h \
	%D%/survive/apply_timing.c \
	%D%/survive/apply_timing.h \
	%D%/survive/failure.c \
	%D%/survive/failure.h \
	%D%/survive/forecast.c \
	%D%/survive/forecast.h \
	%D%/survive/outage.c \
	%D%/survive/outage.h \
	%D%/volume/resize.c \
	%D%/volume/resize.h \
	%D%/volume/stale_image.c \
	%D%/volume/stale_image.h \
	%D%/volume/volume.c \
	%D%/volume/volume.h

unit_tests += tests/unit/clusterd/core/test_old_cluster
tests_unit_clusterd_core_test_old_cluster_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/vm/test_life
tests_unit_clusterd_core_vm_test_life_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/vm/test_exec_destination
tests_unit_clusterd_core_vm_test_exec_destination_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/vm/test_handover
unit_tests += tests/unit/clusterd/core/vm/test_postcopy
tests_unit_clusterd_core_vm_test_handover_LDADD = tests/trace/libtrace.a $(LDADD)
tests_unit_clusterd_core_vm_test_postcopy_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/volume/test_lvm_disks
tests_unit_clusterd_core_volume_test_lvm_disks_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/volume/test_existing
tests_unit_clusterd_core_volume_test_existing_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/volume/test_resize
tests_unit_clusterd_core_volume_test_resize_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/volume/test_volume_cluster
tests_unit_clusterd_core_volume_test_volume_cluster_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/fencing/test_incident
tests_unit_clusterd_core_fencing_test_incident_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/fencing/test_inquiry
tests_unit_clusterd_core_fencing_test_inquiry_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/fencing/test_isolation
tests_unit_clusterd_core_fencing_test_isolation_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/fencing/test_quarantine
tests_unit_clusterd_core_fencing_test_quarantine_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/cluster/test_validation
tests_unit_clusterd_core_cluster_test_validation_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/cluster/test_baseline
tests_unit_clusterd_core_cluster_test_baseline_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/volume/test_stale_image
tests_unit_clusterd_core_volume_test_stale_image_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/state/test_write_behind
unit_tests += tests/unit/clusterd/core/audit/test_audit
tests_unit_clusterd_core_state_test_write_behind_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/test_late_nodes
tests_unit_clusterd_core_test_late_nodes_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/test_digest_vote
tests_unit_clusterd_core_test_digest_vote_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/balance/test_preset
unit_tests += tests/unit/clusterd/core/balance/test_arbiter
tests_unit_clusterd_core_balance_test_arbiter_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/balance/test_pressure
tests_unit_clusterd_core_balance_test_pressure_SOURCES = \
	tests/unit/clusterd/core/balance/test_pressure.c tests/bench/fleet.c
unit_tests += tests/unit/clusterd/core/balance/test_balance
tests_unit_clusterd_core_balance_test_balance_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/cluster/test_stop
tests_unit_clusterd_core_cluster_test_stop_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/balance/test_thresholds
tests_unit_clusterd_core_balance_test_thresholds_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/vm/test_yield
tests_unit_clusterd_core_vm_test_yield_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/vm/test_drain
tests_unit_clusterd_core_vm_test_drain_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/vm/test_passing_disks
unit_tests += tests/unit/clusterd/core/vm/test_tuning
tests_unit_clusterd_core_vm_test_tuning_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/vm/test_objections
tests_unit_clusterd_core_vm_test_objections_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/vm/test_pending_edit
tests_unit_clusterd_core_vm_test_pending_edit_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/state/test_cluster_clock
tests_unit_clusterd_core_state_test_cluster_clock_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/fencing/test_leader_fence
tests_unit_clusterd_core_fencing_test_leader_fence_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/fencing/test_power_test
tests_unit_clusterd_core_fencing_test_power_test_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/vm/test_faults
tests_unit_clusterd_core_vm_test_faults_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/vm/test_location_check
tests_unit_clusterd_core_vm_test_location_check_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/vm/test_unfit_nodes
tests_unit_clusterd_core_vm_test_unfit_nodes_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/backup/test_schedule
unit_tests += tests/unit/clusterd/core/backup/test_cluster_backup
tests_unit_clusterd_core_backup_test_cluster_backup_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/backup/test_jobs
tests_unit_clusterd_core_backup_test_jobs_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/backup/test_test_boot
tests_unit_clusterd_core_backup_test_test_boot_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/backup/test_policies
tests_unit_clusterd_core_backup_test_policies_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/backup/test_late_merge
tests_unit_clusterd_core_backup_test_late_merge_LDADD = tests/trace/libtrace.a $(LDADD)
EXTRA_DIST += tests/unit/clusterd/core/backup/store_world.h
unit_tests += tests/unit/clusterd/core/site/test_replicas
tests_unit_clusterd_core_site_test_replicas_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/vm/test_disk_move
tests_unit_clusterd_core_vm_test_disk_move_LDADD = tests/trace/libtrace.a $(LDADD)
EXTRA_DIST += tests/unit/clusterd/core/vm/images_world.h
EXTRA_DIST += tests/unit/clusterd/core/vm/lone_core.h
unit_tests += tests/unit/clusterd/core/vm/test_carry
tests_unit_clusterd_core_vm_test_carry_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/vm/test_snapshots
tests_unit_clusterd_core_vm_test_snapshots_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/vm/test_overdue_stop
tests_unit_clusterd_core_vm_test_overdue_stop_LDADD = tests/trace/libtrace.a $(LDADD)

unit_tests += tests/unit/clusterd/core/vm/test_template
tests_unit_clusterd_core_vm_test_template_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/vm/test_messages
tests_unit_clusterd_core_vm_test_messages_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/vm/test_location_check_stale
tests_unit_clusterd_core_vm_test_location_check_stale_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/placement/test_admission
tests_unit_clusterd_core_placement_test_admission_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/placement/test_candidates
unit_tests += tests/unit/clusterd/core/vm/test_migration_methods
unit_tests += tests/unit/clusterd/core/vm/test_identity
tests_unit_clusterd_core_vm_test_identity_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/vm/test_affinity
tests_unit_clusterd_core_vm_test_affinity_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/test_reconcile_queue
tests_unit_clusterd_core_test_reconcile_queue_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/cluster/test_force
tests_unit_clusterd_core_cluster_test_force_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/test_apply
unit_tests += tests/unit/clusterd/core/fencing/test_apply_fence tests/unit/clusterd/core/fencing/test_proof
unit_tests += tests/unit/clusterd/core/test_apply_requests
unit_tests += tests/unit/clusterd/core/vm/test_apply_phases
unit_tests += tests/unit/clusterd/core/vm/test_apply_impossible
unit_tests += tests/unit/clusterd/core/test_apply_stale
unit_tests += tests/unit/clusterd/core/vm/test_processors
EXTRA_DIST += tests/unit/data/processors
unit_tests += tests/unit/clusterd/core/vm/test_cpu_compat
unit_tests += tests/unit/clusterd/core/log/test_reconfigure
tests_unit_clusterd_core_log_test_reconfigure_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/vm/test_host_resources
tests_unit_clusterd_core_vm_test_host_resources_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/placement/test_place
unit_tests += tests/unit/clusterd/core/vm/test_migration_queue
tests_unit_clusterd_core_vm_test_migration_queue_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/volume/test_apply_stale_image
unit_tests += tests/unit/clusterd/core/volume/test_apply_volume
unit_tests += tests/unit/clusterd/core/vm/test_exec_inventory
unit_tests += tests/unit/clusterd/core/vm/test_exec_requests
unit_tests += tests/unit/clusterd/core/log/test_entries
unit_tests += tests/unit/clusterd/core/log/test_hello
tests_unit_clusterd_core_log_test_hello_LDADD = tests/sim/libsim.a $(LDADD)
unit_tests += tests/unit/clusterd/core/cluster/test_readdress
tests_unit_clusterd_core_cluster_test_readdress_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/cluster/test_hand_over
unit_tests += tests/unit/clusterd/core/cluster/test_membership
unit_tests += tests/unit/clusterd/core/cluster/test_quorum_loss
tests_unit_clusterd_core_cluster_test_hand_over_LDADD = tests/trace/libtrace.a $(LDADD)
tests_unit_clusterd_core_cluster_test_membership_LDADD = tests/trace/libtrace.a $(LDADD)
tests_unit_clusterd_core_cluster_test_quorum_loss_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/cluster/test_storm
tests_unit_clusterd_core_cluster_test_storm_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/log/test_voters
tests_unit_clusterd_core_log_test_voters_LDADD = tests/sim/libsim.a $(LDADD)
unit_tests += tests/unit/clusterd/core/log/test_hostile
tests_unit_clusterd_core_log_test_hostile_LDADD = tests/sim/libsim.a $(LDADD)
unit_tests += tests/unit/clusterd/core/log/test_replica
tests_unit_clusterd_core_log_test_replica_LDADD = tests/sim/libsim.a $(LDADD)
unit_tests += tests/unit/clusterd/core/log/test_view_change
tests_unit_clusterd_core_log_test_view_change_LDADD = tests/sim/libsim.a $(LDADD)
unit_tests += tests/unit/clusterd/core/state/test_state_snapshot
unit_tests += tests/unit/clusterd/core/state/test_apply_edit
unit_tests += tests/unit/clusterd/core/fencing/test_two_node_fence
tests_unit_clusterd_core_fencing_test_two_node_fence_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/fencing/test_exec_self_fence tests/unit/clusterd/core/fencing/test_self_fence
tests_unit_clusterd_core_fencing_test_exec_self_fence_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/trouble/test_ladder
tests_unit_clusterd_core_trouble_test_ladder_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/trouble/test_guest_state
tests_unit_clusterd_core_trouble_test_guest_state_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/state/test_verify
unit_tests += tests/unit/clusterd/core/vm/test_start_order
tests_unit_clusterd_core_vm_test_start_order_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/vm/test_start_queue
tests_unit_clusterd_core_vm_test_start_queue_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/log/test_catch_up
tests_unit_clusterd_core_log_test_catch_up_LDADD = tests/sim/libsim.a $(LDADD)
unit_tests += tests/unit/clusterd/core/log/test_mixed_versions
tests_unit_clusterd_core_log_test_mixed_versions_LDADD = tests/sim/libsim.a $(LDADD)
unit_tests += tests/unit/clusterd/core/state/test_feature
unit_tests += tests/unit/clusterd/core/cluster/test_corosync_conf
tests_unit_clusterd_core_cluster_test_corosync_conf_LDADD = tests/trace/libtrace.a $(LDADD)

EXTRA_DIST += %D%/README.md
unit_tests += tests/unit/clusterd/core/maintain/test_maintenance
tests_unit_clusterd_core_maintain_test_maintenance_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/job/test_job
tests_unit_clusterd_core_job_test_job_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/witness/test_contest
tests_unit_clusterd_core_witness_test_contest_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/volume/test_mark
unit_tests += tests/unit/clusterd/core/fencing/test_device_check
tests_unit_clusterd_core_fencing_test_device_check_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/fencing/test_ordered_off
tests_unit_clusterd_core_fencing_test_ordered_off_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/test_signs_of_life
tests_unit_clusterd_core_test_signs_of_life_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/volume/test_stranded
tests_unit_clusterd_core_volume_test_stranded_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/keys/test_rekey
tests_unit_clusterd_core_keys_test_rekey_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/overlap/test_vm_rules
unit_tests += tests/unit/clusterd/core/overlap/test_cluster_rules
unit_tests += tests/unit/clusterd/core/overlap/test_vm_cells
tests_unit_clusterd_core_overlap_test_vm_cells_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/overlap/test_cluster_cells
tests_unit_clusterd_core_overlap_test_cluster_cells_LDADD = tests/trace/libtrace.a $(LDADD)
EXTRA_DIST += tests/unit/clusterd/core/overlap/cells.h
unit_tests += tests/unit/clusterd/core/network/test_proof
tests_unit_clusterd_core_network_test_proof_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/network/test_wires
tests_unit_clusterd_core_network_test_wires_LDADD = tests/trace/libtrace.a $(LDADD)
unit_tests += tests/unit/clusterd/core/network/test_switches
tests_unit_clusterd_core_network_test_switches_LDADD = tests/trace/libtrace.a $(LDADD)
