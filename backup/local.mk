# SPDX-License-Identifier: GPL-2.0-or-later
# backup: the store of VM backups. Uses base and process.
#
# To add a source file: one line below for NAME.c and one for NAME.h, both as %D%/NAME.
# To add its test: unit_tests += tests/unit/backup/test_NAME  (source beside it; links everything).

noinst_LIBRARIES += %D%/libbackup.a
%C%_libbackup_a_SOURCES = \
	%D%/absorb.c \
	%D%/absorb.h \
	%D%/batch.c \
	%D%/batch.h \
	%D%/blocks.c \
	%D%/blocks.h \
	%D%/bypass.c \
	%D%/bypass.h \
	%D%/candidate.c \
	%D%/candidate.h \
	%D%/chain.c \
	%D%/chain.h \
	%D%/cluster/archive.c \
	%D%/cluster/archive.h \
	%D%/cluster/folder.c \
	%D%/cluster/folder.h \
	%D%/cluster/seal.c \
	%D%/cluster/seal.h \
	%D%/copy.c \
	%D%/copy.h \
	%D%/damage.c \
	%D%/damage.h \
	%D%/delta.c \
	%D%/delta.h \
	%D%/draft.c \
	%D%/draft.h \
	%D%/encrypted.c \
	%D%/encrypted.h \
	%D%/file.c \
	%D%/file.h \
	%D%/headers.c \
	%D%/headers.h \
	%D%/hold.c \
	%D%/hold.h \
	%D%/image.c \
	%D%/image.h \
	%D%/join.c \
	%D%/join.h \
	%D%/keep.c \
	%D%/keep.h \
	%D%/keys.c \
	%D%/keys.h \
	%D%/map.c \
	%D%/map.h \
	%D%/pin.c \
	%D%/pin.h \
	%D%/point.c \
	%D%/point.h \
	%D%/qcow2.c \
	%D%/qcow2.h \
	%D%/remove.c \
	%D%/remove.h \
	%D%/replica_file.c \
	%D%/replica_file.h \
	%D%/store.c \
	%D%/store.h \
	%D%/sum_mark.c \
	%D%/sum_mark.h \
	%D%/sums.c \
	%D%/sums.h

EXTRA_DIST += %D%/README.md

unit_tests += tests/unit/backup/test_copy
unit_tests += tests/unit/backup/test_keep
unit_tests += tests/unit/backup/test_cluster
