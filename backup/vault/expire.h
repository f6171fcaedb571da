/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Removes what a vault has held long enough. The days of a point or a file of records begin when
 * the next one arrives, by this machine's clock. So the newest stays, and nothing that a sender
 * says ends the time of one that is there.
 */
#ifndef BACKUP_VAULT_EXPIRE_H
#define BACKUP_VAULT_EXPIRE_H

#include "backup/vault/settings.h"

/* Problems go to stderr. */
void vault_expire(const struct vault_settings *settings, uint64_t now_ms);

/* When a file of records has arrived; UINT64_MAX: it is none. */
uint64_t vault_records_arrival(const char *directory, const char *name);

#endif
