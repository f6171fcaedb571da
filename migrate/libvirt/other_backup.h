/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A backup job of libvirt on a guest, as virsh backup-begin and virtnbdbackup start it. The cluster
 * begins none, so each is another tool's. A move, a save or a snapshot would wait 30 s for its lock
 * and fail, and virDomainAbortJob() would end it.
 */
#ifndef MIGRATE_LIBVIRT_OTHER_BACKUP_H
#define MIGRATE_LIBVIRT_OTHER_BACKUP_H

#include <stdbool.h>

#include <libvirt/libvirt.h>

#include "migrate/libvirt/result.h"

/* False also if libvirt does not say. */
bool other_backup_runs(virDomainPtr domain);

/*
 * Before a move or a save. False: there is such a job, and ret is REFUSED with the reason, or with
 * may_end BACKUP_ENDED.
 */
bool other_backup_spares(virConnectPtr conn, const char *uuid, bool may_end, struct outcome *ret);

#endif
