# SPDX-License-Identifier: GPL-2.0-or-later
# file: limited reads and durable writes. Uses base.

noinst_LIBRARIES += %D%/libfile.a
%C%_libfile_a_SOURCES = \
	%D%/file.c \
	%D%/file.h \
	%D%/secret_key.c \
	%D%/secret_key.h \
	%D%/volume_mark.c \
	%D%/volume_mark.h

EXTRA_DIST += %D%/README.md

unit_tests += tests/unit/file/test_volume_mark
unit_tests += tests/unit/file/test_file
tests_unit_file_test_file_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=fsync
