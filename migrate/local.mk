# SPDX-License-Identifier: GPL-2.0-or-later
# migrate: operation machine of a VM, processors, how a live move will go; pure. Uses base.
#
# To add a source file: one line below for NAME.c and one for NAME.h, both as %D%/NAME.
# To add its test: unit_tests += tests/unit/migrate/test_NAME  (source beside it; links everything).
# Anything else that belongs into the tarball (README.md, data): EXTRA_DIST.

noinst_LIBRARIES += %D%/libmigrate.a
%C%_libmigrate_a_SOURCES = \
	%D%/copy_method.c \
	%D%/copy_method.h \
	%D%/slowdown.c \
	%D%/slowdown.h \
	%D%/slowdown_stall.h \
	%D%/cpu_features.c \
	%D%/cpu_features.h \
	%D%/machine_type.c \
	%D%/machine_type.h \
	%D%/migration_forecast.c \
	%D%/migration_forecast.h \
	%D%/phase.c \
	%D%/phase.h \
	%D%/tls_policy.c \
	%D%/tls_policy.h
unit_tests += tests/unit/migrate/test_cpu_features tests/unit/migrate/test_migration_forecast \
	      tests/unit/migrate/test_machine_type tests/unit/migrate/test_phase \
	      tests/unit/migrate/test_slowdown \
	      tests/unit/migrate/test_copy_method tests/unit/migrate/test_tls_policy

EXTRA_DIST += %D%/README.md
