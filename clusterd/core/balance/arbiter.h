/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_BALANCE_ARBITER_H
#define CLUSTERD_CORE_BALANCE_ARBITER_H

/*
 * The arbiter decides between all that want to migrate VMs. Each migration has a cause, and the
 * causes have one order of precedence (VmMove.Cause). Restarts come before all of them.
 *
 *	necessary   uplink, drain, partner, administrator, failback
 *	optional    rule, memory, wait, load, headroom, preference, share
 *
 * Necessary migrations wait in one queue (clusterd/core/vm/migration_queue.h). An optional one
 * never waits: it begins only between idle nodes, and is cancelled when it is in the way.
 *
 * All answers come from the records, so apply asks again, and a new leader has nothing to learn.
 * Below FEATURE_ARBITER the records have no causes, pauses, holds or past unrest.
 */

#include "clusterd/core/state/state.h"

#define MOVE_CAUSE(cause) WIRE__VM_MOVE__CAUSE__##cause

enum { ARBITER_WHY_SIZE = 512, ARBITER_PAUSE_MAX_S = 30 * 86400 };

/* The cause of the VM's present operation; UNSTATED if that is no migration. */
Wire__VmMove__Cause arbiter_cause(const struct state *state, const Wire__Vm *vm);

static inline bool arbiter_is_optional(Wire__VmMove__Cause cause)
{
	return cause >= MOVE_CAUSE(RULE);
}

/* Whether the VM is in an optional migration. */
bool arbiter_has_vm(const struct state *state, const Wire__Vm *vm);

/* What keeps the cluster busy at this moment. */
Wire__Unrest__Kind arbiter_unrest(const struct state *state);
/* The rest of a pause that an administrator has ordered; 0: there is none. */
uint64_t arbiter_pause_left_ms(const struct state *state, uint64_t clock_ms);
/* Returns NULL, or a clause that says why no optional migration may begin or continue. */
const char *arbiter_brake(const struct state *state, uint64_t clock_ms,
			  char room[ARBITER_WHY_SIZE]);

/*
 * How many more migrations of that cause fit into this hour's budget. Necessary migrations are
 * never refused, and use up at most half of it. The last quarter is kept for causes up to LOAD.
 */
unsigned arbiter_budget(const struct state *state, uint64_t clock_ms, Wire__VmMove__Cause cause);

/* The nodes that migrate or restart VMs, or for which a migration waits. */
uint64_t arbiter_busy_nodes(const struct state *state);
/*
 * Returns NULL, or a clause that says why the VM's optional migration is to be cancelled.
 * is_needed: a request or a more urgent plan waits for it, which no record shows.
 */
const char *arbiter_gives_way(const struct state *state, uint64_t clock_ms, const Wire__Vm *vm,
			      bool is_needed, char room[ARBITER_WHY_SIZE]);
/*
 * The nodes to which the last optional migrations have all failed, or a migration could not
 * connect. ret_flapping: those that VMs have lately left for a lost uplink.
 */
uint64_t arbiter_failing_nodes(const struct state *state, uint64_t clock_ms,
			       uint64_t *ret_flapping);

/*
 * Returns NULL, or a clause that says why the VM takes part in no optional migration now. Without
 * room, only the difference to NULL counts.
 */
const char *arbiter_vm_stays(const struct state *state, uint64_t clock_ms, const Wire__Vm *vm,
			     char *room);
/* The VM of a command that is refused while that VM migrates; else NULL. */
const Wire__Vm *arbiter_claimed_vm(const struct state *state, const Wire__Command *command);
/* The nodes that the VM has left lately, and to which it does not return. */
uint64_t arbiter_nodes_left(const Wire__Vm *vm, uint64_t clock_ms);
/* For apply: an optional migration of the VM begins. */
void arbiter_note_move(Wire__Vm *vm, uint64_t clock_ms);

/* What remains of a period whose length is that setting. */
uint64_t arbiter_left_ms(const struct state *state, enum setting_id seconds, uint64_t since_ms,
			 uint64_t clock_ms);
/* Formats a time that remains, rounded up to whole seconds or minutes. */
const char *arbiter_format_left(char *room, uint64_t ms);

#endif
