# SPDX-License-Identifier: GPL-2.0-or-later
# vault: clusterd-vault, for a machine outside of the cluster. Uses base, process, backup and peer.

sbin_PROGRAMS += %D%/clusterd-vault
%C%_clusterd_vault_SOURCES = \
	%D%/alarm.c \
	%D%/alarm.h \
	%D%/clock.c \
	%D%/clock.h \
	%D%/expire.c \
	%D%/expire.h \
	%D%/list.c \
	%D%/list.h \
	%D%/main.c \
	%D%/settings.c \
	%D%/settings.h \
	%D%/setup.c \
	%D%/setup.h
%C%_clusterd_vault_CPPFLAGS = $(AM_CPPFLAGS) -DVAULT_CONF_DIR=\"$(sysconfdir)/clusterd-vault\"
%C%_clusterd_vault_LDADD = backup/peer/libpeer.a backup/libbackup.a lib/process/libprocess.a \
	lib/image/libimage.a lib/file/libfile.a lib/base/libbase.a \
	$(NBD_LIBS) $(GNUTLS_LIBS) $(JANSSON_LIBS) $(SYSTEMD_LIBS) -lpthread

%D%/clusterd-vault.service: %D%/clusterd-vault.service.in Makefile
	$(AM_V_GEN)$(MKDIR_P) $(@D) && $(fill_in) $(srcdir)/$@.in >$@.tmp && mv $@.tmp $@

if WITH_SYSTEMD_UNIT
systemdsystemunit_DATA += %D%/clusterd-vault.service
endif
dist_sysusers_DATA += %D%/sysusers.d/clusterd-vault.conf

EXTRA_DIST += %D%/README.md %D%/clusterd-vault.service.in
CLEANFILES += %D%/clusterd-vault.service

unit_tests += tests/unit/backup/vault/test_vault
tests_unit_backup_vault_test_vault_SOURCES = tests/unit/backup/vault/test_vault.c \
	tests/unit/backup/peer/sites.c tests/unit/backup/peer/sites.h \
	tests/unit/agents/backup/scene.c tests/unit/agents/backup/scene.h
EXTRA_tests_unit_backup_vault_test_vault_DEPENDENCIES = %D%/clusterd-vault agents/clusterd-agent-peer \
	clusterctl/clusterctl
