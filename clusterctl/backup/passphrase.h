/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The passphrase of cluster or VM backups: from the terminal, or from stdin with --secret-stdin. */
#ifndef CLUSTERCTL_BACKUP_PASSPHRASE_H
#define CLUSTERCTL_BACKUP_PASSPHRASE_H

#include "base/buf.h"
#include "clusterctl/client/session.h"

enum { PASSPHRASE_MIN = 12 }; /* characters of a new one */

/* Wipe *ret with secret_wipe(). A new one is typed twice. */
bool passphrase_get(const struct cli_call *call, struct buf *ret, struct ctl_error *ret_error);
bool passphrase_get_new(const struct cli_call *call, struct buf *ret, struct ctl_error *ret_error);

#endif
