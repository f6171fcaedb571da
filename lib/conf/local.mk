# SPDX-License-Identifier: GPL-2.0-or-later
# conf: clusterd.conf, for all programs that want to know something of it. Uses wire.
#
# To add a source file: one line below for NAME.c and one for NAME.h, both as %D%/NAME.
# To add its test: unit_tests += tests/unit/conf/test_NAME  (source beside it; links everything).
# Anything else that belongs into the tarball (README.md, data): EXTRA_DIST.

noinst_LIBRARIES += %D%/libconf.a
%C%_libconf_a_SOURCES = \
	%D%/conf.c \
	%D%/conf.h \
	%D%/shell_groups.c \
	%D%/shell_groups.h \
	%D%/state_file.c \
	%D%/state_file.h
unit_tests += tests/unit/conf/test_conf
