/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_FENCING_NETWORK_DISKS_H
#define CLUSTERD_CORE_FENCING_NETWORK_DISKS_H

/*
 * A killed QEMU can still write to a network disk (migrate/libvirt/network_disk.h), so a lease
 * proves the end of such a VM only if the node is reset. The clusterd-beat of version 0.1.0 does
 * not do that, and an upgrade leaves it running. Its node holds no lease while it has such a VM.
 * The type of a libvirt pool is not on record, so each disk from a pool counts here.
 */

#include "clusterd/core/state/state.h"

/* SelfFence.why of such a node. */
#define NETWORK_DISKS_OLD_WATCHDOG \
	"its clusterd-watchdog is too old to stop the writes of a VM with a network or pool " \
	"disk: run systemctl restart clusterd-watchdog there"

/* Whether a managed VM that writes to a network disk may run on the node. */
bool network_disks_are_on(const struct state *state, uint32_t node);

/* Whether the node is armed, and has a version whose lease proves too little for that VM. */
bool network_disks_outlive_lease(const Wire__Vm *vm, const Wire__Node *node);

#endif
