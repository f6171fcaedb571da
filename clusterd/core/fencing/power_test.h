/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_FENCING_POWER_TEST_H
#define CLUSTERD_CORE_FENCING_POWER_TEST_H

/*
 * A power test switches a node off and on again, or has its watchdog reset it, on request. A device
 * that answers may still switch nothing, or another machine, and a watchdog that is armed may reset
 * nothing: only a test shows that.
 *
 *	asked ---> off, by its device's word ---> OFF: it has left the ring, too ---> on ---> up
 *	asked ---> not fed by clusterd-watchdog ---> LOST, by its watchdog ---------------> up
 *
 * The node is up when it speaks with another kernel. A device has failed if it was told to act and
 * gave no proof, if it had the node shut down in order, or if the node still runs after a minute.
 * In any case the leader then switches the node on again, by its devices in turn, until it is up or
 * REHEARSAL_MS are over.
 *
 * A device that has switched another machine is not used again before it is added anew. The same is
 * assumed if the node stays and another one goes, whatever the device reports.
 *
 * A test begins only where nothing can be lost: on a node without VMs that takes none, and while
 * all others are up. So the node's silence is no incident, no guard counts it, and no VM comes
 * there before the test is over. Its device is believed as in earnest, and no sooner.
 * For a soak that has named it, the node need not be drained, and may run that soak's guests.
 *
 * If cables are swapped, another node goes off instead, and its device would switch off this one
 * next. So no power is cut while a node that was to go off has not gone, unless an administrator
 * approves it; and the tested device switches on at once whatever it has hit.
 */

#include <stdbool.h>
#include <stdint.h>

#include "clusterd/core/state/state.h"

/* Large machines test their memory when they boot. */
enum {
	REHEARSAL_MS = 30 * 60 * 1000,
	RESETS_MS = 10 * 60 * 1000,	/* a machine that was reset, or is on, is up before that */
};

/* Is this a rehearsal whose device has yet to answer? */
bool power_test_is_asked(const struct state *state, const Wire__Operation *op);

/* The node whose device was to switch it off, and that was not seen to go; NULL: there is none. */
const Wire__Node *power_test_in_doubt(const struct state *state);

/* As node_may_hold_managed(), but without the guests of a soak that has named the node. */
bool power_test_may_hit_vm(const struct state *state, uint32_t node);

#endif
