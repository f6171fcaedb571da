# SPDX-License-Identifier: GPL-2.0-or-later
# base: what every other folder stands on. Uses libc only.
#
# To add a source file: one line below for NAME.c and one for NAME.h, both as %D%/NAME.
# To add its test: unit_tests += tests/unit/base/test_NAME  (source beside it; links everything).

noinst_LIBRARIES += %D%/libbase.a
%C%_libbase_a_SOURCES = \
	%D%/argv.c \
	%D%/argv.h \
	%D%/base32.c \
	%D%/base32.h \
	%D%/buf.c \
	%D%/buf.h \
	%D%/cleanup.h \
	%D%/crc32c.c \
	%D%/crc32c.h \
	%D%/digest.c \
	%D%/digest.h \
	%D%/idmap.c \
	%D%/idmap.h \
	%D%/mem.c \
	%D%/mem.h \
	%D%/retention.c \
	%D%/retention.h \
	%D%/secret_name.c \
	%D%/secret_name.h \
	%D%/secret_text.c \
	%D%/secret_text.h \
	%D%/spelling.c \
	%D%/spelling.h \
	%D%/state_machine.c \
	%D%/state_machine.h \
	%D%/text.c \
	%D%/text.h \
	%D%/timers.c \
	%D%/timers.h \
	%D%/user_input.c \
	%D%/user_input.h \
	%D%/wwid.c \
	%D%/wwid.h

EXTRA_DIST += %D%/README.md

unit_tests += \
	tests/unit/base/test_argv \
	tests/unit/base/test_buf \
	tests/unit/base/test_crc32c \
	tests/unit/base/test_digest \
	tests/unit/base/test_idmap \
	tests/unit/base/test_mem \
	tests/unit/base/test_spelling \
	tests/unit/base/test_secret_name \
	tests/unit/base/test_secret_text \
	tests/unit/base/test_state_machine \
	tests/unit/base/test_retention \
	tests/unit/base/test_text \
	tests/unit/base/test_timers \
	tests/unit/base/test_user_input \
	tests/unit/base/test_wwid
