/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/yield.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/placement/judge.h"
#include "clusterd/core/placement/usage.h"
#include "clusterd/core/volume/stale_image.h"

static const Wire__Vm *vm_at(const struct state *state, size_t at)
{
	return state_at(state, WIRE__TABLE__TABLE_VM, at);
}

/* The stop of a Windows can be taken back, and it would then run on unsettled images. */
static bool is_willing(const struct state *state, const Wire__Vm *vm)
{
	return vm->yields && !vm->unmanaged && !vm->parked &&
	       !(vm->yielded && vm->yielded->is_stuck && vm->n_maybe) &&
	       !(vm->is_windows && vm_work_of(state, vm) & WORK_IMAGE_JOB);
}

static bool has_needs(const Wire__Vm *vm)
{
	return vm->wanted != WIRE__VM__WANTED__STOPPED && vm->phase != WIRE__VM__PHASE__FAILED;
}

/* A VM that yields itself still waits for its after=, so it must not push that VM out. */
static bool spare_awaited(const struct state *state, bool *yields)
{
	bool has_changed = false;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = vm_at(state, i);

		for (size_t a = 0; a < vm->n_after && has_needs(vm); a++) {
			const Wire__Vm *first = state_vm(state, vm->after[a]);
			size_t at = state_lower(state, WIRE__TABLE__TABLE_VM, vm->after[a]);

			if (!first || !yields[at] ||
			    (yields[i] && node_usage_priority(vm) <= node_usage_priority(first)))
				continue;
			yields[at] = false;
			has_changed = true;
		}
	}
	return has_changed;
}

static bool spare_partners(const struct state *state, const struct affinity_rules *rules,
			   bool *yields)
{
	bool has_changed = false;

	for (size_t r = 0; r < rules->rules_n; r++) {
		const struct plan_rule *rule = &rules->rules[r];
		bool is_needed = false;

		for (size_t i = 0; rule->must && !rule->apart && i < rule->vms_n; i++)
			is_needed |= !yields[rule->vms[i]] && has_needs(vm_at(state, rule->vms[i]));
		for (size_t i = 0; is_needed && i < rule->vms_n; i++) {
			has_changed |= yields[rule->vms[i]];
			yields[rule->vms[i]] = false;
		}
	}
	return has_changed;
}

bool *yield_find(const struct state *state, const struct affinity_rules *rules)
{
	size_t n = state_count(state, WIRE__TABLE__TABLE_VM);
	_cleanup_(affinity_forget) struct affinity_rules own = { 0 };
	bool *yields = NULL, has_partners = false;

	for (size_t i = 0; i < n; i++) {
		const Wire__Vm *vm = vm_at(state, i);

		if (!vm->yields)
			continue;
		yields = yields ?: mem_new_array(bool, n);
		yields[i] = is_willing(state, vm);
		has_partners |= *vm->together != '\0';
	}
	if (!rules && has_partners)
		affinity_learn(state, false, &own);
	while (yields &&
	       (spare_awaited(state, yields) || spare_partners(state, rules ?: &own, yields)))
		continue;
	return yields;
}

bool yield_can_stop(const struct state *state, const Wire__Vm *vm)
{
	return (vm->phase == WIRE__VM__PHASE__RUN || vm->phase == WIRE__VM__PHASE__STOPPING) &&
	       !vm_work_against(state, vm, VM_ASK_HALT, WORK_STOPPING | WORK_IMAGE_JOB);
}

bool yield_can_save(const struct state *state, const Wire__Vm *vm)
{
	char why[400];
	_cleanup_(freep) char *image = stale_image_place(state, vm, why, sizeof(why));

	return image && !judge_definition(vm, JUDGE_BY_SAVING);
}

bool yield_is_stopping(const Wire__Vm *vm)
{
	return vm->yielded && !vm->yielded->is_stuck && vm->phase == WIRE__VM__PHASE__STOPPING;
}

bool yield_is_meek(const Wire__Vm *vm)
{
	return vm->yielded || vm->parked || vm->phase == WIRE__VM__PHASE__SAVED;
}
