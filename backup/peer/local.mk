# SPDX-License-Identifier: GPL-2.0-or-later
# peer: the line to another cluster or a vault. Uses base, process and backup.
#
# To add a source file: one line below for NAME.c and one for NAME.h, both as %D%/NAME.

noinst_LIBRARIES += %D%/libpeer.a
%C%_libpeer_a_SOURCES = \
	%D%/admit.c \
	%D%/arrival.c \
	%D%/arrival.h \
	%D%/ask.c \
	%D%/ask.h \
	%D%/ask_clusterctl.c \
	%D%/check_and_prune.c \
	%D%/connect.c \
	%D%/connect.h \
	%D%/fetch.c \
	%D%/fetch.h \
	%D%/frame.c \
	%D%/frame.h \
	%D%/give.c \
	%D%/identity.c \
	%D%/identity.h \
	%D%/line.c \
	%D%/line.h \
	%D%/listen.c \
	%D%/listen.h \
	%D%/long_work.c \
	%D%/long_work.h \
	%D%/receive.c \
	%D%/receive_records.c \
	%D%/records.c \
	%D%/records.h \
	%D%/room.c \
	%D%/room.h \
	%D%/send.c \
	%D%/send.h \
	%D%/serve_connection.c \
	%D%/serve_connection.h \
	%D%/stream.c \
	%D%/stream.h \
	%D%/token.c \
	%D%/token.h

EXTRA_DIST += %D%/README.md

unit_tests += tests/unit/backup/peer/test_line
tests_unit_backup_peer_test_line_SOURCES = tests/unit/backup/peer/test_line.c \
	tests/unit/backup/peer/sites.c tests/unit/backup/peer/sites.h \
	tests/unit/agents/backup/scene.c tests/unit/agents/backup/scene.h
EXTRA_tests_unit_backup_peer_test_line_DEPENDENCIES = agents/clusterd-agent-peer \
	agents/clusterd-agent-backup
