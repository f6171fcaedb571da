# SPDX-License-Identifier: GPL-2.0-or-later
# agents/keys: replaces keys, and renews certificates. A client of the control socket.

pkglibexec_PROGRAMS += agents/clusterd-agent-keys
agents_clusterd_agent_keys_SOURCES = \
	%D%/certificates.c \
	%D%/certificates.h \
	%D%/deal.c \
	%D%/deal.h \
	%D%/libvirt_tls.c \
	%D%/libvirt_tls.h \
	%D%/main.c \
	%D%/ring_key.c \
	%D%/ring_key.h \
	%D%/stage.c \
	%D%/stage.h \
	%D%/steps.c \
	%D%/steps.h
agents_clusterd_agent_keys_LDADD = lib/api/libapi.a lib/join/driver/libjoindriver.a lib/join/libjoin.a \
	backup/libbackup.a lib/process/libprocess.a lib/file/libfile.a $(COMMON_LIBS) \
	$(VIRTADMIN_LIBS) $(LIBVIRT_LIBS) $(CPG_LIBS) $(CFG_LIBS) $(CMAP_LIBS) $(HOGWEED_LIBS) \
	$(GNUTLS_LIBS) $(COMMON_EXT)

EXTRA_DIST += %D%/README.md

unit_tests += tests/unit/agents/keys/test_deal
tests_unit_agents_keys_test_deal_SOURCES = tests/unit/agents/keys/test_deal.c %D%/deal.c
tests_unit_agents_keys_test_deal_LDADD = $(LDADD) $(HOGWEED_LIBS)
