/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The source's side of a migration by post-copy: the guest runs at the destination at once, and
 * its memory follows.
 *
 * libvirt refuses VIR_MIGRATE_PAUSED with it. So the migration must never end as a pre-copy, after
 * which libvirt could resume both copies. It crawls until the switch, which is ordered at once. And
 * this process drives it, not libvirtd: if nobody is left to order the switch, nobody starts the
 * destination either.
 */
#ifndef MIGRATE_LIBVIRT_POSTCOPY_H
#define MIGRATE_LIBVIRT_POSTCOPY_H

#include "migrate/libvirt/migrate.h"

/*
 * Begins it, or takes up what an earlier call has left; one call at a time. RAN_ON: the guest has
 * never left, and nothing is under way. HOPELESS: it has left, and the destination has lost it.
 * OK, ABSENT: it is gone from here. FAILED: ask again.
 */
void postcopy_run(virConnectPtr conn, const struct migration *move, struct outcome *ret);

#endif
