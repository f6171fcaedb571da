# SPDX-License-Identifier: GPL-2.0-or-later
# fence: the lease by which a node that is cut off ends its own guests; pure. Uses base.
#
# To add a source file: one line below for NAME.c and one for NAME.h, both as %D%/NAME.
# To add its test: unit_tests += tests/unit/fence/test_NAME  (source beside it; links everything).
# Anything else that belongs into the tarball (README.md, data): EXTRA_DIST.

noinst_LIBRARIES += %D%/libfence.a
%C%_libfence_a_SOURCES = \
	%D%/ipmi_agent.c \
	%D%/ipmi_agent.h \
	%D%/lease.c \
	%D%/lease.h \
	%D%/unsafe_param.c \
	%D%/unsafe_param.h
unit_tests += tests/unit/fence/test_lease tests/unit/fence/test_unsafe_param
EXTRA_DIST += %D%/README.md
