# SPDX-License-Identifier: GPL-2.0-or-later
# agents/names: looks up users and groups, for which the system may ask a directory server.

pkglibexec_PROGRAMS += agents/clusterd-agent-names
agents_clusterd_agent_names_SOURCES = %D%/main.c
agents_clusterd_agent_names_LDADD =
# No function of it has a buffer, so the usual flag would protect none.
agents_clusterd_agent_names_CFLAGS = $(AM_CFLAGS) -fstack-protector-all
