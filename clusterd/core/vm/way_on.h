/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_WAY_ON_H
#define CLUSTERD_CORE_VM_WAY_ON_H

/*
 * The way on of a running guest: the cluster saves or stops it, to run it again later, only when
 * its node has found that it could (agents/vm/way_on.h).
 *
 *	step				who checks
 *	a quick migration		the agent, as part of the save
 *	drain=stop; cluster stop --save	the owner; the leader waits for its result
 *	on_hang=restart			the owner, before it reports the rung
 *
 * The result is a broadcast and in no record, so this holds at every feature level. A node that is
 * about to lose its power, and a cluster stop with a deadline, wait for no check.
 */

#include "clusterd/core/state/state.h"

struct core;
struct update;

/* The operation that would save or stop the VM, and needs a check first; 0: there is none. */
uint64_t way_on_operation(const struct state *state, const Wire__Vm *vm);
/* The result of a check has come from that node. */
void way_on_hear(struct core *core, uint32_t sender, const Wire__Progress *result);

enum way_on { WAY_ON_CLEAR, WAY_ON_AWAITED, WAY_ON_BLOCKED, WAY_ON_UNKNOWN };
/* For the leader. The last two come with a sentence. */
enum way_on leader_way_on(struct core *core, const Wire__Vm *vm, char *ret_why, size_t size,
			  struct update *update);

#endif
