# SPDX-License-Identifier: GPL-2.0-or-later
# clusterctl: the command line; all of it but main.c. Uses domain, base, JSON and libvirt.
#
# To add a source file: one line below for NAME.c and one for NAME.h, both as %D%/NAME.
# To add its test: unit_tests += tests/unit/clusterctl/test_NAME  (source beside it; links everything).
# Anything else that belongs into the tarball (README.md, data): EXTRA_DIST.

noinst_LIBRARIES += %D%/libclusterctl.a
%C%_libclusterctl_a_SOURCES = \
	%D%/run.c \
	%D%/run_each.c \
	%D%/run_each.h \
	%D%/backup/find_point.c \
	%D%/backup/find_point.h \
	%D%/backup/find_vms.c \
	%D%/backup/find_vms.h \
	%D%/backup/guest_mount.c \
	%D%/backup/guest_mount.h \
	%D%/backup/restore.c \
	%D%/backup/restore.h \
	%D%/backup/restore_files.c \
	%D%/backup/restore_in_place.c \
	%D%/backup/restore_settings.c \
	%D%/backup/restore_settings.h \
	%D%/backup/restore_to_file.c \
	%D%/backup/restore_tpm.c \
	%D%/backup/restore_tpm.h \
	%D%/backup/restore_vm.c \
	%D%/backup/store_watch.c \
	%D%/backup/store_watch.h \
	%D%/backup/trial.c \
	%D%/backup/trial.h \
	%D%/backup/trial_files.c \
	%D%/backup/trial_files.h \
	%D%/backup/verify.c \
	%D%/backup/verify.h \
	%D%/backup/verify_due.c \
	%D%/backup/verify_due.h \
	%D%/cli/complete.c \
	%D%/cli/complete.h \
	%D%/cli/exit_status.c \
	%D%/cli/exit_status.h \
	%D%/cli/help.c \
	%D%/cli/parse.c \
	%D%/cli/parse.h \
	%D%/cli/subprocess.c \
	%D%/cli/subprocess.h \
	%D%/cli/synonyms.c \
	%D%/cli/synonyms.h \
	%D%/cli/table.c \
	%D%/cli/table.h \
	%D%/cli/text_encoding.c \
	%D%/cli/text_encoding.h \
	%D%/cli/typography.c \
	%D%/cli/typography.h \
	%D%/client/arguments.c \
	%D%/client/arguments.h \
	%D%/client/confirm.c \
	%D%/client/confirm.h \
	%D%/client/connection.c \
	%D%/client/connection.h \
	%D%/client/json_field.h \
	%D%/client/json_message.c \
	%D%/client/json_message.h \
	%D%/client/normalize.c \
	%D%/client/normalize.h \
	%D%/client/secret_input.c \
	%D%/client/secret_input.h \
	%D%/client/selection.c \
	%D%/client/selection.h \
	%D%/client/session.c \
	%D%/client/session.h \
	%D%/client/suggest_name.c \
	%D%/client/suggest_name.h \
	%D%/client/volume.c \
	%D%/client/volume.h \
	%D%/client/wait_leases.c \
	%D%/client/wait_leases.h \
	%D%/client/wait_operation.c \
	%D%/client/wait_operation.h \
	%D%/client/wait_quorum.c \
	%D%/client/wait_quorum.h \
	%D%/cmd/backup.c \
	%D%/cmd/cluster.c \
	%D%/cmd/cluster_ring.c \
	%D%/cmd/cpu.c \
	%D%/cmd/create.c \
	%D%/cmd/disarm.c \
	%D%/cmd/events.c \
	%D%/cmd/fence.c \
	%D%/cmd/fence_add.c \
	%D%/cmd/fence_prove.c \
	%D%/cmd/fence_prove.h \
	%D%/cmd/headroom.c \
	%D%/cmd/incident.c \
	%D%/cmd/join.c \
	%D%/cmd/node.c \
	%D%/cmd/node_confirm_dead.c \
	%D%/cmd/node_drain.c \
	%D%/cmd/operation.c \
	%D%/cmd/plan.c \
	%D%/cmd/settings.c \
	%D%/cmd/status.c \
	%D%/cmd/token.c \
	%D%/cmd/validate.c \
	%D%/cmd/vm.c \
	%D%/cmd/vm_add.c \
	%D%/cmd/vm_backup_list.c \
	%D%/cmd/vm_backup_mount.c \
	%D%/cmd/vm_backup_now.c \
	%D%/cmd/vm_backup_remove.c \
	%D%/cmd/vm_backup_restore.c \
	%D%/cmd/vm_backup_verify.c \
	%D%/cmd/vm_clone.c \
	%D%/cmd/vm_console.c \
	%D%/cmd/vm_devices.c \
	%D%/cmd/vm_disk_grow.c \
	%D%/cmd/vm_disk_move.c \
	%D%/cmd/vm_edit.c \
	%D%/cmd/vm_hardware.c \
	%D%/cmd/vm_import.c \
	%D%/cmd/vm_remove.c \
	%D%/cmd/vm_snapshot.c \
	%D%/cmd/volume.c \
	%D%/cmd/volume_devices.c \
	%D%/cmd/volume_existing.c \
	%D%/cmd/volume_existing.h \
	%D%/cmd/volume_grow.c \
	%D%/cmd/volume_mount.c \
	%D%/cmd/volume_mount.h \
	%D%/cmd/volume_portals.c \
	%D%/cmd/volume_portals.h \
	%D%/cmd/why.c \
	%D%/commands/cluster.c \
	%D%/commands/commands.c \
	%D%/commands/commands.h \
	%D%/commands/cpu.c \
	%D%/commands/fence.c \
	%D%/commands/node.c \
	%D%/commands/pages.h \
	%D%/commands/plan.c \
	%D%/commands/settings.c \
	%D%/commands/status.c \
	%D%/commands/vm.c \
	%D%/commands/vm_backup.c \
	%D%/commands/volume.c \
	%D%/join/client.c \
	%D%/join/client.h \
	%D%/join/libvirt_units.c \
	%D%/join/libvirt_units.h \
	%D%/join/listener.c \
	%D%/join/listener.h \
	%D%/join/local_addresses.c \
	%D%/join/local_addresses.h \
	%D%/join/precheck.c \
	%D%/join/precheck.h \
	%D%/join/server.c \
	%D%/join/server.h \
	%D%/join/setup.c \
	%D%/join/setup.h \
	%D%/join/setup_files.c \
	%D%/join/setup_private.h \
	%D%/join/setup_services.c \
	%D%/plan/cluster_model.c \
	%D%/plan/cluster_model.h \
	%D%/plan/cluster_model_live.c \
	%D%/plan/cluster_model_live.h \
	%D%/plan/cluster_model_read.c \
	%D%/plan/execute.c \
	%D%/plan/execute.h \
	%D%/plan/explain.c \
	%D%/plan/explain.h \
	%D%/plan/json_strict.c \
	%D%/plan/json_strict.h \
	%D%/plan/query.c \
	%D%/plan/query.h \
	%D%/report/change.c \
	%D%/report/change.h \
	%D%/report/fence_agent_info.c \
	%D%/report/fence_agent_info.h \
	%D%/report/fence_device_name.c \
	%D%/report/fence_device_name.h \
	%D%/report/fence_hints.c \
	%D%/report/fence_hints.h \
	%D%/report/fence_test.c \
	%D%/report/fence_test.h \
	%D%/report/health.c \
	%D%/report/health.h \
	%D%/report/show.c \
	%D%/report/show.h \
	%D%/report/show_guest.c \
	%D%/report/show_load.c \
	%D%/report/snapshot_steps.c \
	%D%/report/snapshot_steps.h \
	%D%/report/start_failure.c \
	%D%/report/start_failure.h \
	%D%/report/vm_backup.c \
	%D%/report/vm_backup.h \
	%D%/report/vm_holds.c \
	%D%/report/vm_holds.h \
	%D%/validate/facts.c \
	%D%/validate/facts.h \
	%D%/validate/facts_firmware.c \
	%D%/validate/facts_storage.c \
	%D%/validate/fence_check.c \
	%D%/validate/fence_check.h \
	%D%/validate/fence_owner.c \
	%D%/validate/fence_owner.h \
	%D%/validate/owner_test.c \
	%D%/validate/owner_test.h \
	%D%/validate/power_test.c \
	%D%/validate/power_test.h \
	%D%/validate/report.c \
	%D%/validate/report.h \
	%D%/validate/report_html.c \
	%D%/validate/report_text.c \
	%D%/validate/reservation_test.c \
	%D%/validate/reservation_test.h \
	%D%/vm/clone/cloud_config.c \
	%D%/vm/clone/cloud_config.h \
	%D%/vm/clone/random_uuid.c \
	%D%/vm/clone/random_uuid.h \
	%D%/vm/clone/seed.c \
	%D%/vm/clone/seed.h \
	%D%/vm/clone/source_image.c \
	%D%/vm/clone/source_image.h \
	%D%/vm/console.c \
	%D%/vm/console.h \
	%D%/vm/definition.h \
	%D%/vm/discard.c \
	%D%/vm/discard.h \
	%D%/vm/file_type.c \
	%D%/vm/file_type.h \
	%D%/vm/found/found_vms.c \
	%D%/vm/found/found_vms.h \
	%D%/vm/found/present_disk.c \
	%D%/vm/found/present_disk.h \
	%D%/vm/identity.c \
	%D%/vm/identity.h \
	%D%/vm/image_complete.c \
	%D%/vm/image_complete.h \
	%D%/vm/image_info.c \
	%D%/vm/image_info.h \
	%D%/vm/image_size.c \
	%D%/vm/image_size.h \
	%D%/vm/import.c \
	%D%/vm/import.h \
	%D%/vm/import_definition.c \
	%D%/vm/import_domain.c \
	%D%/vm/import_files.c \
	%D%/vm/import_files.h \
	%D%/vm/import_foreign.c \
	%D%/vm/import_images.c \
	%D%/vm/libvirt_host.c \
	%D%/vm/libvirt_host.h \
	%D%/vm/location.c \
	%D%/vm/location.h \
	%D%/vm/lvm_disk.c \
	%D%/vm/lvm_disk.h \
	%D%/vm/new_disk.c \
	%D%/vm/new_disk.h \
	%D%/vm/new_vm.c \
	%D%/vm/new_vm.h \
	%D%/vm/ova.c \
	%D%/vm/ova.h \
	%D%/vm/ovf_manifest.c \
	%D%/vm/ovf_manifest.h \
	%D%/vm/staging.c \
	%D%/vm/staging.h \
	%D%/vm/vhd.c \
	%D%/vm/vhd.h \
	%D%/vm/warm/disk_pass.c \
	%D%/vm/warm/disk_pass.h \
	%D%/vm/warm/guest.c \
	%D%/vm/warm/guest.h \
	%D%/vm/warm/import_warm.c \
	%D%/vm/warm/progress.c \
	%D%/vm/warm/progress.h \
	%D%/vm/warm/reader.c \
	%D%/vm/warm/reader.h \
	%D%/vm/warm/source.c \
	%D%/vm/warm/source.h \
	%D%/vm/windows.c \
	%D%/vm/windows.h \
	%D%/vm/virt_v2v.c \
	%D%/vm/virt_v2v.h

# clusterctl carries the reader of vm import --warm as lines of text.
%D%/vm/warm/reader.py.h: %D%/vm/warm/reader.py
	$(AM_V_GEN)$(MKDIR_P) $(@D) && sed 's/[\\"?]/\\&/g; s/.*/"&",/' $< >$@.new && mv $@.new $@
BUILT_SOURCES += %D%/vm/warm/reader.py.h
CLEANFILES += %D%/vm/warm/reader.py.h
EXTRA_DIST += %D%/vm/warm/reader.py

bin_PROGRAMS += %D%/clusterctl
%C%_clusterctl_SOURCES = %D%/main.c
%C%_clusterctl_LDADD = $(CTL_LIBS) $(LIBVIRT_LIBS) $(CTL_EXT)

# Lets one machine in, for clusterctl token, which looks for it beside the agents.
pkglibexec_PROGRAMS += agents/clusterd-join
agents_clusterd_join_SOURCES = %D%/join/server_main.c
agents_clusterd_join_LDADD = $(CTL_LIBS) $(LIBVIRT_LIBS) $(CTL_EXT)

bashcompletiondir = $(datadir)/bash-completion/completions
dist_bashcompletion_DATA = %D%/completion/clusterctl

EXTRA_DIST += %D%/README.md

unit_tests += \
	tests/unit/clusterctl/report/test_fence_agent_info \
	tests/unit/clusterctl/client/test_confirm \
	tests/unit/clusterctl/vm/test_import_files \
	tests/unit/clusterctl/vm/test_file_type \
	tests/unit/clusterctl/report/test_change \
	tests/unit/clusterctl/cli/test_parse \
	tests/unit/clusterctl/cli/test_complete \
	tests/unit/clusterctl/vm/test_new_vm \
	tests/unit/clusterctl/test_volume_existing \
	tests/unit/clusterctl/vm/test_console \
	tests/unit/clusterctl/vm/test_cloud_config \
	tests/unit/clusterctl/cmd/test_vm_backup \
	tests/unit/clusterctl/cmd/test_vm_edit \
	tests/unit/clusterctl/cmd/test_vm_hardware \
	tests/unit/clusterctl/test_run_each \
	tests/unit/clusterctl/validate/test_fence_owner \
	tests/unit/clusterctl/join/test_precheck \
	tests/unit/clusterctl/report/test_health \
	tests/unit/clusterctl/vm/test_image_info \
	tests/unit/clusterctl/vm/test_import \
	tests/unit/clusterctl/vm/test_warm \
	tests/unit/clusterctl/backup/test_verify_due \
	tests/unit/clusterctl/cmd/test_incident \
	tests/unit/clusterctl/test_man \
	tests/unit/clusterctl/client/test_normalize \
	tests/unit/clusterctl/vm/test_new_disk \
	tests/unit/clusterctl/test_pages \
	tests/unit/clusterctl/cli/test_typography \
	tests/unit/clusterctl/cmd/test_plan \
	tests/unit/clusterctl/cmd/test_vm_snapshot \
	tests/unit/clusterctl/join/test_server \
	tests/unit/clusterctl/test_run \
	tests/unit/clusterctl/client/test_secret_input \
	tests/unit/clusterctl/join/test_setup \
	tests/unit/clusterctl/validate/test_facts_storage \
	tests/unit/clusterctl/plan/test_cluster_model \
	tests/unit/clusterctl/plan/test_json_strict \
	tests/unit/clusterctl/cli/test_table \
	tests/unit/clusterctl/validate/test_report \
	tests/unit/clusterctl/client/test_wait_operation \
	tests/unit/clusterctl/vm/test_image_complete

# The completion in a real bash, with the program that was built.
checkers += %D%/completion/check
