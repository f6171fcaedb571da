/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MIGRATE_LIBVIRT_ARRIVAL_H
#define MIGRATE_LIBVIRT_ARRIVAL_H

/*
 * Ends an incoming pre-copy migration at its destination, unless libvirt has accepted the copy.
 *
 * The source's libvirtd kills its guest when it hears of that, however late. libvirt has no
 * conditional destroy, but it needs answers from QEMU until just before it accepts a copy
 * (qemuMigrationDstFinishFresh()). So QEMU is stopped by a signal while libvirt is asked.
 */

#include <libvirt/libvirt.h>

#include "migrate/libvirt/result.h"

/*
 * OK: no copy is left that libvirt could accept. GOES_ON: the domain is no unfinished arrival, and
 * its process is not stopped, even if an earlier caller has died here. TIMEOUT: ask again.
 */
void arrival_drop(virConnectPtr conn, const char *uuid, struct outcome *ret);

#endif
