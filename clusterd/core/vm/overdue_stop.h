/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_OVERDUE_STOP_H
#define CLUSTERD_CORE_VM_OVERDUE_STOP_H

/*
 * The stop of a Windows that takes longer than its stop_timeout. Windows installs its updates while
 * it shuts down, and may not boot again if it loses power then. So the VM stays in STOPPING, marked
 * as overdue, until it is off, is forced off, is asked to run on, or is saved because its node is
 * to go down. The mark stays with its saved memory: once restored, it goes on shutting down, and
 * starts again if it is wanted to run.
 */

#include "clusterd/core/state/apply_context.h"

/* Whether the VM is to be saved now, at that time of the wall clock. */
bool overdue_stop_needs_save(const struct state *state, const Wire__Vm *vm, uint64_t wall_ms);

/* The owner's report; why: "", or why the guest cannot hear the request. False: it is stale. */
bool apply_overdue_stop_note(struct apply *apply, Wire__Vm *vm, const char *why);
/* Takes an overdue stop back: the VM is in RUN again. */
void apply_overdue_stop_withdraw(struct apply *apply, Wire__Vm *vm);

#endif
