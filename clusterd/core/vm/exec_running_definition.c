/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This node's report of a running guest: its running definition, and what that needs. */
#include <string.h>

#include "clusterd/core/executor_private.h"
#include "domain/hardware.h"
#include "migrate/cpu_features.h"
#include "wire/limits.h"

/* Between two tellings of one live definition. */
enum { LIVE_AGAIN_MS = 30000 };

/* Said in this epoch and not long ago; it may have been lost all the same, or come too late. */
static bool told_lately(struct vm_context *turn)
{
	const struct local_vm *duty = turn->duty;

	if (duty->live_reported != duty->live->digest ||
	    duty->live_epoch != turn->core->standing.epoch ||
	    turn->core->now_ms >= duty->live_ms + LIVE_AGAIN_MS)
		return false;
	update_wake(turn->update, duty->live_ms + LIVE_AGAIN_MS);
	return true;
}

bool exec_may_adopt(const struct local_vm *duty, const Wire__Essence *essence)
{
	/* While it boots, its balloon has not taken yet what it is to take. */
	if (essence->digest == duty->live->digest &&
	    essence->memory_now_mib != duty->live->memory_now_mib)
		return false;
	return duty->live_xml && strlen(duty->live_xml) <= WIRE_XML_MAX;
}

/* The definition that runs is not the one on record: say it for each change. */
static void tell_definition(struct vm_context *turn)
{
	const Wire__Vm *vm = turn->vm;
	struct local_vm *duty = turn->duty;
	/* Without a digest it is only what the guest may have (apply_hotplug.c). */
	bool assumed = vm->live && !vm->live->digest;
	const Wire__Essence *known = vm->live && !assumed ? vm->live : vm->essence;
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmLive live = WIRE__VM_LIVE__INIT;
	char difference[WIRE_TEXT_MAX + 1], chain[DOMAIN_CHAIN_DIGEST_SIZE];

	if (!duty->live || !known)
		return;
	vm_chain_next(vm, duty->live, chain);
	if ((!assumed && duty->live->digest == known->digest &&
	     strcmp(chain, vm->chain_last) == 0) ||
	    told_lately(turn))
		return;
	duty->live_ms = turn->core->now_ms;
	duty->live_reported = duty->live->digest;
	duty->live_epoch = turn->core->standing.epoch;
	domain_essence_diff(known, duty->live, difference, sizeof(difference));
	live.vm = vm->id;
	live.generation = vm->generation;
	live.live = duty->live;
	live.difference = difference;
	live.adopt = exec_may_adopt(duty, vm->essence);
	live.xml = live.adopt ? duty->live_xml : (char *)protobuf_c_empty_string;
	command.body_case = WIRE__COMMAND__BODY_VM_LIVE;
	command.vm_live = &live;
	core_propose(turn->core, &command, turn->update);
}

/*
 * By its live definition; where that does not name a processor, or its vendor, it has its node's.
 * False: nothing was read yet, or there is nothing to report.
 */
static bool needs_now(const struct vm_context *turn, Wire__Needs *ret)
{
	const Wire__NodeFacts *facts = turn->core->executor->facts;
	const struct local_vm *duty = turn->duty;

	if (!duty->live)
		return false;
	if (duty->needs)
		*ret = *duty->needs;
	else
		wire__needs__init(ret);
	if (facts && facts->kvm && !ret->cpu_vendor[0])
		ret->cpu_vendor = facts->cpu_vendor;
	if (facts && !duty->needs)
		ret->cpu_features = facts->cpu_features;
	return ret->cpu_features[0];
}

/*
 * Once for each start: what moves on with it stays what it was. But an older version may have
 * reported CPU_TIE where the guest's clock has a fixed rate, with which it may go.
 */
static bool is_told(const struct vm_context *turn, const Wire__Needs *now)
{
	const Wire__Needs *told = turn->vm->needs;

	return told && !(turn->duty->needs && cpu_set_has(told->cpu_features, CPU_TIE) &&
			 !cpu_set_has(now->cpu_features, CPU_TIE));
}

static void tell_needs(struct vm_context *turn)
{
	struct local_vm *duty = turn->duty;
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmNeeds needs = WIRE__VM_NEEDS__INIT;
	Wire__Needs now;

	if (!needs_now(turn, &now) || is_told(turn, &now))
		return;
	if (duty->needs_epoch == turn->core->standing.epoch &&
	    turn->core->now_ms < duty->needs_ms + LIVE_AGAIN_MS) {
		update_wake(turn->update, duty->needs_ms + LIVE_AGAIN_MS);
		return;
	}
	duty->needs_ms = turn->core->now_ms;
	duty->needs_epoch = turn->core->standing.epoch;
	needs.vm = turn->vm->id;
	needs.generation = turn->vm->generation;
	needs.needs = &now;
	command.body_case = WIRE__COMMAND__BODY_VM_NEEDS;
	command.vm_needs = &needs;
	core_propose(turn->core, &command, turn->update);
}

void exec_tell_live(struct vm_context *turn)
{
	tell_definition(turn);
	tell_needs(turn);
}
