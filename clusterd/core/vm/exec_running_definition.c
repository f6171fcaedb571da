/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This node's report of a running guest: its running definition, and what that needs. */
#include <string.h>

#include "base/mem.h"
#include "clusterd/core/executor_private.h"
#include "clusterd/core/state/feature.h"
#include "domain/adoption.h"
#include "domain/device/boot_order.h"
#include "domain/device/ports.h"
#include "domain/hardware.h"
#include "domain/tuning.h"
#include "migrate/cpu_features.h"
#include "wire/limits.h"
#include "wire/message.h"

/* Between two tellings of one live definition. */
enum { LIVE_AGAIN_MS = 30000 };

/* Said in this epoch and not long ago; it may have been lost all the same, or come too late. */
static bool told_lately(struct vm_context *context)
{
	const struct local_vm *local = context->local;

	if (local->live_reported != local->live->digest ||
	    local->live_epoch != context->core->standing.epoch ||
	    context->core->now_ms >= local->live_ms + LIVE_AGAIN_MS)
		   return false;
	update_wake(context->update, local->live_ms + LIVE_AGAIN_MS);
	return true;
}

bool exec_may_adopt(const struct local_vm *local, const Wire__Essence *essence)
{
	/* While it boots, its balloon has not taken yet what it is to take. */
	if (essence->digest == local->live->digest &&
	    essence->memory_now_mib != local->live->memory_now_mib)
		return false;
	return local->live_xml && strlen(local->live_xml) <= WIRE_XML_MAX;
}

void exec_adopt(const struct vm_context *context, const char *stored, const Wire__Essence *essence,
		struct exec_adopted *ret)
{
	const struct local_vm *local = context->local;
	const struct adoption adoption = { local->agreed_xml, local->live_xml, stored, essence };
	_cleanup_(freep) char *joined = NULL, *kept = NULL;

	ret->essence = wire_dup(&local->live->base);
	if (local->agreed_xml && local->agreed_generation == context->vm->generation)
		joined = domain_adopt(&adoption, ret->essence);
	/* Apply compares this with the stored tuning to see whether the edit is still pending. */
	if (context->vm->pending_restart)
		tuning_copy(ret->essence, local->live);
	kept = domain_boot_order_kept(joined ?: local->live_xml, stored);
	ret->xml = mem_strdup(kept && strlen(kept) <= WIRE_XML_MAX ? kept
								   : joined ?: local->live_xml);
}

void exec_adopted_free(struct exec_adopted *adopted)
{
	free(adopted->xml);
	wire_free(adopted->essence);
}

static void note_agreement(struct local_vm *local, uint64_t generation)
{
	local->agreed_generation = generation;
	if (!local->live_xml || strcmp(local->agreed_xml ?: "", local->live_xml) == 0)
		return;
	free(local->agreed_xml);
	local->agreed_xml = mem_strdup(local->live_xml);
}

/* Up to 0.2.0, an adoption made local files of the firmware's variables and the TPM on a volume. */
static bool has_unsorted_state(const struct vm_context *context)
{
	const Wire__Vm *vm = context->vm;

	return !vm->live && !vm->pending_restart &&
	       context->local->sorted_generation != vm->generation &&
	       vm->essence->n_local_state > context->local->live->n_local_state;
}

/* The definition that runs is not the one on record: say it for each change. */
static void tell_definition(struct vm_context *context)
{
	const Wire__Vm *vm = context->vm;
	struct local_vm *local = context->local;
	/* Without a digest it is only what the guest may have (apply_hotplug.c). */
	bool assumed = vm->live && !vm->live->digest;
	const Wire__Essence *known = vm->live && !assumed ? vm->live : vm->essence;
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmLive live = WIRE__VM_LIVE__INIT;
	char difference[WIRE_TEXT_MAX + 1], chain[DOMAIN_CHAIN_DIGEST_SIZE];
	_cleanup_(exec_adopted_free) struct exec_adopted adopted = { 0 };

	if (!local->live || !known)
		return;
	vm_chain_next(vm, local->live, chain);
	if (!assumed && local->live->digest == known->digest &&
	    strcmp(chain, vm->chain_last) == 0) {
		/* Another tool may return to what was told last, and that is news again then. */
		if (local->live_reported != known->digest)
			local->live_reported = 0;
		note_agreement(local, vm->generation);
		if (!has_unsorted_state(context))
			return;
	}
	/* A guest that has booted elsewhere has nothing new, and may lack a later edit's notes. */
	if (!assumed && local->live->digest == known->digest && vm->booted_ms &&
	    vm->booted_ms < vm->since_ms)
		note_agreement(local, vm->generation);
	if (told_lately(context))
		return;
	local->sorted_generation = vm->generation;
	local->live_ms = context->core->now_ms;
	local->live_reported = local->live->digest;
	local->live_epoch = context->core->standing.epoch;
	domain_essence_diff(known, local->live, difference, sizeof(difference));
	live.vm = vm->id;
	live.generation = vm->generation;
	live.live = local->live;
	live.difference = difference;
	live.adopt = exec_may_adopt(local, vm->essence);
	if (live.adopt) {
		exec_adopt(context, vm->xml, vm->essence, &adopted);
		live.xml = adopted.xml;
		live.live = adopted.essence;
	}
	command.body_case = WIRE__COMMAND__BODY_VM_LIVE;
	command.vm_live = &live;
	core_propose(context->core, &command, context->update);
}

/*
 * By its live definition; where that does not name a processor, or its vendor, it has its node's.
 * False: nothing was read yet, or there is nothing to report.
 */
static bool needs_now(const struct vm_context *context, Wire__Needs *ret)
{
	const Wire__NodeFacts *facts = context->core->executor->facts;
	const struct local_vm *local = context->local;

	if (!local->live)
		return false;
	if (local->needs)
		*ret = *local->needs;
	else
		wire__needs__init(ret);
	if (facts && facts->kvm && !ret->cpu_vendor[0])
		ret->cpu_vendor = facts->cpu_vendor;
	if (facts && !local->needs)
		ret->cpu_features = facts->cpu_features;
	return ret->cpu_features[0];
}

/*
 * Once for each start: what moves on with it stays what it was. But an older version may have
 * reported CPU_TIE where the guest's clock has a fixed rate, with which it may go.
 */
static bool is_told(const struct vm_context *context, const Wire__Needs *now)
{
	const Wire__Needs *told = context->vm->needs;

	return told && !(context->local->needs && cpu_set_has(told->cpu_features, CPU_TIE) &&
			 !cpu_set_has(now->cpu_features, CPU_TIE));
}

static bool ports_equal(const Wire__GuestPorts *a, const Wire__GuestPorts *b)
{
	return a && b ? a->free == b->free && a->has_scsi == b->has_scsi &&
				a->has_bridge == b->has_bridge
		      : a == b;
}

void exec_learn_ports(struct local_vm *local)
{
	Wire__GuestPorts *ports = local->live_xml ? domain_ports_read(local->live_xml) : NULL;

	/* The next hot-plug is planned with this count, so its report must not wait. */
	if (!ports_equal(local->ports, ports))
		local->needs_epoch = 0;
	wire_free(local->ports);
	local->ports = ports;
}

static void tell_needs(struct vm_context *context)
{
	struct local_vm *local = context->local;
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmNeeds needs = WIRE__VM_NEEDS__INIT;
	bool counts_ports = feature_level(context->core->state) >= FEATURE_GUEST_PORTS;
	Wire__Needs now;

	if (!needs_now(context, &now))
		return;
	if (is_told(context, &now)) {
		if (!counts_ports || ports_equal(context->vm->needs->ports, local->ports))
			return;
		now = *context->vm->needs;
	}
	now.ports = counts_ports ? local->ports : NULL;
	if (local->needs_epoch == context->core->standing.epoch &&
	    context->core->now_ms < local->needs_ms + LIVE_AGAIN_MS) {
		update_wake(context->update, local->needs_ms + LIVE_AGAIN_MS);
		return;
	}
	local->needs_ms = context->core->now_ms;
	local->needs_epoch = context->core->standing.epoch;
	needs.vm = context->vm->id;
	needs.generation = context->vm->generation;
	needs.needs = &now;
	command.body_case = WIRE__COMMAND__BODY_VM_NEEDS;
	command.vm_needs = &needs;
	core_propose(context->core, &command, context->update);
}

void exec_tell_ports(struct vm_context *context)
{
	if (context->local->ports)
		tell_needs(context);
}

void exec_tell_live(struct vm_context *context)
{
	tell_definition(context);
	tell_needs(context);
	exec_tell_emptied(context);
}
