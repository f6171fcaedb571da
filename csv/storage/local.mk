# SPDX-License-Identifier: GPL-2.0-or-later
# storage: LUNs, paths, SCSI, iSCSI and mounts of this machine. Uses messages, csv, process, base.
#
# To add a source file: one line below for NAME.c and one for NAME.h, both as %D%/NAME.
# To add its test: unit_tests += tests/unit/storage/test_NAME  (source beside it; links everything).
# Anything else that belongs into the tarball (README.md, data): EXTRA_DIST.

noinst_LIBRARIES += %D%/libstorage.a
%C%_libstorage_a_SOURCES = \
	%D%/iscsi_probe.c \
	%D%/iscsi_probe.h \
	%D%/iscsi_session.c \
	%D%/iscsi_session.h \
	%D%/lun_device.c \
	%D%/lun_device.h \
	%D%/mounts.c \
	%D%/mounts.h \
	%D%/persistent_reservation.c \
	%D%/persistent_reservation.h \
	%D%/scsi.c \
	%D%/scsi.h \
	%D%/scsi_libiscsi.c \
	%D%/scsi_sg.c
