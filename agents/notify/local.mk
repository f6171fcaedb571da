# SPDX-License-Identifier: GPL-2.0-or-later
# agents/notify: sends notifications. A client of the control socket.

noinst_LIBRARIES += %D%/libnotify.a
%C%_libnotify_a_SOURCES = \
	%D%/decide.c \
	%D%/decide.h \
	%D%/deliver.c \
	%D%/deliver.h \
	%D%/failover.c \
	%D%/failover.h \
	%D%/format.c \
	%D%/format.h \
	%D%/item_facts.c \
	%D%/item_facts.h \
	%D%/job.c \
	%D%/job.h \
	%D%/lane.c \
	%D%/lane.h \
	%D%/lapse.c \
	%D%/lapse.h \
	%D%/message.c \
	%D%/message.h \
	%D%/quorum.c \
	%D%/quorum.h

pkglibexec_PROGRAMS += agents/clusterd-agent-notify
agents_clusterd_agent_notify_SOURCES = %D%/main.c
agents_clusterd_agent_notify_LDADD = %D%/libnotify.a lib/api/libapi.a lib/process/libprocess.a \
	$(COMMON_LIBS) $(GNUTLS_LIBS) $(COMMON_EXT)

EXTRA_DIST += %D%/README.md

unit_tests += \
	tests/unit/agents/notify/test_decide \
	tests/unit/agents/notify/test_deliver \
	tests/unit/agents/notify/test_lane \
	tests/unit/agents/notify/test_lapse \
	tests/unit/clusterd/core/outside/test_notify
tests_unit_agents_notify_test_decide_LDADD = %D%/libnotify.a $(LDADD)
tests_unit_agents_notify_test_deliver_LDADD = %D%/libnotify.a $(LDADD)
tests_unit_agents_notify_test_lane_LDADD = %D%/libnotify.a $(LDADD)
tests_unit_agents_notify_test_lapse_LDADD = %D%/libnotify.a $(LDADD)
