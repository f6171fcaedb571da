/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The executor's requests to the vm agent, and its reports about a VM to the cluster. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/core/executor_private.h"
#include "clusterd/core/trouble/guest_state.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/vm/carry/carry.h"
#include "clusterd/core/vm/cpu_compat.h"
#include "clusterd/core/vm/drain.h"
#include "clusterd/core/vm/host_resources.h"
#include "clusterd/core/vm/migration_methods.h"
#include "clusterd/core/vm/migration_network.h"
#include "clusterd/core/vm/migration_queue.h"
#include "clusterd/core/vm/pending_disks.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "clusterd/core/volume/volume.h"
#include "domain/definition.h"
#include "domain/device/medium.h"
#include "domain/hardware.h"
#include "messages/message.h"
#include "wire/deadline.h"
#include "wire/limits.h"
#include "wire/message.h"
#include "wire/vm_action.h"

enum { REPEAT_MS = 1000, QUICK_MS = 30000 };
enum { MIGRATE_MS = 24 * 3600 * 1000 };
/* QEMU shows no progress while it marks the copy of a disk as zero. */
enum { ZEROED_TIB_MS = 60000 };
enum { CLEARED_MIB_S = 1024 };
/* A Windows is asked to shut down again and again, so that a save can come in between. */
enum { PATIENT_MS = 5000 };
/* A guest gives back some GiB a second; one that does nothing is given up sooner, by the agent. */
enum { CHANGE_MS = 600000, CHANGE_MIB_MS = 4 };
/* A capture gets a minute, and the time that a slow disk takes for the memory. */
enum { CAPTURE_MS = 60000, CAPTURE_MIB_MS = 20, CAPTURE_MAX_MS = 720000 };

bool exec_busy(const struct vm_context *context, unsigned slot)
{
	const struct local_vm *local = context->local;

	if (local->slots[slot].id != 0)
		return true;
	if (context->core->now_ms >= local->quiet_ms[slot])
		return false;
	update_wake(context->update, local->quiet_ms[slot]);
	return true;
}

const struct exec_done *exec_done(const struct vm_context *context, enum exec_request kind)
{
	for (unsigned slot = 0; slot < SLOTS; slot++) {
		const struct exec_done *done = &context->local->done[slot];

		if (done->kind == kind && done->generation == context->vm->generation)
			return done;
	}
	return NULL;
}

bool exec_too_soon(struct vm_context *context, enum exec_request kind)
{
	const struct exec_done *done = exec_done(context, kind);

	if (!done || context->core->now_ms >= done->at_ms + REPEAT_MS)
		return false;
	update_wake(context->update, done->at_ms + REPEAT_MS);
	return true;
}

/* ------------------------------------------------------------------ asks */

static bool volume_works_here(const struct core *core, const Wire__Volume *volume)
{
	const Wire__Node *self = state_node(core->state, core->node);

	for (size_t i = 0; self && self->facts && i < self->facts->n_volumes; i++)
		if (strcmp(self->facts->volumes[i], volume->name) == 0)
			return true;
	return false;
}

static void name_media_volumes(const struct core *core, const Wire__Essence *essence,
			       Wire__AgentRequest *request)
{
	for (size_t i = 0; essence && i < essence->n_disks; i++) {
		const Wire__Disk *disk = essence->disks[i];
		const Wire__Volume *volume =
			disk->cdrom ? volume_of_path(core->state, disk->source) : NULL;
		size_t n = request->n_media_volumes, at = 0;

		if (!volume || !volume_works_here(core, volume))
			continue;
		while (at < n && strcmp(request->media_volumes[at], volume->target) != 0)
			at++;
		if (at < n)
			continue;
		request->media_volumes = mem_resize(request->media_volumes, n + 1, sizeof(char *));
		request->media_volumes[request->n_media_volumes++] = mem_strdup(volume->target);
	}
}

/* The media that a stored definition has only in its notes (domain/device/medium.h). */
static void name_noted_volumes(const struct core *core, const char *stored,
			       Wire__AgentRequest *request)
{
	_cleanup_(freep) char *xml = domain_medium_put_back(stored);
	_cleanup_(wire_freep) Wire__Essence *essence = NULL;
	char why[DOMAIN_WHY_SIZE];

	if (xml && domain_essence_read(xml, strlen(xml), NULL, &essence, why, sizeof(why)) == 0)
		name_media_volumes(core, essence, request);
}

Wire__AgentRequest *exec_new_ask(struct vm_context *context, unsigned slot,
				 enum exec_request kind, uint32_t deadline_ms)
{
	struct ask *ask = core_ask(context->core, AGENT_VM, deadline_ms, context->update);
	Wire__AgentRequest *request = wire_new(&wire__agent_request__descriptor);
	Wire__DomainRef *domain = wire_new(&wire__domain_ref__descriptor);

	domain->vm = context->vm->id;
	domain->generation = context->vm->generation;
	wire_set(&domain->uuid, context->vm->uuid);
	wire_set(&domain->name, context->vm->name);
	request->domain = domain;
	request->deadline_ms = deadline_ms;
	name_media_volumes(context->core, context->vm->essence, request);
	name_media_volumes(context->core, context->vm->live, request);
	name_noted_volumes(context->core, context->vm->xml, request);
	ask->request = request;
	context->local->slots[slot] = (struct exec_slot){
		.id = ask->id,
		.kind = kind,
		.generation = context->vm->generation,
		.op = context->vm->action_op,
	};
	return request;
}

static uint32_t setting_as_ms(const struct vm_context *context, enum setting_id setting)
{
	return (uint32_t)(state_setting_number(context->core->state, setting) * 1000);
}

void exec_shared_paths(const struct state *state, char ***ret, size_t *ret_n)
{
	size_t n = state_count(state, WIRE__TABLE__TABLE_VOLUME);

	*ret = mem_new_array(char *, n);
	for (size_t i = 0; i < n; i++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);

		/* The agent resolves these paths, and a store that hangs must hold up no guest. */
		if ((volume->declared_shared || volume_is_mounted(volume)) && !volume->for_backups)
			(*ret)[(*ret_n)++] = mem_strdup(volume->target);
	}
}

/* Memory in huge pages, or for a passed device, is cleared before QEMU answers. */
static uint32_t start_limit_ms(const struct state *state, const Wire__Essence *essence)
{
	uint64_t set_s = state_setting_number(state, SET_VM_START_TIMEOUT_S);
	uint64_t by_size_s = essence ? essence->memory_mib / CLEARED_MIB_S : 0;

	return (uint32_t)(set_s > by_size_s ? set_s : by_size_s) * 1000;
}

/* Names the chain of the last run together with the images of the next start. */
static uint64_t chain_key(const Wire__Vm *vm)
{
	uint64_t key = digest_add(digest_start(), vm->chain_last, strlen(vm->chain_last) + 1);
	char next[DOMAIN_CHAIN_DIGEST_SIZE] = "";

	if (vm->essence)
		domain_chain_digest(vm->essence->disks, vm->essence->n_disks, next);
	return digest_finish(digest_add(key, next, strlen(next))) | 1;
}

void exec_before_command(struct core *core, const Wire__Command *command)
{
	const Wire__Vm *vm = NULL;

	if (command && command->body_case == WIRE__COMMAND__BODY_VM_STEP)
		vm = state_vm(core->state, command->vm_step->vm);
	else if (command && command->body_case == WIRE__COMMAND__BODY_VM_EDIT)
		vm = state_vm_named(core->state, command->vm_edit->name);
	else if (command && command->body_case == WIRE__COMMAND__BODY_VM_CHANGE)
		vm = state_vm_named(core->state, command->vm_change->name);
	if (!vm || !pending_disks_void_chain(vm))
		return;
	executor_vm(core->executor, vm->id)->way_on.void_chain = chain_key(vm);
	reconcile_queue_hear_vm(&core->queue, vm->id);
}

/* The agent needs this much to tell whether this node has the VM's latest data. */
static Wire__DomStart *order_with_disks(const struct vm_context *context,
					const Wire__Essence *essence)
{
	Wire__DomStart *start = wire_new(&wire__dom_start__descriptor);

	start->n_disks = essence ? essence->n_disks : 0;
	start->disks = mem_new_array(Wire__Disk *, start->n_disks);
	for (size_t i = 0; i < start->n_disks; i++)
		start->disks[i] = wire_dup(&essence->disks[i]->base);
	start->elsewhere =
		host_resource_ran_elsewhere(context->core->state, context->vm, context->core->node);
	exec_shared_paths(context->core->state, &start->shared_paths, &start->n_shared_paths);
	return start;
}

Wire__DomStart *exec_start_order(const struct vm_context *context)
{
	Wire__DomStart *start = order_with_disks(context, context->vm->essence);
	_cleanup_(freep) char *filled = domain_medium_put_back(context->vm->xml);

	wire_set(&start->xml, filled ?: context->vm->xml);
	wire_set(&start->chain_accepted, context->vm->chain_accepted);
	if (!pending_disks_void_chain(context->vm) &&
	    context->local->way_on.void_chain != chain_key(context->vm))
		wire_set(&start->last_chain, context->vm->chain_last);
	start->cpu = cpu_for_start(context->core->state, context->vm,
				   state_node(context->core->state, context->core->node));
	start->topology = cpu_topology_target(context->vm, core_self(context->core));
	/* The record of an imported guest has the definition that ran, which names no place. */
	start->copy_tpm = !context->vm->no_ha;
	start->files = exec_snapshot_files(context->core->state, context->vm);
	start->paused = context->vm->parked;
	return start;
}

/* The facts by which this node was chosen are seconds old, so its agent compares once more. */
static void name_written_disks(const struct vm_context *context, const Wire__Essence *essence,
			       Wire__AgentRequest *request)
{
	const struct state *state = context->core->state;
	const Wire__Node *writer;

	if (!essence || !host_resource_ran_elsewhere(state, context->vm, context->core->node))
		return;
	writer = state_node(state, host_resource_ran_on(state, context->vm));
	request->disk_names = mem_new_array(char *, essence->n_disks);
	for (size_t i = 0; i < essence->n_disks; i++) {
		const char *source = essence->disks[i]->source;
		const char *lasting = host_resource_disk_name(writer->facts, source);

		if (lasting && domain_disk_needs_identity(essence->disks[i]))
			request->disk_names[request->n_disk_names++] =
				mem_printf("%s=%s", source, lasting);
	}
}

void exec_ask_start(struct vm_context *context)
{
	uint32_t limit_ms = start_limit_ms(context->core->state, context->vm->essence);
	Wire__AgentRequest *request = exec_new_ask(context, SLOT_MAIN, ASK_START, limit_ms);

	request->body_case = WIRE__AGENT_REQUEST__BODY_START;
	request->start = exec_start_order(context);
	name_written_disks(context, context->vm->essence, request);
}

uint32_t exec_stop_timeout_ms(const struct vm_context *context)
{
	uint32_t grace_s = context->vm->stop_timeout_s;

	return grace_s ? grace_s * 1000 : setting_as_ms(context, SET_VM_STOP_TIMEOUT_S);
}

bool exec_stop_is_patient(const struct vm_context *context)
{
	const char *reason = context->local->reason;

	return context->vm->is_windows && !(reason && strcmp(reason, GUEST_CRASHED) == 0);
}

void exec_ask_stop(struct vm_context *context)
{
	bool patient = exec_stop_is_patient(context);
	uint32_t grace_ms = patient ? PATIENT_MS : exec_stop_timeout_ms(context);
	Wire__DomStop *stop = wire_new(&wire__dom_stop__descriptor);
	Wire__AgentRequest *request;

	request = exec_new_ask(context, SLOT_MAIN, ASK_STOP, grace_ms + QUICK_MS);
	stop->grace_ms = grace_ms;
	stop->force = context->vm->force;
	stop->patient = patient;
	request->body_case = WIRE__AGENT_REQUEST__BODY_STOP;
	request->stop = stop;
}

/* "qemu+tls://%s/system" and an address. The pattern was checked when it was set. */
static char *fill_in(const char *pattern, const char *address)
{
	const char *hole = strstr(pattern, "%s");
	bool is_ipv6;

	if (!hole)
		return mem_strdup(pattern);
	/* In a URI its colons would be taken for that of a port (RFC 3986). */
	is_ipv6 = strchr(address, ':') && (hole == pattern || hole[-1] != '[');
	return mem_printf("%.*s%s%s%s%s", (int)(hole - pattern), pattern, is_ipv6 ? "[" : "",
			  address, is_ipv6 ? "]" : "", hole + 2);
}

uint32_t exec_longest_pause_ms(const struct core *core, const Wire__Vm *vm)
{
	const Wire__Node *owner = state_node(core->state, vm->owner);
	uint32_t pause_ms = vm->max_blackout_ms
		? vm->max_blackout_ms
		: (uint32_t)state_setting_number(core->state, SET_MIGRATION_MAX_BLACKOUT_MS);
	uint64_t next_ms;

	if (owner && drain_stage(owner, core->wall_ms, &next_ms) != DRAIN_LIVE &&
	    pause_ms < DRAIN_PAUSE_MS)
		return DRAIN_PAUSE_MS;
	return pause_ms;
}

/* No copy is cancelled when a drain's next stage begins, so a slowdown must be over before. */
static void spare_deadline(const struct core *core, const Wire__Vm *vm, Wire__DomMigrate *migrate)
{
	const Wire__Node *owner = state_node(core->state, vm->owner);
	uint64_t next_ms = 0;

	if (owner)
		drain_stage(owner, core->wall_ms, &next_ms);
	if (next_ms && (next_ms - core->wall_ms) / 2 < migrate->max_slowdown_ms)
		migrate->max_slowdown_ms = (uint32_t)((next_ms - core->wall_ms) / 2);
}

static uint32_t zeroing_ms(const Wire__Vm *vm)
{
	const Wire__Carry *carry = carry_under_way(vm);
	uint64_t ms = 0;

	for (size_t i = 0; carry && i < carry->n_disks; i++)
		ms += (carry->disks[i]->size >> 40) * ZEROED_TIB_MS;
	return ms < MIGRATE_MS ? (uint32_t)ms : MIGRATE_MS;
}

static Wire__DomMigrate *make_migrate(const struct core *core, const Wire__Vm *vm, uint32_t node)
{
	const struct state *state = core->state;
	const Wire__Node *to = state_node(state, node);
	const char *address = network_address(state, node);
	Wire__DomMigrate *migrate = wire_new(&wire__dom_migrate__descriptor);
	uint32_t total_s = vm->max_move_s ? vm->max_move_s
			: (uint32_t)state_setting_number(state, SET_MIGRATION_MAX_TOTAL_S);
	uint32_t downtime_ms =
		(uint32_t)state_setting_number(state, SET_MIGRATION_MAX_DOWNTIME_MS);

	migrate->connect_uri = fill_in(state_setting(state, SET_MIGRATION_CONNECT_URI),
				       to ? to->address : "");
	migrate->data_uri = fill_in(state_setting(state, SET_MIGRATION_DATA_URI),
				    address ? address : "");
	migrate->speed = network_speed(state, vm->owner, node);
	migrate->switch_ms = network_switch_ms(state);
	migrate->at_once = queue_at_once(state, vm->owner, node);
	migrate->network = mem_strdup(state_setting(state, SET_MIGRATION_NETWORK));
	migrate->target = mem_strdup(*migrate->network && address ? address : "");
	migrate->host = mem_strdup(*migrate->network && to ? to->address : "");
	migrate->tls = state_setting_number(state, SET_MIGRATION_TLS);
	migrate->to_older = to && feature_known_by(to) < FEATURE_THIRD;
	migrate->topology = cpu_topology_of_move(vm, state_node(state, vm->owner), to);
	migrate->start_ms = start_limit_ms(state, vm_in_force(vm)) + zeroing_ms(vm);
	migrate->bandwidth_mib_s =
		(uint32_t)state_setting_number(state, SET_MIGRATION_BANDWIDTH_MIB_S);
	migrate->max_blackout_ms = exec_longest_pause_ms(core, vm);
	/* A VM's own lower limit takes precedence. */
	migrate->max_downtime_ms =
		vm->max_blackout_ms && vm->max_blackout_ms < downtime_ms ? vm->max_blackout_ms
									 : downtime_ms;
	migrate->max_total_ms = total_s * 1000;
	migrate->ends_backup = snapshots_must_yield(state, vm);
	migrate->stall_ms = (uint32_t)state_setting_number(state, SET_MIGRATION_STALL_MS);
	exec_shared_paths(state, &migrate->shared_paths, &migrate->n_shared_paths);
	if (carry_under_way(vm))
		migrate->carry = wire_dup(&carry_under_way(vm)->base);
	migration_methods_allow(state, vm, node, migrate);
	spare_deadline(core, vm, migrate);
	return migrate;
}

static uint32_t planned_for(const struct vm_context *context)
{
	const Wire__Operation *op = state_operation(context->core->state, context->vm->action_op);

	return op ? op->to : 0;
}

void exec_ask_simple(struct vm_context *context, unsigned slot, enum exec_request kind)
{
	Wire__AgentRequest *request = exec_new_ask(context, slot, kind, QUICK_MS);

	switch (kind) {
	case ASK_KILL:
		request->body_case = WIRE__AGENT_REQUEST__BODY_KILL;
		request->kill = wire_new(&wire__dom_kill__descriptor);
		request->kill->on_other_disk = context->local->opened == DISKS_OTHER &&
					       context->vm->ran_on != context->core->node;
		break;
	case ASK_DROP_ARRIVAL:
		request->body_case = WIRE__AGENT_REQUEST__BODY_DROP_ARRIVAL;
		request->drop_arrival = wire_new(&wire__dom_drop_arrival__descriptor);
		break;
	case ASK_PAUSE:
		request->body_case = WIRE__AGENT_REQUEST__BODY_PAUSE;
		request->pause = wire_new(&wire__dom_pause__descriptor);
		break;
	case ASK_RESUME:
	case ASK_RETRY:
		request->body_case = WIRE__AGENT_REQUEST__BODY_RESUME;
		request->resume = wire_new(&wire__dom_resume__descriptor);
		request->resume->verify = true;
		request->resume->retry = kind == ASK_RETRY;
		break;
	case ASK_ACTION:
		request->body_case = WIRE__AGENT_REQUEST__BODY_ACTION;
		request->action = wire_new(&wire__dom_action__descriptor);
		request->action->action = context->vm->action;
		if (context->vm->action == WIRE__VM__ACTION__PLAN)
			request->action->migrate = make_migrate(context->core, context->vm,
								planned_for(context));
		break;
	case ASK_CANCEL:
	default:
		request->body_case = WIRE__AGENT_REQUEST__BODY_CANCEL;
		request->cancel = wire_new(&wire__dom_cancel__descriptor);
		request->cancel->only_look = context->vm->by_postcopy;
		break;
	}
}

void exec_ask_once(struct vm_context *context, unsigned slot, enum exec_request kind)
{
	if (!exec_busy(context, slot) && !exec_too_soon(context, kind))
		exec_ask_simple(context, slot, kind);
}

void exec_ask_migrate(struct vm_context *context)
{
	Wire__DomMigrate *migrate = make_migrate(context->core, context->vm, context->vm->to);
	Wire__AgentRequest *request;

	if (context->local->moves_generation != context->vm->generation)
		context->local->moves = 0;
	context->local->moves_generation = context->vm->generation;
	context->local->moves++;
	context->local->fails_generation = 0;
	context->local->moved_ms = context->core->now_ms;
	/* max_total_ms counts only the memory before post-copy; the rest ends when it stalls. */
	request = exec_new_ask(context, SLOT_MAIN, ASK_MIGRATE,
			       migrate->carry || migrate->postcopy || !migrate->max_total_ms
				       ? DEADLINE_NONE
				       : MIGRATE_MS);
	request->body_case = WIRE__AGENT_REQUEST__BODY_MIGRATE;
	request->migrate = migrate;
}

void exec_ask_hand_over(struct vm_context *context)
{
	Wire__AgentRequest *request = exec_new_ask(context, SLOT_SIDE, ASK_HAND_OVER, QUICK_MS);

	request->body_case = WIRE__AGENT_REQUEST__BODY_HAND_OVER;
	request->hand_over = wire_new(&wire__dom_hand_over__descriptor);
	request->hand_over->guard_ms =
		(uint32_t)state_setting_number(context->core->state, SET_MIGRATION_GUARD_MS);
}

/*
 * With the default a large guest would be paused for all of it, and then not be saved. An
 * administrator's limit holds for every guest.
 */
uint32_t exec_save_timeout_ms(const struct vm_context *context)
{
	enum { PORTION_MIB = 64 * 1024, LONGEST_MS = 7 * MIGRATE_MS };
	const Wire__Essence *essence = vm_in_force(context->vm);
	uint64_t portions = essence && essence->memory_mib > PORTION_MIB
				    ? (essence->memory_mib - 1) / PORTION_MIB + 1
				    : 1;
	uint32_t each_ms = setting_as_ms(context, SET_VM_SAVE_TIMEOUT_S);

	if (state_get(context->core->state, WIRE__TABLE__TABLE_SETTING, SET_VM_SAVE_TIMEOUT_S + 1))
		return each_ms;
	return portions < LONGEST_MS / each_ms ? (uint32_t)portions * each_ms : LONGEST_MS;
}

void exec_ask_save(struct vm_context *context)
{
	Wire__AgentRequest *request =
		exec_new_ask(context, SLOT_MAIN, ASK_SAVE, exec_save_timeout_ms(context));

	request->body_case = WIRE__AGENT_REQUEST__BODY_SAVE;
	request->save = wire_new(&wire__dom_save__descriptor);
	wire_set(&request->save->path, context->vm->image);
	request->save->ends_backup = snapshots_must_yield(context->core->state, context->vm);
	/* When all are to be off, it comes back where its disks are. */
	request->save->leaves = context->vm->to && context->vm->to != context->core->node;
	request->save->checks = context->vm->yielded != NULL;
	request->save->live = request->save->leaves &&
			      migration_methods_save_live(context->core->state, context->vm);
	exec_shared_paths(context->core->state, &request->save->shared_paths,
			  &request->save->n_shared_paths);
}

void exec_ask_restore(struct vm_context *context)
{
	Wire__AgentRequest *request =
		exec_new_ask(context, SLOT_MAIN, ASK_RESTORE, exec_save_timeout_ms(context));
	const Wire__Essence *runs = context->vm->live ?: context->vm->essence;

	request->body_case = WIRE__AGENT_REQUEST__BODY_RESTORE;
	request->restore = wire_new(&wire__dom_restore__descriptor);
	wire_set(&request->restore->path, context->vm->image);
	request->restore->topology = cpu_topology_target(context->vm, core_self(context->core));
	request->restore->files = exec_snapshot_files(context->core->state, context->vm);
	if (context->vm->reverted)
		wire_set(&request->restore->xml, context->vm->xml);
	name_written_disks(context, runs, request);
	request->restore->data = order_with_disks(context, runs);
	/* A VM may boot from a copy of a removed node's disk, but its memory does not fit that. */
	request->restore->data->elsewhere |= context->vm->ran_on == LOCAL_NODE_GONE;
}

void exec_ask_ready(struct vm_context *context, const struct ready *ready)
{
	Wire__AgentRequest *request = exec_new_ask(context, SLOT_PROBE, ASK_READY, QUICK_MS);

	request->body_case = WIRE__AGENT_REQUEST__BODY_READY;
	request->ready = wire_new(&wire__dom_ready__descriptor);
	wire_set(&request->ready->address, ready->address);
	request->ready->port = ready->port;
}

void exec_ask_capture(struct vm_context *context)
{
	const Wire__Essence *essence = vm_in_force(context->vm);
	uint64_t memory_mib = essence ? essence->memory_mib : 0;
	uint64_t deadline_ms = CAPTURE_MS + memory_mib * CAPTURE_MIB_MS;
	Wire__AgentRequest *request =
		exec_new_ask(context, SLOT_CAPTURE, ASK_CAPTURE,
			     deadline_ms < CAPTURE_MAX_MS ? (uint32_t)deadline_ms : CAPTURE_MAX_MS);

	/* If this one gets no answer, that of the last is none. */
	context->local->done[SLOT_CAPTURE].kind = ASK_NOTHING;
	request->body_case = WIRE__AGENT_REQUEST__BODY_CAPTURE;
	request->capture = wire_new(&wire__dom_capture__descriptor);
	request->capture->memory_mib = memory_mib;
}

void exec_ask_change(struct vm_context *context)
{
	const Wire__DomChange *how = context->vm->change->how;
	uint64_t mib = how->memory_before_mib > how->memory_mib ? how->memory_before_mib
								: how->memory_mib;
	uint64_t deadline_ms = CHANGE_MS + mib * CHANGE_MIB_MS;
	Wire__AgentRequest *request =
		exec_new_ask(context, SLOT_CHANGE, ASK_CHANGE,
			     deadline_ms < DEADLINE_NONE ? (uint32_t)deadline_ms : DEADLINE_NONE);

	/* The running definition is reported anew. */
	wire_free(steal_ptr(context->local->live));
	/* The report about this step is no repeat of the one about the step before. */
	context->local->report_epoch = 0;
	request->body_case = WIRE__AGENT_REQUEST__BODY_CHANGE;
	request->change = wire_dup(&how->base);
	exec_shared_paths(context->core->state, &request->shared_paths, &request->n_shared_paths);
}

/* ------------------------------------------------------------------ reports */

static bool vm_reported_lately(struct vm_context *context, Wire__VmReport__What what)
{
	struct local_vm *local = context->local;
	struct core *core = context->core;

	if (local->report == what && local->report_generation == context->vm->generation &&
	    local->report_epoch == core->standing.epoch &&
	    core->now_ms < local->report_ms + REPEAT_MS) {
		update_wake(context->update, local->report_ms + REPEAT_MS);
		return true;
	}
	local->report = what;
	local->report_generation = context->vm->generation;
	local->report_epoch = core->standing.epoch;
	local->report_ms = core->now_ms;
	return false;
}

static void propose_report(struct vm_context *context, Wire__VmReport *report)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	_cleanup_(freep) char *text = message_cut(report->text ? report->text : "", WIRE_TEXT_MAX);

	report->vm = context->vm->id;
	report->generation = context->vm->generation;
	report->look = context->local->looked;
	report->text = text;
	command.body_case = WIRE__COMMAND__BODY_VM_REPORT;
	command.vm_report = report;
	core_propose(context->core, &command, context->update);
}

/* How the migration went that has just ended here; NULL: not observed. */
static Wire__Progress *take_progress(const struct vm_context *context)
{
	const Wire__Progress *last = core_progress(context->core, context->vm->id);
	Wire__Progress *progress = last && last->paused_ms ? wire_dup(&last->base) : NULL;

	if (progress) {
		wire_free(progress->domain);
		progress->domain = NULL;
	}
	return progress;
}

/*
 * Why it stands still, as apply knows it: a copy that turns up, and is paused for a reason that is
 * not known there, is taken for the remains of a move, and removed.
 */
static char *pause_reason(const struct vm_context *context, Wire__VmReport__What what)
{
	static const char *const others[] = { "unknown", "api-error" };
	char *reason = context->local->reason;

	/* A guest that sleeps counts as paused only where its owner says so. */
	if (!reason || (context->local->state == WIRE__DOMAIN_NEWS__STATE__RUNNING &&
			what != WIRE__VM_REPORT__WHAT__PAUSED))
		return (char *)"";
	for (size_t i = 0; i < ARRAY_SIZE(others); i++)
		if (what == WIRE__VM_REPORT__WHAT__PRESENT && strcmp(reason, others[i]) == 0)
			return (char *)"user";
	return reason;
}

void exec_report(struct vm_context *context, Wire__VmReport__What what, Wire__VmReport__Cause cause,
		 const char *text)
{
	_cleanup_(wire_freep) Wire__Progress *progress = NULL;
	Wire__VmReport report = WIRE__VM_REPORT__INIT;
	const struct exec_done *start = exec_done(context, ASK_START);

	if (vm_reported_lately(context, what))
		return;
	report.what = what;
	report.cause = cause;
	report.text = (char *)(text ? text : "");
	report.pause_reason = pause_reason(context, what);
	if (cause == WIRE__VM_REPORT__CAUSE__CHAIN_CHANGED && start && start->chain)
		report.chain = start->chain;
	if (cause == WIRE__VM_REPORT__CAUSE__HANDED_OVER || what == WIRE__VM_REPORT__WHAT__SAVED)
		progress = take_progress(context);
	report.course = progress;
	propose_report(context, &report);
}

void exec_report_action(struct vm_context *context, Wire__VmReport__What what, const char *text,
			const Wire__Essence *expected)
{
	const Wire__VmChange *change = context->vm->change;
	struct local_vm *local = context->local;
	Wire__VmReport report = WIRE__VM_REPORT__INIT;
	Wire__VmLive live = WIRE__VM_LIVE__INIT;
	char difference[WIRE_TEXT_MAX + 1] = "";
	_cleanup_(exec_adopted_free) struct exec_adopted adopted = { 0 };

	if (vm_reported_lately(context, what))
		return;
	if (expected && local->live) {
		if (!context->vm->pending_restart)
			domain_essence_diff(expected, local->live, difference, sizeof(difference));
		live.live = local->live;
		live.difference = difference;
		live.adopt = exec_may_adopt(local, expected);
		/* A boot order for the next start is discarded with the rest. */
		if (live.adopt && change && vm_action_discards_edit(change->how)) {
			live.xml = local->live_xml;
		} else if (live.adopt) {
			exec_adopt(context, change ? change->xml : context->vm->xml,
				   change ? change->essence : context->vm->essence, &adopted);
			live.xml = adopted.xml;
			live.live = adopted.essence;
		}
		report.live = &live;
	}
	report.what = what;
	report.op = context->vm->action_op;
	report.text = (char *)(text ? text : "");
	propose_report(context, &report);
}

void exec_report_ready(struct vm_context *context)
{
	Wire__VmReport report = WIRE__VM_REPORT__INIT;

	if (vm_reported_lately(context, WIRE__VM_REPORT__WHAT__READY_NOW))
		return;
	report.what = WIRE__VM_REPORT__WHAT__READY_NOW;
	report.ready = context->vm->ready;
	propose_report(context, &report);
}

void exec_report_absent(struct vm_context *context, Wire__VmReport__Cause cause, const char *text)
{
	context->local->dropped = context->vm->generation;
	exec_report(context, WIRE__VM_REPORT__WHAT__ABSENT, cause, text);
}
