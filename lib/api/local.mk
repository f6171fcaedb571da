# SPDX-License-Identifier: GPL-2.0-or-later
# api: what the daemon and its clients share of the control protocol. Uses base, messages, wire and the clock.

noinst_LIBRARIES += %D%/libapi.a
%C%_libapi_a_CPPFLAGS = $(AM_CPPFLAGS) -DCLUSTERD_BIN_DIR=\"$(bindir)\"
%C%_libapi_a_SOURCES = \
	%D%/connection.c \
	%D%/connection.h \
	%D%/daemon_link.c \
	%D%/daemon_link.h \
	%D%/event_export.c \
	%D%/event_export.h \
	%D%/health.c \
	%D%/health.h \
	%D%/json_field.h \
	%D%/consequence.c \
	%D%/consequence.h \
	%D%/json_message.c \
	%D%/json_message.h \
	%D%/key.c \
	%D%/key.h \
	%D%/problem_id.c \
	%D%/problem_id.h \
	%D%/program.c \
	%D%/program.h \
	%D%/role.h \
	%D%/sentences.c \
	%D%/sentences.h \
	%D%/stream.c \
	%D%/stream.h \
	%D%/severity.h \
	%D%/vm_spec.c \
	%D%/vm_spec.def \
	%D%/vm_spec.h \
	%D%/volume_kind.h

unit_tests += tests/unit/api/test_health
EXTRA_DIST += %D%/README.md
unit_tests += tests/unit/api/test_refusal
unit_tests += tests/unit/api/test_vm_spec
unit_tests += tests/unit/api/test_event_export
