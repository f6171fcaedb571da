# SPDX-License-Identifier: GPL-2.0-or-later
# validate: what should be so of a cluster's nodes, and who judges it; pure. Uses base.
#
# To add a source file: one line below for NAME.c and one for NAME.h, both as %D%/NAME.
# To add its test: unit_tests += tests/unit/validate/test_NAME  (source beside it; links everything).
# Anything else that belongs into the tarball (README.md, data): EXTRA_DIST.

noinst_LIBRARIES += %D%/libvalidate.a
%C%_libvalidate_a_SOURCES = \
	%D%/check.h \
	%D%/checks.c \
	%D%/clocks.c \
	%D%/clocks.h \
	%D%/drift.c \
	%D%/drift.h \
	%D%/finding.c \
	%D%/finding.h \
	%D%/ports.c \
	%D%/ports.h \
	%D%/reservation_test.c \
	%D%/reservation_test.h \
	%D%/rules.c \
	%D%/rules.h
unit_tests += tests/unit/validate/test_drift tests/unit/validate/test_rules \
	tests/unit/validate/test_ports
EXTRA_DIST += %D%/README.md
