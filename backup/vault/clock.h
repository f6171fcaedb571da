/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Guards against a wrong clock, by which backups would expire early. The service notes the time
 * each hour in the vault's directory. A clock that is far from that note is distrusted until it is
 * right again, or an administrator accepts it.
 */
#ifndef BACKUP_VAULT_CLOCK_H
#define BACKUP_VAULT_CLOCK_H

#include "backup/vault/settings.h"

enum vault_clock { VAULT_CLOCK_TRUSTED, VAULT_CLOCK_AHEAD, VAULT_CLOCK_BEHIND };

/* Appends a sentence unless it is trusted. */
enum vault_clock vault_clock_judge(const char *directory, uint64_t now_ms, struct buf *why);
void vault_clock_note(const char *directory, uint64_t now_ms);

/* The command accept-clock. */
int vault_clock_accept(const char *folder, const struct vault_settings *settings, struct buf *why);

#endif
