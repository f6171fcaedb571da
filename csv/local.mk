# SPDX-License-Identifier: GPL-2.0-or-later
# csv: volume machine, reservation keys, leases; pure. Uses messages, base.
#
# To add a source file: one line below for NAME.c and one for NAME.h, both as %D%/NAME.
# To add its test: unit_tests += tests/unit/csv/test_NAME  (source beside it; links everything).
# Anything else that belongs into the tarball (README.md, data): EXTRA_DIST.

noinst_LIBRARIES += %D%/libcsv.a
%C%_libcsv_a_SOURCES = \
	%D%/faults.h \
	%D%/heartbeat_watch.c \
	%D%/heartbeat_watch.h \
	%D%/iscsi_target.c \
	%D%/iscsi_target.h \
	%D%/latency.c \
	%D%/latency.h \
	%D%/lun_layout.c \
	%D%/lun_layout.h \
	%D%/reconcile.c \
	%D%/reconcile.h \
	%D%/reservation_key.c \
	%D%/reservation_key.h \
	%D%/rights.c \
	%D%/rights.h \
	%D%/status.h \
	%D%/vm_lease.c \
	%D%/vm_lease.h \
	%D%/witness_race.c \
	%D%/witness_race.h \
	%D%/volume.c \
	%D%/volume.h
unit_tests += \
	tests/unit/csv/test_lun_layout \
	tests/unit/csv/test_reservation_key \
	tests/unit/csv/test_vm_lease \
	tests/unit/csv/test_rights \
	tests/unit/csv/test_heartbeat_watch \
	tests/unit/csv/test_reconcile \
	tests/unit/csv/test_latency \
	tests/unit/csv/test_volume \
	tests/unit/csv/test_iscsi_target

EXTRA_DIST += %D%/README.md
