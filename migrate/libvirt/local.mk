# SPDX-License-Identifier: GPL-2.0-or-later
# migrate/libvirt: migration through libvirt. Uses migrate, domain, base.
#
# To add a source file: one line below for NAME.c and one for NAME.h, both as %D%/NAME.
# To add its test: unit_tests += tests/unit/migrate/libvirt/test_NAME  (source beside it; links everything).
# Anything else that belongs into the tarball (README.md, data): EXTRA_DIST.

noinst_LIBRARIES += %D%/libmigratelibvirt.a
%C%_libmigratelibvirt_a_SOURCES = \
	%D%/arrival.c \
	%D%/arrival.h \
	%D%/block_inactive.c \
	%D%/block_inactive.h \
	%D%/channel_speed.c \
	%D%/channel_speed.h \
	%D%/connection.c \
	%D%/connection.h \
	%D%/copy_sockets.c \
	%D%/copy_sockets.h \
	%D%/departure.c \
	%D%/departure.h \
	%D%/dirty_rate.c \
	%D%/dirty_rate.h \
	%D%/disk_error.c \
	%D%/disk_error.h \
	%D%/domain_state.c \
	%D%/domain_state.h \
	%D%/final_status.c \
	%D%/final_status.h \
	%D%/handover.c \
	%D%/handover.h \
	%D%/hotplug.c \
	%D%/hotplug.h \
	%D%/known_processes.c \
	%D%/known_processes.h \
	%D%/late_write.c \
	%D%/late_write.h \
	%D%/lifecycle.c \
	%D%/lifecycle.h \
	%D%/live_save.c \
	%D%/live_save.h \
	%D%/local_disk.c \
	%D%/local_disk.h \
	%D%/migrate.c \
	%D%/migrate.h \
	%D%/mount_list.c \
	%D%/mount_list.h \
	%D%/network_disk.c \
	%D%/network_disk.h \
	%D%/monitor.c \
	%D%/monitor.h \
	%D%/other_backup.c \
	%D%/other_backup.h \
	%D%/postcopy.c \
	%D%/postcopy.h \
	%D%/postcopy_stream.c \
	%D%/postcopy_stream.h \
	%D%/process_origin.c \
	%D%/process_origin.h \
	%D%/qemu_monitor.c \
	%D%/qemu_monitor.h \
	%D%/qemu_process.c \
	%D%/qemu_process.h \
	%D%/reconnect.c \
	%D%/reconnect.h \
	%D%/result.h \
	%D%/same_disk.c \
	%D%/same_disk.h \
	%D%/saved_cpu.c \
	%D%/saved_cpu.h \
	%D%/saved_memory.c \
	%D%/saved_memory.h \
	%D%/source_stopped.c \
	%D%/source_stopped.h \
	%D%/stable_name.c \
	%D%/stable_name.h \
	%D%/stale_arrival.c \
	%D%/stale_arrival.h \
	%D%/status_cpu.c \
	%D%/status_cpu.h \
	%D%/status_file.c \
	%D%/status_file.h \
	%D%/status_jobs.c \
	%D%/status_jobs.h \
	%D%/status_repair.c \
	%D%/status_repair.h \
	%D%/start_mark.c \
	%D%/start_mark.h \
	%D%/storage_pool.c \
	%D%/storage_pool.h \
	%D%/stuck_cancel.c \
	%D%/stuck_cancel.h \
	%D%/tls_limit.c \
	%D%/tls_limit.h \
	%D%/unreached.c \
	%D%/unreached.h \
	%D%/vcpu_time.c \
	%D%/vcpu_time.h \
	%D%/write_lock.c \
	%D%/write_lock.h

EXTRA_DIST += %D%/README.md

unit_tests += \
	tests/unit/migrate/libvirt/test_arrival \
	tests/unit/migrate/libvirt/test_block_inactive \
	tests/unit/migrate/libvirt/test_disk_error \
	tests/unit/migrate/libvirt/test_handover \
	tests/unit/migrate/libvirt/test_saved_memory \
	tests/unit/migrate/libvirt/test_stable_name \
	tests/unit/migrate/libvirt/test_channel_speed \
	tests/unit/migrate/libvirt/test_reconnect \
	tests/unit/migrate/libvirt/test_saved_cpu \
	tests/unit/migrate/libvirt/test_status_repair \
	tests/unit/migrate/libvirt/test_final_status \
	tests/unit/migrate/libvirt/test_departure \
	tests/unit/migrate/libvirt/test_unreached \
	tests/unit/migrate/libvirt/test_late_write \
	tests/unit/migrate/libvirt/test_network_disk \
	tests/unit/migrate/libvirt/test_connection \
	tests/unit/migrate/libvirt/test_mount_list \
	tests/unit/migrate/libvirt/test_migrate \
	tests/unit/migrate/libvirt/test_stall \
	tests/unit/migrate/libvirt/test_process_origin \
	tests/unit/migrate/libvirt/test_local_disk \
	tests/unit/migrate/libvirt/test_lifecycle \
	tests/unit/migrate/libvirt/test_qemu_process \
	tests/unit/migrate/libvirt/test_same_disk \
	tests/unit/migrate/libvirt/test_write_lock
