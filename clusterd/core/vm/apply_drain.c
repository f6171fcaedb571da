/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Draining and resuming nodes. leader_drain.c decides which VM goes where. */
#include <stdio.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/balance/comeback.h"
#include "clusterd/core/maintain/maintenance.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/vm/drain.h"
#include "clusterd/core/vm/yield.h"
#include "messages/maintain.h"
#include "messages/vm.h"

static void close_node(struct apply *apply, Wire__Node *node)
{
	state_put(apply->state, WIRE__TABLE__TABLE_NODE, node->id, &node->base, apply->update);
	record_free(node);
}

static const Wire__Node *find_node(struct apply *apply, const char *name)
{
	const Wire__Node *node = state_node_named(apply->state, name);

	if (!node)
		apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_VM_NO_SUCH_NODE, name);
	return node;
}

static uint32_t count_evacuees(const struct state *state, const Wire__Node *node)
{
	uint32_t n = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++)
		n += drain_waits_for(node, state_at(state, WIRE__TABLE__TABLE_VM, i));
	return n;
}

static void forget_call_back(struct apply *apply, uint32_t node)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *record = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);
		Wire__Vm *vm;

		if (!record->called_back || record->away_from != node)
			continue;
		vm = apply_vm_open(apply, record->id);
		vm->called_back = false;
		apply_vm_close(apply, vm);
	}
}

void apply_node_drain(struct apply *apply)
{
	const Wire__NodeDrain *asked = apply->command->node_drain;
	const Wire__Node *record = find_node(apply, asked->name);
	Wire__Drain drain = WIRE__DRAIN__INIT;
	Wire__Node *node;

	if (!record)
		return;
	if (record->witness || record->state != WIRE__NODE__STATE__UP) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE,
			     record->witness ? MSG_VM_DRAIN_WITNESS : MSG_VM_DRAIN_NOT_UP,
			     record->name);
		return;
	}
	node = record_copy(&record->base);
	apply->id = node->id;
	if (!node->drain) {
		drain.shutdown = asked->shutdown;
		drain.op = apply_op_begin(apply, WIRE__OPERATION__KIND__DRAIN, NULL,
					  (uint32_t)node->id, 0, apply->command->who);
		record_message((ProtobufCMessage **)&node->drain, &drain.base);
		node->drain->vms = count_evacuees(apply->state, node);
		apply_event_node(apply, WIRE__EVENT__SEVERITY__INFO, (uint32_t)node->id,
				 MSG_VM_DRAIN_BEGUN, apply->command->who);
	}
	apply->op = node->drain->op;
	/* A node that was drained before the shutdown stays drained. */
	if (asked->shutdown && !record->drained)
		node->until_boot = true;
	else if (!asked->shutdown)
		node->until_boot = false;
	node->drain->shutdown |= asked->shutdown;
	if (asked->for_s) {
		node->drain->until_ms = apply->command->time_ms + asked->for_s * UINT64_C(1000);
		node->drain->hurry_ms = node->drain->until_ms - asked->for_s * UINT64_C(1000) / 3;
	}
	node->drained = true;
	close_node(apply, node);
	forget_call_back(apply, (uint32_t)apply->id);
}

void apply_drain_over(struct apply *apply, Wire__Node *node, Wire__Operation__Outcome outcome,
		      const char *text)
{
	if (!node->drain)
		return;
	apply_op_end(apply, node->drain->op, outcome, "%s", text);
	record_message((ProtobufCMessage **)&node->drain, NULL);
}

/* A merge that has yielded begins again when its VM is committed. */
void apply_merges_resume(struct apply *apply, uint32_t node)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);

		if ((!node || vm->owner == node) && vm_work_of(apply->state, vm) & WORK_MERGE &&
		    apply_has(apply, FEATURE_MERGE_GOES_ON))
			apply_vm_close(apply, apply_vm_open(apply, vm->id));
	}
}

void apply_drain_end(struct apply *apply)
{
	const Wire__DrainEnd *end = apply->command->drain_end;
	const Wire__Node *record = state_node(apply->state, end->node);
	Wire__Node *node;

	if (!end->node) {
		apply_stop_end(apply, end);
		return;
	}
	/* The drain may have been cancelled, or the node given a VM meanwhile. */
	if (!record || !record->drain || record->drain->op != end->op ||
	    (end->empty && count_evacuees(apply->state, record)))
		return;
	node = record_copy(&record->base);
	apply_drain_over(apply, node,
			 end->empty ? WIRE__OPERATION__OUTCOME__DONE
				    : WIRE__OPERATION__OUTCOME__FAILED,
			 end->text);
	apply_event_node(apply,
			 end->empty ? WIRE__EVENT__SEVERITY__INFO : WIRE__EVENT__SEVERITY__WARNING,
			 end->node, "%s", end->text);
	close_node(apply, node);
	apply_merges_resume(apply, end->node);
}

/* A VM that comes back, or never left, is not away. */
static bool forgets_failback(const struct apply *apply, const Wire__Vm *vm, uint32_t node,
			     bool failback)
{
	return vm->away_from == node &&
	       (failback || !apply_has(apply, FEATURE_WAY_BACK) ||
		(vm->owner == node && vm->phase == WIRE__VM__PHASE__RUN));
}

/* Its migration has begun, or waits for a second try by another method. */
static bool is_on_its_way(const Wire__Vm *vm)
{
	return vm_phase_moving((enum vm_phase)vm->phase) || (vm->queued && !vm->queued->drain);
}

/* A running VM is away until it has arrived, so that another failback can finish this one. */
static bool begin_return(struct apply *apply, Wire__Vm *vm, uint32_t node)
{
	const char *home = node_name(apply->state, node);

	if (!apply_has(apply, FEATURE_ORIGIN_KEPT) || vm->phase != WIRE__VM__PHASE__RUN) {
		vm->away_from = 0;
		return apply_vm_send(apply, vm, node);
	}
	if (apply_vm_send(apply, vm, node))
		return true;
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_VM_NOT_SENT_BACK, home,
		       vm->name, home);
	return false;
}

unsigned apply_drain_undo(struct apply *apply, uint32_t node, bool failback)
{
	unsigned n = 0;

	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *record = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);
		bool forgets = forgets_failback(apply, record, node, failback), leaves;
		Wire__Vm *vm;

		/*
		 * A queued migration of the drain: from this node, or from the one that the VM was
		 * sent to.
		 */
		leaves = record->queued && record->queued->drain &&
			 (record->owner == node || (forgets && failback));
		if (!forgets && !leaves)
			continue;
		vm = apply_vm_open(apply, record->id);
		if (leaves)
			apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__CANCELLED,
					MSG_VM_NODE_RESUMED);
		if (forgets && failback && apply_has(apply, FEATURE_CALLED_BACK) &&
		    is_on_its_way(vm)) {
			vm->called_back = true;
			n++;
		} else if (forgets && failback && vm->owner != node) {
			n += begin_return(apply, vm, node);
		} else if (forgets) {
			vm->away_from = 0;
		}
		apply_vm_close(apply, vm);
	}
	apply_merges_resume(apply, node);
	return n;
}

/* The command at hand is about something else: it keeps its verdict, and is not the reason. */
static bool send_back(struct apply *apply, Wire__Vm *vm, const Wire__Node *home)
{
	_cleanup_(freep) char *text = mem_strdup(apply->text);
	_cleanup_(freep) char *reason = mem_printf(MSG_VM_BY_FAILBACK, home->name);
	uint64_t own_op = apply->op;
	bool is_sent = apply_vm_send(apply, vm, (uint32_t)home->id);
	Wire__Operation *op;

	apply->op = own_op;
	snprintf(apply->text, sizeof(apply->text), "%s", text);
	if (!is_sent) {
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_VM_NOT_SENT_BACK,
			       home->name, vm->name, home->name);
		return false;
	}
	op = state_open(apply->state, WIRE__TABLE__TABLE_OPERATION, vm->op);
	record_text(&op->reason, reason);
	apply_put(apply, op);
	record_free(op);
	return true;
}

/* On a node that is still drained, the VM has yet to leave. */
static bool is_home(const struct apply *apply, const Wire__Vm *vm)
{
	const Wire__Node *home = state_node(apply->state, vm->away_from);

	return home && !home->drained && vm->owner == home->id &&
	       vm->phase == WIRE__VM__PHASE__RUN && !vm->queued;
}

/* A VM that cannot go now stays away on record, for another failback. */
void apply_failback_settle(struct apply *apply, Wire__Vm *vm)
{
	const Wire__Node *home = vm->called_back ? state_node(apply->state, vm->away_from) : NULL;
	bool runs = vm->phase == WIRE__VM__PHASE__RUN;

	if (!home || home->drained) {
		vm->called_back = false;
		if (apply_has(apply, FEATURE_ORIGIN_KEPT) && is_home(apply, vm))
			vm->away_from = 0;
		return;
	}
	/* The first try has failed, and a second one would only take it away from home. */
	if (runs && vm->owner == home->id && vm->queued)
		apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__CANCELLED,
				MSG_VM_NODE_RESUMED);
	if (is_on_its_way(vm) || (runs && apply_op_running(apply, vm->op)))
		return;
	vm->called_back = false;
	if (runs && (vm->owner == home->id ||
		     (send_back(apply, vm, home) && !apply_has(apply, FEATURE_ORIGIN_KEPT))))
		vm->away_from = 0;
}

void apply_node_resume(struct apply *apply)
{
	const Wire__NodeResume *resume = apply->command->node_resume;
	const Wire__Node *record = find_node(apply, resume->name);
	Wire__Node *node;
	unsigned n;

	if (!record || !apply_may_return(apply, record))
		return;
	if (maintenance_needs_empty(maintenance_of(apply->state), (uint32_t)record->id)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_MAINTAIN_NODE_BUSY,
			     record->name);
		return;
	}
	if (resume->failback && record->state != WIRE__NODE__STATE__UP) {
		apply_refuse(apply, WIRE__VERDICT__CODE__NOT_READY, MSG_VM_FAILBACK_NOT_UP,
			     record->name);
		return;
	}
	node = record_copy(&record->base);
	node->drained = node->until_boot = false;
	apply_quarantine_over(apply, node);
	node->self_fences = 0;
	apply_comeback_resume(apply, node);
	record_text(&node->leaving, "");
	apply_drain_over(apply, node, WIRE__OPERATION__OUTCOME__CANCELLED, MSG_VM_DRAIN_RESUMED);
	apply_event_node(apply, WIRE__EVENT__SEVERITY__INFO, (uint32_t)node->id, MSG_VM_RESUMED,
			 apply->command->who);
	apply->id = node->id;
	close_node(apply, node);
	n = apply_drain_undo(apply, (uint32_t)apply->id, resume->failback);
	if (resume->failback)
		snprintf(apply->text, sizeof(apply->text), MSG_VM_RESUMED_FAILBACK, resume->name,
			 n);
	if (resume->failback)
		apply_yield_advise_failback(apply, state_node(apply->state, apply->id));
}
