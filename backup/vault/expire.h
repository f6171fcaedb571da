/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Removes what a vault has held long enough. The days of a point or a file of records begin when
 * the next one arrives, by this machine's clock. So the newest stays, and nothing that a sender
 * says ends the time of one that is there.
 */
#ifndef BACKUP_VAULT_EXPIRE_H
#define BACKUP_VAULT_EXPIRE_H

#include <stdint.h>

/* Problems go to stderr. */
void vault_expire(const char *store, uint32_t days, uint64_t now_ms);

#endif
