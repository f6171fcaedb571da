/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command list: what has arrived and when, and the room that each cluster takes. */
#ifndef BACKUP_VAULT_LIST_H
#define BACKUP_VAULT_LIST_H

#include "backup/vault/settings.h"

int vault_list(const char *folder, const struct vault_settings *settings, struct buf *why);

#endif
