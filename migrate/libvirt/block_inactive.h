/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells whether QEMU would end a paused guest, if its memory were taken away once more.
 *
 * A live migration lets the block devices be taken into use at the destination only when the guest
 * goes on (libvirt switches on QEMU's late-block-activate, always). A guest that stays paused there
 * has them inactive, and QEMU below 10 fails an assertion when a migration or a save makes them
 * inactive a second time: the memory is lost. Only QEMU's "cont" activates them. Restoring from a
 * file does at once. From QEMU 10 on such a guest is moved and saved as any other: the caller also
 * checks the guest's QEMU version.
 */
#ifndef MIGRATE_LIBVIRT_BLOCK_INACTIVE_H
#define MIGRATE_LIBVIRT_BLOCK_INACTIVE_H

#include <stdbool.h>

#include <libvirt/libvirt.h>

/*
 * Judged from libvirt's reason for the pause and from the process alone, so it holds after any
 * restart, and however the guest was resumed. True also when that cannot be told, and for a guest
 * that has run for some milliseconds only. Without KVM, QEMU's write lock is the proof; a guest
 * with network disks alone must have run for 200 ms. No such guest: false. It does not cover the
 * source of a failed move.
 */
bool inactive_is(virConnectPtr conn, const char *uuid);
/*
 * Whether a guest whose arrival was not watched has never run here. False when that cannot be told,
 * as for a guest without KVM that has network disks alone, on a very slow node.
 */
bool inactive_never_ran(virDomainPtr domain, const char *uuid);
/*
 * QEMU 7.2 can let a guest run on with inactive disks, if its migration is cancelled at the switch.
 * The next write, move or save then ends it. This activates them, if the guest runs, has a file
 * or device to write to, and holds no write lock.
 */
void inactive_mend(virConnectPtr conn, const char *uuid);

#endif
