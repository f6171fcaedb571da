/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_SURVIVE_APPLY_TIMING_H
#define CLUSTERD_CORE_SURVIVE_APPLY_TIMING_H

/*
 * Apply measures the parts of an outage (outage.h) whenever they happen, by the wall clocks of the
 * commands' proposers. A time that is negative or over an hour is dropped: a clock has jumped.
 */

#include "clusterd/core/state/apply_context.h"

/* The VM has been placed for a start, its QEMU runs, and its guest is ready. */
void apply_timing_placed(struct apply *apply, Wire__Vm *vm);
void apply_timing_runs(struct apply *apply, Wire__Vm *vm);
void apply_timing_ready(struct apply *apply, Wire__Vm *vm);
/* The VM gets another ready=, for which its boots were not timed. */
void apply_timing_forget_boots(Wire__Vm *vm);
bool apply_timing_set_back(struct apply *apply, Wire__Vm *vm, const char *value);

/* The device has reported the node off. The marks show whether it had to cut the power. */
void apply_timing_power_off(struct apply *apply, uint64_t device, uint32_t node,
			    Wire__Mark *const *marks, size_t marks_n);
void apply_timing_cut_begins(struct apply *apply, Wire__Volume *volume);
void apply_timing_cut_ends(struct apply *apply, Wire__Volume *volume);

/* Copies the forecast that the command carries into its new incident. */
void apply_timing_keep_forecast(struct apply *apply, Wire__Incident *incident);

#endif
