/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_LOCATION_CHECK_H
#define CLUSTERD_CORE_VM_LOCATION_CHECK_H

/*
 * Checks that a VM that was not the cluster's, because it is new or was set managed=no, does not
 * run somewhere already. It is started only when each node that could have it has looked for it
 * since, and said by a committed report that it is not there. No time stands in for such a report,
 * however long it takes.
 *
 *   without libvirt
 *                  runs no guests: not asked. A witness that has one is asked like all others, for
 *                  it may have had VMs before, or have been another cluster's. Once their daemon
 *                  is gone all others are asked: they may be made ready for VMs meanwhile
 *   off            nothing runs there, if its device said so after all members had looked, and a
 *                  moment ago; what it said before says nothing, for the node may have been
 *                  switched on since, and libvirt may start guests at boot before clusterd is
 *                  there to forbid it
 *   replaced       nothing ran there when another machine took its place: not asked
 *   new, up, daemon down, left, lost
 *                  may have it: waited for
 *
 * A report holds as long as the daemon that made it is there to forbid a start behind the cluster's
 * back: it is dropped when the node is no longer up, and when its next daemon reports.
 *
 * The check ends with its purpose: the VM is found, by the node that has it, or started; or an
 * administrator vouches for it (vm accept). From then on Vm.maybe says which nodes may hold it, and
 * a restart waits for no such check.
 *
 * A person's word that a node is off may be wrong, and may be on its way while the node comes back.
 * VMs that it had then (Vm.vouched) are not started while it is seen, until its daemon speaks; if
 * that is one of the life that was called off, they are looked for.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "clusterd/core/state/state.h"

/* A new look begins with the log entry of that index, or it ends (0). */
void location_check_begin(Wire__Vm *vm, uint64_t index);

/* The leader's present view of the nodes, bit n-1 each; the log learns of it a moment later. */
struct membership_view {
	uint64_t ready;			/* their daemons are in the open epoch */
	uint64_t said;			/* and are the ones whose words are in the log */
	uint64_t ring;			/* they are in the totem ring */
	uint64_t too_old;		/* if they are off, that was proven too long ago */
};

/*
 * Nodes that had the VM and are off by an administrator's word alone, and yet were seen on since,
 * or are among `seen`: bit n-1. It may run there, and they have yet to report whether it does.
 */
uint64_t location_check_doubted(const struct state *state, uint64_t seen, const Wire__Vm *vm);
/* The same in words, for people. */
void location_check_say_doubted(const struct state *state, uint64_t doubted, char *ret_why,
				size_t size);
/* Nodes whose report is missing by the log, bit n-1; 0: it may be started. */
uint64_t location_check_missing(const struct state *state, const Wire__Vm *vm);
/* The same, and nodes whose report no longer holds by this view. */
uint64_t location_check_missing_now(const struct state *state, struct membership_view membership,
				    const Wire__Vm *vm);
/* May it run somewhere though it is to be started or was given up? */
bool location_check_sought(const Wire__Vm *vm);
/* Is it to be started or restored as soon as no node's report is missing? */
bool location_check_awaited(const Wire__Vm *vm);
/* Is this node to look for it? A node that may hold it says whether it does, all others do when
 * it is sought. */
bool location_check_due(const Wire__Vm *vm, uint32_t node);

/*
 * The nodes that a start of the VM waits for, or would wait for, and that can neither look nor be
 * proven off at present: bit n-1.
 */
uint64_t location_check_held_by(const struct state *state, const Wire__Vm *vm);

/* Which nodes are missing and why, and what to do, as one clean line for Vm.detail. */
void location_check_why(const struct state *state, struct membership_view membership,
			const Wire__Vm *vm, char *ret_why, size_t size);
/* Is that what a detail on record says? Nodes may have answered since, or others may be missing. */
bool location_check_is_why(const char *detail);
/*
 * Does the VM wait for a node that cannot look as it is, so that it will not be over in a moment?
 */
bool location_check_hangs(const struct state *state, struct membership_view membership,
			  const Wire__Vm *vm);

#endif
