/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands setup and show. */
#ifndef BACKUP_VAULT_SETUP_H
#define BACKUP_VAULT_SETUP_H

#include "backup/vault/settings.h"

enum { VAULT_EXIT_USAGE = 2 };

/* Changes what the options name, and makes key and store. -EINVAL: an option is wrong. */
int vault_setup(const char *folder, int argc, char **argv, struct buf *why);
/* Prints the settings, and the line that adds this vault to a cluster. */
int vault_show(const char *folder, const struct vault_settings *settings, struct buf *why);

#endif
