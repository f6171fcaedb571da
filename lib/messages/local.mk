# SPDX-License-Identifier: GPL-2.0-or-later
# messages: what the product says, as numbers and arguments; and the words for it; pure. Uses base.
#
# To add a source file: one line below for NAME.c and one for NAME.h, both as %D%/NAME.
# To add its test: unit_tests += tests/unit/messages/test_NAME  (source beside it; links everything).
# Anything else that belongs into the tarball (README.md, data): EXTRA_DIST.

noinst_LIBRARIES += %D%/libmessages.a
%C%_libmessages_a_SOURCES = \
	%D%/all.def \
	%D%/begin.def \
	%D%/carry.def \
	%D%/carry.h \
	%D%/cause.def \
	%D%/cause.h \
	%D%/cluster.def \
	%D%/cluster.h \
	%D%/arbiter.def \
	%D%/arbiter.h \
	%D%/audit.def \
	%D%/audit.h \
	%D%/backup.def \
	%D%/backup.h \
	%D%/disk_move.def \
	%D%/disk_move.h \
	%D%/end.def \
	%D%/fence.def \
	%D%/fence.h \
	%D%/job.def \
	%D%/job.h \
	%D%/judge.def \
	%D%/judge.h \
	%D%/guest.def \
	%D%/guest.h \
	%D%/load.def \
	%D%/history.def \
	%D%/load.h \
	%D%/history.h \
	%D%/maintain.def \
	%D%/maintain.h \
	%D%/shutdown.def \
	%D%/shutdown.h \
	%D%/marks.h \
	%D%/message.c \
	%D%/message.h \
	%D%/network.def \
	%D%/network.h \
	%D%/network_proof.def \
	%D%/network_proof.h \
	%D%/access.def \
	%D%/access.h \
	%D%/switch.def \
	%D%/switch.h \
	%D%/outside.def \
	%D%/outside.h \
	%D%/ports.def \
	%D%/ports.h \
	%D%/quorum.def \
	%D%/quorum.h \
	%D%/plan.def \
	%D%/plan.h \
	%D%/remedies.c \
	%D%/remedies.h \
	%D%/released.c \
	%D%/released.h \
	%D%/retention.def \
	%D%/retention.h \
	%D%/site.def \
	%D%/site.h \
	%D%/snapshot.def \
	%D%/snapshot.h \
	%D%/snapshot_use.def \
	%D%/snapshot_use.h \
	%D%/soak.def \
	%D%/soak.h \
	%D%/stuck.def \
	%D%/stuck.h \
	%D%/witness.def \
	%D%/witness.h \
	%D%/surroundings.def \
	%D%/surroundings.h \
	%D%/survive.def \
	%D%/survive.h \
	%D%/keys.def \
	%D%/keys.h \
	%D%/spec.def \
	%D%/spec.h \
	%D%/device_call.def \
	%D%/device_call.h \
	%D%/half_dead.def \
	%D%/half_dead.h \
	%D%/test_boot.def \
	%D%/test_boot.h \
	%D%/trial.def \
	%D%/trial.h \
	%D%/tuning.def \
	%D%/tuning.h \
	%D%/vm.def \
	%D%/vm.h \
	%D%/volume.def \
	%D%/volume.h \
	%D%/way_on.def \
	%D%/way_on.h \
	%D%/yield.def \
	%D%/yield.h
unit_tests += tests/unit/messages/test_message
EXTRA_DIST += %D%/README.md
