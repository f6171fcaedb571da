/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/executor.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/executor_private.h"
#include "clusterd/core/vm/carry/carry.h"
#include "clusterd/core/vm/cpu_compat.h"
#include "clusterd/core/vm/host_resources.h"
#include "clusterd/core/volume/volume.h"
#include "messages/cluster.h"
#include "migrate/phase.h"
#include "wire/message.h"

struct executor *executor_new(void)
{
	return mem_new(struct executor);
}

void executor_free(struct executor *executor)
{
	if (!executor)
		return;
	idmap_free(&executor->vms, exec_free);
	idmap_free(&executor->fences, exec_fence_free);
	idmap_free(&executor->device_checks.devices, free);
	exec_inquiry_free(executor);
	idmap_free(&executor->leftovers, exec_stale_image_free);
	idmap_free(&executor->volumes, exec_volume_free);
	exec_watch_free(executor);
	exec_self_fence_free(executor);
	exec_ring_free(executor);
	exec_baseline_free(executor);
	exec_backup_free(executor);
	exec_peers_free(&executor->site);
	wire_free(executor->facts);
	free(executor);
}

bool executor_agent_ok(const struct core *core)
{
	const struct executor *executor = core->executor;

	return executor->agent_up && executor->facts && executor->facts->agent_ok;
}

/* ------------------------------------------------------------------ the agent's life */

/* The last requests of a dead agent may have been carried out or not: the inventory will tell. */
static void forget_agent(struct core *core)
{
	struct executor *executor = core->executor;
	struct local_vm *local;

	reconcile_queue_hear(&core->queue, TOPIC_HERE | TOPIC_VM);
	executor->inventory = executor->whole = false;
	executor->watch = 0;
	executor->watch_told = false;
	executor->watch_again_ms = 0;
	executor->starting = 0;
	exec_forget_stale_images(executor);
	idmap_each (&executor->vms, i, local) {
		local->known = false;
		local->watch = local->watch_look = local->looked = 0;
		local->pulse.kind = WIRE__GUEST_PULSE__KIND__UNKNOWN;
		local->pulse.fired = 0;
		local->upkeep.is_known = false;
		memset(local->slots, 0, sizeof(local->slots));
		memset(local->quiet_ms, 0, sizeof(local->quiet_ms));
	}
}

void executor_agent_up(struct core *core)
{
	forget_agent(core);
	core->executor->agent_up = true;
}

void executor_agent_down(struct core *core)
{
	struct executor *executor = core->executor;

	forget_agent(core);
	executor->agent_up = false;
	if (executor->facts && !executor->no_facts_ms) {
		executor->no_facts_ms = core->now_ms;
		executor->facts->agent_ok = false;
		wire_set(&executor->facts->agent_reason, MSG_NODE_VM_AGENT_RESTARTS);
	}
}

/* ------------------------------------------------------------------ news */

static const Wire__Vm *vm_of(const struct core *core, const Wire__DomainRef *ref)
{
	const Wire__Vm *vm = state_vm(core->state, ref->vm);

	if (vm && strcmp(vm->uuid, ref->uuid) == 0)
		return vm;
	return *ref->uuid ? state_vm_named(core->state, ref->uuid) : NULL;
}

static void replace_string(char **field, const char *value)
{
	free(*field);
	*field = mem_strdup(value);
}

static bool arrives_on_other_disk(const struct core *core, const Wire__Vm *vm,
				  const Wire__DomainNews *news)
{
	const Wire__Essence *runs = vm->live ?: vm->essence;
	Wire__NodeFacts opened = WIRE__NODE_FACTS__INIT;

	opened.disk_names = news->disk_names;
	opened.n_disk_names = news->n_disk_names;
	return runs && host_resource_other_disk(core->state, vm, runs, &opened);
}

static void learn_domain(struct core *core, const Wire__DomainNews *news)
{
	const Wire__Vm *vm = news->domain ? vm_of(core, news->domain) : NULL;
	struct local_vm *local;

	if (!vm)
		return;
	reconcile_queue_hear_vm(&core->queue, vm->id);
	local = executor_vm(core->executor, vm->id);
	if (!local->known || local->state != news->state)
		local->state_ms = core->now_ms;
	if (news->state != WIRE__DOMAIN_NEWS__STATE__UNKNOWN)
		local->was_running = news->state == WIRE__DOMAIN_NEWS__STATE__RUNNING;
	if (news->watch && news->watch == local->watch)
		local->looked = local->watch_look;
	local->known = true;
	local->state = news->state;
	local->cause = news->cause;
	local->job = news->job;
	replace_string(&local->reason, news->reason);
	replace_string(&local->text, news->text);
	exec_volume_explain(core, vm, local);
	exec_self_fence_explain(core, local);
	exec_learn_emptied(local, news);
	local->upkeep.has_crashed |= news->state == WIRE__DOMAIN_NEWS__STATE__RUNNING &&
				     news->cause == WIRE__VM_REPORT__CAUSE__CRASHED;
	/* A source that has handed over may have booted since, and name its disks otherwise. */
	if (news->n_disk_names && (vm->owner || local->opened != DISKS_SAME))
		local->opened = arrives_on_other_disk(core, vm, news) ? DISKS_OTHER : DISKS_SAME;
	if (news->state == WIRE__DOMAIN_NEWS__STATE__ABSENT) {
		local->opened = DISKS_UNTOLD;
		wire_free(steal_ptr(local->live));
		wire_free(steal_ptr(local->needs));
		wire_free(steal_ptr(local->ports));
		local->live_reported = local->needs_epoch = 0;
		free(local->upkeep.clock_failure);
		local->upkeep = (struct local_upkeep){ 0 };
	}
	if (news->live) {
		wire_free(local->live);
		local->live = wire_dup(&news->live->base);
		volume_sort_state(core->state, local->live);
		replace_string(&local->live_xml, news->live_xml);
		wire_free(local->needs);
		local->needs = news->needs ? wire_dup(&news->needs->base) : NULL;
		exec_learn_ports(local);
	}
}

static void learn_progress(struct core *core, const Wire__Progress *progress)
{
	const Wire__Vm *vm = progress->domain ? vm_of(core, progress->domain) : NULL;

	if (progress->to_peer)
		exec_peers_progress(core, progress);
	else if (vm)
		broadcast_keep_progress(core, vm->id, progress);
	else if (!progress->domain && !progress->operation)
		exec_backup_progress(core, progress);
}

static void take_facts(struct core *core, const Wire__NodeFacts *told)
{
	const Wire__Node *self = state_node(core->state, core->node);
	Wire__NodeFacts *before = core->executor->facts, *facts = wire_dup(&told->base);

	cpu_keep_facts(facts, before && before->cpu_vendor[0] ? before : self ? self->facts : NULL);
	core->executor->facts = facts;
	core->executor->no_facts_ms = 0;
	wire_free(before);
}

static void take_timing(struct core *core, const Wire__RingTiming *timing)
{
	wire__ring_timing__init(&core->executor->ring_timing);
	core->executor->ring_timing.notice_ms = timing->notice_ms;
	core->executor->ring_timing.links = timing->links;
	reconcile_queue_hear(&core->queue, TOPIC_HERE);
}

void executor_news(struct core *core, const Wire__AgentNews *news, struct update *update)
{
	struct executor *executor = core->executor;
	size_t lacks = executor->facts ? executor->facts->n_lacks : 0;

	switch (news->body_case) {
	case WIRE__AGENT_NEWS__BODY_FACTS:
		reconcile_queue_hear(&core->queue, TOPIC_HERE);
		/* libvirt answers now: a Watch that failed for want of it need not wait. */
		if (news->facts->agent_ok && !executor_agent_ok(core) && !executor->watch)
			executor->watch_again_ms = 0;
		take_facts(core, news->facts);
		if (core->memory_mib)
			executor->facts->memory_mib = core->memory_mib;
		/*
		 * The cluster waits for this report, or a VM is about to be put where it cannot
		 * start: it need not wait for the pause after the last.
		 */
		if ((news->whole && !executor->whole) || executor->facts->n_lacks > lacks)
			executor->report_ms = 0;
		executor->whole |= news->whole;
		break;
	case WIRE__AGENT_NEWS__BODY_DOMAIN:
		learn_domain(core, news->domain);
		break;
	case WIRE__AGENT_NEWS__BODY_INVENTORY:
		if (executor->watch && news->inventory->watch == executor->watch) {
			executor->watch_told = true;
			reconcile_queue_hear(&core->queue, TOPIC_HERE | TOPIC_VM);
		}
		break;
	case WIRE__AGENT_NEWS__BODY_PROGRESS:
		learn_progress(core, news->progress);
		break;
	case WIRE__AGENT_NEWS__BODY_PULSE:
		if (news->pulse->domain)
			exec_trouble_news(core, vm_of(core, news->pulse->domain), news->pulse);
		break;
	case WIRE__AGENT_NEWS__BODY_UPKEEP:
		if (news->upkeep->domain)
			exec_upkeep_news(core, vm_of(core, news->upkeep->domain), news->upkeep);
		break;
	case WIRE__AGENT_NEWS__BODY_VOLUME:
		if (news->volume->race)
			contest_news(core, news->volume);
		else
			exec_volume_news(core, news->volume);
		break;
	case WIRE__AGENT_NEWS__BODY_SILENT:
		if (news->silent->timing)
			take_timing(core, news->silent->timing);
		else
			exec_stand_by(core, news->silent->nodes, update);
		break;
	case WIRE__AGENT_NEWS__BODY_BEATS:
		exec_self_fence_news(core, news->beats);
		break;
	default:
		break;
	}
}

/* ------------------------------------------------------------------ replies */

/* There is room for another start, for any VM that waits. */
static void start_over(struct core *core)
{
	struct executor *executor = core->executor;

	if (executor->starting)
		executor->starting--;
	if (executor->crowded)
		reconcile_queue_hear_vms(&core->queue);
	executor->crowded = false;
}

static void ask_over(struct core *core, struct local_vm *local, unsigned slot,
		     const Wire__AgentReply *reply)
{
	struct exec_slot was = local->slots[slot];
	struct exec_done *done = &local->done[slot];

	reconcile_queue_hear_vm(&core->queue, local->vm);
	local->slots[slot] = (struct exec_slot){ 0 };
	if (was.kind == ASK_START)
		start_over(core);
	if (!reply) {
		/* Perhaps it could not even be sent: asking at once would go round for ever. */
		local->quiet_ms[slot] = core->now_ms + UNANSWERED_MS;
		return;
	}
	done->kind = was.kind;
	done->generation = was.generation;
	done->op = was.op;
	done->code = reply->code;
	done->at_ms = core->now_ms;
	done->has_news = reply->domain != NULL;
	done->frozen = reply->frozen;
	done->memory = reply->memory;
	replace_string(&done->text, reply->text);
	replace_string(&done->chain, reply->chain);
	if (was.kind == ASK_CARRY) {
		wire_free(local->carry.measured);
		local->carry.measured = reply->measured ? wire_dup(&reply->measured->base) : NULL;
	}
	if (reply->domain)
		learn_domain(core, reply->domain);
}

static bool vm_reply(struct core *core, uint64_t ask, const Wire__AgentReply *reply)
{
	struct local_vm *local;

	idmap_each (&core->executor->vms, i, local)
		for (unsigned slot = 0; slot < SLOTS; slot++)
			if (local->slots[slot].id == ask) {
				ask_over(core, local, slot, reply);
				return true;
			}
	return false;
}

static void fence_reply(struct core *core, uint64_t ask, const Wire__AgentReply *reply)
{
	struct fence_task *fence;

	reconcile_queue_hear(&core->queue, TOPIC_HERE);
	idmap_each (&core->executor->fences, i, fence)
		if (fence->ask == ask && !fence->over) {
			fence->over = true;
			fence->over_ms = core->now_ms;
			fence->over_epoch = core->standing.epoch;
			fence->reply = exec_fence_answer(reply);
		} else if (fence->renewal == ask) {
			exec_fence_renewed(core, fence, reply);
		}
}

void executor_reply(struct core *core, uint64_t ask, const Wire__AgentReply *reply)
{
	if (ask == core->executor->watch) {
		reconcile_queue_hear(&core->queue, TOPIC_HERE);
		core->executor->watch_over = true;
		if (!reply || reply->code != WIRE__AGENT_REPLY__CODE__OK)
			exec_forget_watch(core);
	} else if (!exec_ring_reply(core, ask, reply) && !exec_baseline_reply(core, ask, reply) &&
		   !vm_reply(core, ask, reply) && !exec_stale_image_reply(core, ask, reply) &&
		   !exec_backup_reply(core, ask, reply) && !exec_peers_reply(core, ask, reply) &&
		   !exec_device_check_reply(core, ask, reply) &&
		   !exec_inquiry_reply(core, ask, reply))
		fence_reply(core, ask, reply);
}

/* ------------------------------------------------------------------ run */

static void run_vm(struct core *core, const Wire__Vm *vm, struct update *update)
{
	struct local_vm *local = idmap_get(&core->executor->vms, vm->id);
	bool part = vm_holds(vm, core->node);
	struct vm_context context = { .core = core, .update = update, .vm = vm };

	if (!part && !local && !carry_waiting_for(vm, core->node))
		return;
	local = executor_vm(core->executor, vm->id);
	if (!local->known) {
		/* After the inventory, a VM that was not reported is absent. */
		local->known = true;
		local->state = WIRE__DOMAIN_NEWS__STATE__ABSENT;
		local->cause = WIRE__VM_REPORT__CAUSE__UNKNOWN;
		local->state_ms = core->now_ms;
		local->job = false;
		local->opened = DISKS_UNTOLD;
		replace_string(&local->text, "its process is gone");
		replace_string(&local->reason, "");
	}
	context.local = local;
	exec_carry(&context);
	exec_run(&context);
}

/* Forgets VMs that were removed, once nothing is under way for them. */
static void forget_removed_vms(struct core *core)
{
	struct idmap *vms = &core->executor->vms, *progress = &core->progress;
	size_t count = state_count(core->state, WIRE__TABLE__TABLE_VM);
	uint64_t id;

	for (size_t i = idmap_count(vms); idmap_count(vms) > count && i-- > 0;) {
		const struct local_vm *local = idmap_at(vms, i, &id);

		if (!state_vm(core->state, id) && !local->slots[SLOT_MAIN].id &&
		    !local->slots[SLOT_SIDE].id && !local->slots[SLOT_CHANGE].id)
			exec_free(idmap_remove(vms, id));
	}
	for (size_t i = idmap_count(progress); idmap_count(progress) > count && i-- > 0;) {
		idmap_at(progress, i, &id);
		if (!state_vm(core->state, id))
			wire_free(idmap_remove(progress, id));
	}
}

/* High before medium before low: the order in which starts are asked for. */
static void run_vms(struct core *core, struct update *update)
{
	static const Wire__Vm__Priority order[] = { WIRE__VM__PRIORITY__HIGH,
						    WIRE__VM__PRIORITY__MEDIUM,
						    WIRE__VM__PRIORITY__LOW };
	size_t n;
	bool all;
	uint64_t *ids;

	exec_hear_stops(core);
	if (!reconcile_queue_begin(core, RECONCILER_VMS, update))
		return;
	ids = reconcile_queue_take_vms(core, RECONCILER_VMS, &n, &all);
	for (size_t p = 0; p < ARRAY_SIZE(order); p++)
		for (size_t i = 0; i < n; i++) {
			const Wire__Vm *vm = state_vm(core->state, ids[i]);
			struct vm_turn turn;

			if (!vm || vm->priority != order[p])
				continue;
			turn = reconcile_queue_begin_vm(core, ids[i], update);
			run_vm(core, vm, update);
			reconcile_queue_end_vm(core, RECONCILER_VMS, &turn, update);
		}
	free(ids);
	reconcile_queue_end(core, RECONCILER_VMS, update);
}

/* Reports what has to be said of VMs also while libvirt does not answer. */
static void run_without_libvirt(struct core *core, struct update *update)
{
	struct local_vm *local;

	idmap_each (&core->executor->vms, i, local) {
		const Wire__Vm *vm = state_vm(core->state, local->vm);
		struct vm_context context = {
			.core = core, .update = update, .vm = vm, .local = local
		};

		if (vm)
			exec_run_without_libvirt(&context);
	}
}

/* Without libvirt nothing can be done about VMs. */
static void rest_vms(struct core *core)
{
	reconcile_queue_rest(core, RECONCILER_VMS);
	reconcile_queue_rest(core, RECONCILER_LEFTOVERS);
}

/* Nothing of what only a node does that is up. */
static void rest_without_part(struct core *core, struct update *update)
{
	exec_end_fences(core, update);
	exec_end_device_checks(core, update);
	exec_end_inquiry(core, update);
	exec_drop_ended_session(core, update);
	reconcile_queue_rest(core, RECONCILER_VOLUMES);
	reconcile_queue_rest(core, RECONCILER_BEATS);
	reconcile_queue_rest(core, RECONCILER_RING);
	reconcile_queue_rest(core, RECONCILER_MEASURE);
	reconcile_queue_rest(core, RECONCILER_BACKUP);
	reconcile_queue_rest(core, RECONCILER_PEERS);
	rest_vms(core);
}

/* A guest that is being moved or saved goes on; an order to cut a node's power does not. */
void executor_rest(struct core *core, struct update *update)
{
	reconcile_queue_rest(core, RECONCILER_SELF);
	reconcile_queue_rest(core, RECONCILER_WATCH);
	rest_without_part(core, update);
}

void executor_run(struct core *core, struct update *update)
{
	struct executor *executor = core->executor;

	if (!core->standing.open || !core->standing.ready) {
		executor_rest(core, update);
		return;
	}
	exec_report_self(core, update);
	forget_removed_vms(core);
	exec_run_watch(core, update);
	if (!core_self(core)) {
		exec_retire_self_fence(core, update);
		rest_without_part(core, update);
		exec_leave_ring(core, update);
		return;
	}
	exec_run_device_checks(core, update);
	exec_run_inquiry(core, update);
	exec_run_fences(core, update);
	exec_run_volumes(core, update);
	exec_run_self_fence(core, update);
	exec_run_ring(core, update);
	exec_run_baseline(core, update);
	exec_run_backup(core, update);
	exec_run_peers(core, update);
	if (!executor->agent_up || !executor->inventory || !executor->facts ||
	    exec_awaits_reset(core)) {
		rest_vms(core);
		return;
	}
	if (!executor->facts->agent_ok) {
		run_without_libvirt(core, update);
		rest_vms(core);
		return;
	}
	run_vms(core, update);
	exec_run_stale_images(core, update);
}

/* ------------------------------------------------------------------ the hook's question */

/*
 * A record alone may be old: on the disk of a node that was away, or where it lags. So this daemon
 * must have asked the agent to start the guest, in an open epoch, and the request must still be
 * open.
 */
static bool is_asked(const struct local_vm *local, const Wire__Vm *vm, enum exec_request kind)
{
	const struct exec_slot *slot = local ? &local->slots[SLOT_MAIN] : NULL;

	return slot && slot->id && slot->kind == kind && slot->generation == vm->generation;
}

/*
 * A right to receive a guest ends with the node's boot. That matters because a post-copy runs as it
 * arrives, and the stored record may still be that of the pre-copy before it.
 */
static bool is_boot_on_record(const struct core *core)
{
	const Wire__Node *self = state_node(core->state, core->node);

	return self && self->boot_id == core->boot_id;
}

static bool has_right(const struct core *core, const Wire__Vm *vm, const struct local_vm *local,
		      enum core_right right)
{
	bool owner = vm->owner == core->node;

	if (!vm_holds(vm, core->node))
		return false;
	switch (right) {
	case RIGHT_START:
		/* With a look, that right is from before it was managed=no. */
		return owner && vm->phase == WIRE__VM__PHASE__STARTING && !vm->look &&
		       is_asked(local, vm, ASK_START);
	case RIGHT_RESTORE:
		return owner && vm->phase == WIRE__VM__PHASE__RESTORING &&
		       is_asked(local, vm, ASK_RESTORE);
	case RIGHT_INCOMING:
		return vm->to == core->node && vm->phase == WIRE__VM__PHASE__COPYING &&
		       !vm->drop && is_boot_on_record(core);
	}
	return false;
}

/*
 * The call that moved the guest away can outlast its process. At its end libvirt drops whichever
 * domain has that uuid by then, and leaves its QEMU running (virDomainObjListRemove()).
 */
static bool is_still_leaving(const struct local_vm *local)
{
	return local && local->slots[SLOT_MAIN].id && local->slots[SLOT_MAIN].kind == ASK_MIGRATE;
}

static void explain_start_refusal(const struct core *core, const Wire__Vm *vm, char *ret_why,
				  size_t size)
{
	if (vm->drop && vm->to == core->node)
		snprintf(ret_why, size, "the cluster has given up this migration of %s", vm->name);
	else if (vm->owner == core->node)
		snprintf(ret_why, size, "%s is managed by clusterd, which has placed it on this "
			 "node and starts it itself: use clusterctl vm show %s to see the "
			 "progress, or set it managed=no first", vm->name, vm->name);
	else if (vm->owner)
		snprintf(ret_why, size, "%s is managed by clusterd, which has it on %s: use "
			 "clusterctl vm start|migrate %s, or set it managed=no first", vm->name,
			 node_name(core->state, vm->owner), vm->name);
	else
		snprintf(ret_why, size, "%s is managed by clusterd, which has given nobody the "
			 "right to run it: use clusterctl vm start %s, or set it managed=no first",
			 vm->name, vm->name);
}

int executor_may_run(const struct core *core, const char *uuid, enum core_right right,
		     char *ret_why, size_t size)
{
	const Wire__Vm *vm = state_vm_named(core->state, uuid);
	const struct local_vm *local;

	if (!vm || vm->unmanaged || strcmp(vm->uuid, uuid) != 0)
		return -ENOENT;
	local = idmap_get(&core->executor->vms, vm->id);
	if (has_right(core, vm, local, right) && is_still_leaving(local)) {
		snprintf(ret_why, size, "%s has just left this node, and " VM_PHASE_LEAVING
			 " here: try again", vm->name);
		return 0;
	}
	if (has_right(core, vm, local, right) && !(local && local->dropped == vm->generation))
		return 1;
	explain_start_refusal(core, vm, ret_why, size);
	return 0;
}
