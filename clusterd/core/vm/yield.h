/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_YIELD_H
#define CLUSTERD_CORE_VM_YIELD_H

/*
 * A VM with yield=yes gives way to VMs of a higher priority that have no room. The planner chooses
 * such VMs (placement/yield.h). For a start they are shut down, and for a drain migrated or saved.
 *
 * Vm.yielded is set from then until the VM is placed again. It returns as any VM that waits for
 * room, but behind all others, and not while the cause of its leaving could make it leave again.
 */

#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/vm/affinity.h"

/* The time that a guest gets to shut down. */
enum { YIELD_GRACE_S = 30 };

/*
 * Whether each VM may give way now, by its position in the table, for free(). NULL: none has
 * yield=yes. The rules may be NULL, and are then read here if they are needed.
 */
bool *yield_find(const struct state *state, const struct affinity_rules *rules);
/* Whether it could be shut down at this moment. */
bool yield_can_stop(const struct state *state, const Wire__Vm *vm);
/* Whether a drain could save the VM. */
bool yield_can_save(const struct state *state, const Wire__Vm *vm);
/* Whether it is being shut down to give way, and its room can be counted on. */
bool yield_is_stopping(const Wire__Vm *vm);
/* Whether its start or restore must do with the room that is free. */
bool yield_is_meek(const Wire__Vm *vm);

/* apply_yield.c: the leader's step with VmStep.yields. Returns NULL, or why it is refused. */
const char *apply_yield_step(struct apply *apply, Wire__Vm *vm, const Wire__VmStep *step);
/* Tells the user what yield=yes means for this VM, where that may be a surprise. */
void apply_yield_advise(struct apply *apply, const Wire__Vm *vm);
/* The same if such VMs have taken the room to which a failback sends another VM. */
void apply_yield_advise_failback(struct apply *apply, const Wire__Node *node);

#endif
