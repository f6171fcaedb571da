# SPDX-License-Identifier: GPL-2.0-or-later
# csv/driver: kinds of volumes, and what reaches their storage. Uses messages, csv, storage, process, base.
#
# To add a source file: one line below for NAME.c and one for NAME.h, both as %D%/NAME.
# To add its test: unit_tests += tests/unit/csv/driver/test_NAME  (source beside it; links everything).
# Anything else that belongs into the tarball (README.md, data): EXTRA_DIST.

noinst_LIBRARIES += %D%/libcsvdriver.a
%C%_libcsvdriver_a_SOURCES = \
	%D%/block.c \
	%D%/block.h \
	%D%/block_claim.c \
	%D%/block_grow.c \
	%D%/block_lease.c \
	%D%/block_private.h \
	%D%/block_register_slow.c \
	%D%/block_reserve.c \
	%D%/block_status.c \
	%D%/block_witness.c \
	%D%/block_witness.h \
	%D%/device_users.c \
	%D%/device_users.h \
	%D%/dir.c \
	%D%/directory_status.c \
	%D%/directory_status.h \
	%D%/dlm.c \
	%D%/dlm.h \
	%D%/dlm_split.c \
	%D%/dlm_split.h \
	%D%/driver.c \
	%D%/driver.h \
	%D%/drivers.h \
	%D%/existing/gfs2_identity.c \
	%D%/existing/gfs2_identity.h \
	%D%/existing/lvm_found.c \
	%D%/existing/lvm_found.h \
	%D%/existing/signs_of_use.c \
	%D%/existing/signs_of_use.h \
	%D%/gfs2.c \
	%D%/lun.c \
	%D%/lun.h \
	%D%/lun_fence.c \
	%D%/lun_identify.c \
	%D%/lun_lease.c \
	%D%/lun_partition.c \
	%D%/lun_partition.h \
	%D%/lun_path.c \
	%D%/lun_path.h \
	%D%/lun_private.h \
	%D%/lvm.c \
	%D%/lvm_disks.c \
	%D%/lvm_disks.h \
	%D%/lvm_group.c \
	%D%/lvm_group.h \
	%D%/lvm_users.c \
	%D%/lvm_users.h \
	%D%/mailbox.c \
	%D%/mailbox.h \
	%D%/multipath.c \
	%D%/multipath.h \
	%D%/nfs.c \
	%D%/reservation_test.c \
	%D%/reservation_test.h

udevrulesdir = $(prefix)/lib/udev/rules.d
dist_udevrules_DATA = %D%/57-clusterd.rules

EXTRA_DIST += %D%/README.md

unit_tests += \
	tests/unit/csv/driver/test_array_habits \
	tests/unit/csv/driver/test_block \
	tests/unit/csv/storage/test_lun_device \
	tests/unit/csv/driver/test_dlm \
	tests/unit/csv/driver/test_reservation_test \
	tests/unit/csv/driver/test_lvm_group \
	tests/unit/csv/storage/test_iscsi_session \
	tests/unit/csv/driver/test_lun \
	tests/unit/csv/storage/test_mounts \
	tests/unit/csv/driver/test_multipath \
	tests/unit/csv/driver/test_partitions \
	tests/unit/csv/storage/test_persistent_reservation \
	tests/unit/csv/storage/test_scsi \
	tests/unit/csv/driver/test_tgtd \
	tests/unit/csv/driver/test_existing \
	tests/unit/csv/driver/test_mailbox
tests_unit_csv_storage_test_iscsi_session_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=clock_wall_ms

# udev's rules, against those of this machine's dmsetup.
checkers += tests/agents/check-udev
