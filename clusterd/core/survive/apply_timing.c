/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/survive/apply_timing.h"

#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/state/feature.h"
#include "messages/fence.h"
#include "messages/survive.h"
#include "wire/message.h"

enum { SAMPLES_MAX = 5, TOOK_MAX_MS = 3600000, BACK_MAX_MS = 86400000 };

/* At least 1; 0: the time is of no use. */
static uint32_t time_between(uint64_t from_ms, uint64_t to_ms)
{
	if (!from_ms || to_ms < from_ms || to_ms - from_ms > TOOK_MAX_MS)
		return 0;
	return to_ms > from_ms ? (uint32_t)(to_ms - from_ms) : 1;
}

static void add_sample(uint32_t **samples, size_t *n, uint32_t ms)
{
	if (!ms)
		return;
	if (*n >= SAMPLES_MAX)
		memmove(*samples, *samples + 1, --*n * sizeof(ms));
	*samples = mem_resize(*samples, *n + 1, sizeof(ms));
	(*samples)[(*n)++] = ms;
}

void apply_timing_placed(struct apply *apply, Wire__Vm *vm)
{
	if (!apply_has(apply, FEATURE_OUTAGES))
		return;
	if (!vm->start_times)
		vm->start_times = wire_new(&wire__start_times__descriptor);
	vm->start_times->since_ms = apply->command->time_ms;
}

/* A restore, a migration or a paused start in between would be counted as part of the boot. */
void apply_timing_runs(struct apply *apply, Wire__Vm *vm)
{
	Wire__StartTimes *times = vm->start_times;
	bool is_boot = vm->phase == WIRE__VM__PHASE__STARTING && !vm->parked &&
		       vm->wanted == WIRE__VM__WANTED__RUNNING;

	if (!times)
		return;
	if (is_boot)
		add_sample(&times->start_ms, &times->n_start_ms,
			   time_between(times->since_ms, apply->command->time_ms));
	times->since_ms = is_boot && vm->ready[0] ? apply->command->time_ms : 0;
}

void apply_timing_ready(struct apply *apply, Wire__Vm *vm)
{
	Wire__StartTimes *times = vm->start_times;

	if (!times)
		return;
	add_sample(&times->boot_ms, &times->n_boot_ms,
		   time_between(times->since_ms, apply->command->time_ms));
	apply_incident_ready(apply, vm->id, times->since_ms != 0);
	times->since_ms = 0;
}

void apply_timing_forget_boots(Wire__Vm *vm)
{
	if (vm->start_times)
		vm->start_times->n_boot_ms = vm->start_times->since_ms = 0;
}

bool apply_timing_set_back(struct apply *apply, Wire__Vm *vm, const char *value)
{
	uint64_t ms = 0;

	if (strcmp(value, "none") != 0 &&
	    (text_parse_duration(value, &ms) < 0 || ms > BACK_MAX_MS || ms % 1000)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_OUTAGE_BACK_INVALID, value);
		return false;
	}
	vm->back_s = (uint32_t)(ms / 1000);
	return true;
}

void apply_timing_power_off(struct apply *apply, uint64_t device, uint32_t node,
			    Wire__Mark *const *marks, size_t marks_n)
{
	const Wire__Fence *record = state_get(apply->state, WIRE__TABLE__TABLE_FENCE, device);
	uint32_t took_ms = 0;
	Wire__Fence *fence;

	for (size_t i = 0; i < marks_n && !took_ms; i++)
		if (message_is(marks[i]->what, MSG_FENCE_MARK_OFF_ASKED))
			took_ms = time_between(marks[i]->at_ms, marks[marks_n - 1]->at_ms);
	if (!record || !took_ms || !apply_has(apply, FEATURE_OUTAGES))
		return;
	fence = record_copy(&record->base);
	for (size_t i = 0; i < fence->n_targets; i++)
		if (fence->targets[i]->node == node)
			fence->targets[i]->off_took_ms = took_ms;
	state_put(apply->state, WIRE__TABLE__TABLE_FENCE, device, &fence->base, apply->update);
	record_free(fence);
}

void apply_timing_cut_begins(struct apply *apply, Wire__Volume *volume)
{
	if (apply_has(apply, FEATURE_OUTAGES))
		volume->cut_began_ms = apply->command->time_ms;
}

void apply_timing_cut_ends(struct apply *apply, Wire__Volume *volume)
{
	uint32_t took_ms = time_between(volume->cut_began_ms, apply->command->time_ms);

	if (took_ms)
		volume->cut_took_ms = took_ms;
}

static const Wire__Forecast *forecast_in(const Wire__Command *command)
{
	switch (command->body_case) {
	case WIRE__COMMAND__BODY_NODE_VERDICT:
		return command->node_verdict->forecast;
	case WIRE__COMMAND__BODY_WENT_ALONE:
		return command->went_alone->forecast;
	case WIRE__COMMAND__BODY_VOLUME_STEP:
		return command->volume_step->forecast;
	default:
		return NULL;
	}
}

void apply_timing_keep_forecast(struct apply *apply, Wire__Incident *incident)
{
	const Wire__Forecast *forecast = forecast_in(apply->command);

	if (!forecast)
		return;
	incident->notice_ms = forecast->notice_ms;
	for (size_t i = 0; i < incident->n_vms; i++)
		for (size_t k = 0; k < forecast->n_vms && !incident->vms[i]->forecast; k++)
			if (forecast->vms[k]->vm == incident->vms[i]->vm)
				incident->vms[i]->forecast = wire_dup(&forecast->vms[k]->base);
}
