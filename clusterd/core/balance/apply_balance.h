/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_BALANCE_APPLY_BALANCE_H
#define CLUSTERD_CORE_BALANCE_APPLY_BALANCE_H

/* Keeps the records that the arbiter reads (arbiter.h). */

#include "clusterd/core/state/apply_context.h"

apply_fn apply_balance_pause, apply_balance_step;

/* After each command: notes when unrest begins and ends. */
void apply_unrest_follow(struct apply *apply);
/* A VM of an incident is running again: the quiet time starts over. */
void apply_unrest_prolong(struct apply *apply);

/* Refuses an optional migration against which something has come up since it was planned. */
bool apply_arbiter_allows(struct apply *apply, const Wire__Vm *vm, const Wire__VmMove *move);
/* The VM's new operation is this migration: records its cause, and what follows from that. */
void apply_arbiter_note(struct apply *apply, Wire__Vm *vm, const Wire__VmMove *move);
/* An administrator has chosen this node for the VM. */
void apply_arbiter_hold(const struct apply *apply, Wire__Vm *vm, uint32_t node);
/* Only for a trial: the optional migration that the command would cancel has never begun. */
void apply_arbiter_suppose(struct apply *apply);

#endif
