/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A cluster that was destroyed or taken over cannot say that its backups have ended, so the vault
 * does.
 */
#ifndef BACKUP_VAULT_ALARM_H
#define BACKUP_VAULT_ALARM_H

#include "backup/vault/settings.h"

/* The command check: it prints each problem, and fails if there is one. */
int vault_check(const char *folder, const struct vault_settings *settings, struct buf *why);

struct vault_alarm {
	uint64_t told_ms; /* by clock_ms() */
	size_t problems;  /* that were told then */
};

/* Tells the journal and the alarm program of a new problem, and then once a day. */
void vault_alarm_run(const struct vault_settings *settings, struct vault_alarm *alarm);

#endif
