# SPDX-License-Identifier: GPL-2.0-or-later
# placement: the planner, pure. Uses base.
#
# To add a source file: one line below for NAME.c and one for NAME.h, both as %D%/NAME.
# To add its test: unit_tests += tests/unit/placement/test_NAME  (source beside it; links everything).
# Anything else that belongs into the tarball (README.md, data): EXTRA_DIST.

noinst_LIBRARIES += %D%/libplacement.a
%C%_libplacement_a_SOURCES = \
	%D%/assignment.c \
	%D%/assignment.h \
	%D%/balance.c \
	%D%/balance.h \
	%D%/cluster.h \
	%D%/consolidate.c \
	%D%/consolidate.h \
	%D%/explain.c \
	%D%/explain.h \
	%D%/failover_check.c \
	%D%/failover_check.h \
	%D%/forecast.c \
	%D%/forecast.h \
	%D%/load.c \
	%D%/load.h \
	%D%/movable.h \
	%D%/move_order.c \
	%D%/move_order.h \
	%D%/move_time.c \
	%D%/move_time.h \
	%D%/node_vms.c \
	%D%/node_vms.h \
	%D%/offload.c \
	%D%/offload.h \
	%D%/pack.c \
	%D%/pack.h \
	%D%/place.c \
	%D%/place.h \
	%D%/plan.c \
	%D%/plan.h \
	%D%/preempt.c \
	%D%/preempt.h \
	%D%/repair.c \
	%D%/repair.h \
	%D%/repair_headroom.c \
	%D%/rule_validation.c \
	%D%/rule_validation.h \
	%D%/vm_group.c \
	%D%/vm_group.h \
	%D%/yield.c \
	%D%/yield.h
unit_tests += tests/unit/placement/test_balance
unit_tests += tests/unit/placement/test_consolidate
unit_tests += tests/unit/placement/test_failover_check
unit_tests += tests/unit/placement/test_explain
unit_tests += tests/unit/placement/test_limits
unit_tests += tests/unit/placement/test_load
unit_tests += tests/unit/placement/test_optimum
unit_tests += tests/unit/placement/test_move_time
unit_tests += tests/unit/placement/test_offload
unit_tests += tests/unit/placement/test_place
unit_tests += tests/unit/placement/test_repair
unit_tests += tests/unit/placement/test_rule_validation
unit_tests += tests/unit/placement/test_walk
unit_tests += tests/unit/placement/test_yield

EXTRA_DIST += %D%/README.md
