/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERCTL_CLIENT_WAIT_BACKUP_H
#define CLUSTERCTL_CLIENT_WAIT_BACKUP_H

/*
 * A backup holds its VM for seconds, and a replica has one made every few minutes. A request that
 * meets one waits for it, since its user has not asked for that work.
 */

#include "clusterctl/client/session.h"

enum { BACKUP_WAIT_S = 120 };

/* True: the refusal came of such a backup, which has let go of the VM. end_ms: of clock_ms(). */
bool backup_wait_out(struct ctl *ctl, const struct ctl_error *refusal, uint64_t end_ms);

#endif
