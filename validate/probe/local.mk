# SPDX-License-Identifier: GPL-2.0-or-later
# validate/probe: what a node finds out about itself. Uses validate, process, base and the system.
#
# To add a source file: one line below for NAME.c and one for NAME.h, both as %D%/NAME.
# To add its test: unit_tests += tests/unit/validate/probe/test_NAME  (source beside it; links everything).

noinst_LIBRARIES += %D%/libprobe.a
%C%_libprobe_a_SOURCES = \
	%D%/adapter.c \
	%D%/address.h \
	%D%/crash_logs.c \
	%D%/directory.c \
	%D%/directory.h \
	%D%/disk.c \
	%D%/dns.c \
	%D%/duplicate_address.c \
	%D%/files.c \
	%D%/files.h \
	%D%/hardware.c \
	%D%/links.c \
	%D%/logins.c \
	%D%/ping.c \
	%D%/ports.c \
	%D%/power.c \
	%D%/probe.h \
	%D%/system.c \
	%D%/tcp_syn.c \
	%D%/tcp_syn.h \
	%D%/throughput.c
unit_tests += tests/unit/validate/probe/test_tcp_syn tests/unit/validate/probe/test_probe \
	tests/unit/validate/probe/test_throughput tests/unit/validate/probe/test_logins
