/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The executor's requests to the vm agent, and its reports about a VM to the cluster. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/executor_private.h"
#include "clusterd/core/vm/cpu_compat.h"
#include "clusterd/core/vm/drain.h"
#include "clusterd/core/vm/host_resources.h"
#include "clusterd/core/vm/migration_network.h"
#include "clusterd/core/vm/migration_queue.h"
#include "clusterd/core/volume/volume.h"
#include "domain/hardware.h"
#include "messages/message.h"
#include "wire/limits.h"
#include "wire/message.h"

enum { REPEAT_MS = 1000, QUICK_MS = 30000 };
/* A guest gives back some GiB a second; one that does nothing is given up sooner, by the agent. */
enum { CHANGE_MS = 600000 };

bool exec_busy(const struct vm_context *turn, unsigned slot)
{
	const struct local_vm *duty = turn->duty;

	if (duty->slots[slot].id != 0)
		return true;
	if (turn->core->now_ms >= duty->quiet_ms[slot])
		return false;
	update_wake(turn->update, duty->quiet_ms[slot]);
	return true;
}

const struct exec_done *exec_done(const struct vm_context *turn, enum exec_request kind)
{
	for (unsigned slot = 0; slot < SLOTS; slot++) {
		const struct exec_done *done = &turn->duty->done[slot];

		if (done->kind == kind && done->generation == turn->vm->generation)
			return done;
	}
	return NULL;
}

bool exec_too_soon(struct vm_context *turn, enum exec_request kind)
{
	const struct exec_done *done = exec_done(turn, kind);

	if (!done || turn->core->now_ms >= done->at_ms + REPEAT_MS)
		return false;
	update_wake(turn->update, done->at_ms + REPEAT_MS);
	return true;
}

/* ------------------------------------------------------------------ asks */

static Wire__AgentRequest *new_ask(struct vm_context *turn, unsigned slot, enum exec_request kind,
				   uint32_t deadline_ms)
{
	struct ask *ask = core_ask(turn->core, AGENT_VM, deadline_ms, turn->update);
	Wire__AgentRequest *request = wire_new(&wire__agent_request__descriptor);
	Wire__DomainRef *domain = wire_new(&wire__domain_ref__descriptor);

	domain->vm = turn->vm->id;
	domain->generation = turn->vm->generation;
	wire_set(&domain->uuid, turn->vm->uuid);
	wire_set(&domain->name, turn->vm->name);
	request->domain = domain;
	request->deadline_ms = deadline_ms;
	ask->request = request;
	turn->duty->slots[slot] = (struct exec_slot){
		.id = ask->id,
		.kind = kind,
		.generation = turn->vm->generation,
		.op = turn->vm->action_op,
	};
	return request;
}

static uint32_t setting_as_ms(const struct vm_context *turn, enum setting_id setting)
{
	return (uint32_t)(state_setting_number(turn->core->state, setting) * 1000);
}

/* The paths of volumes that are declared shared, or that the cluster mounts. */
static void shared_paths(const struct state *state, char ***ret, size_t *ret_n)
{
	size_t n = state_count(state, WIRE__TABLE__TABLE_VOLUME);

	*ret = mem_new_array(char *, n);
	for (size_t i = 0; i < n; i++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);

		if (volume->declared_shared || volume_is_mounted(volume))
			(*ret)[(*ret_n)++] = mem_strdup(volume->target);
	}
}

void exec_ask_start(struct vm_context *turn)
{
	const Wire__Essence *essence = turn->vm->essence;
	Wire__AgentRequest *request;
	Wire__DomStart *start = wire_new(&wire__dom_start__descriptor);

	request = new_ask(turn, SLOT_MAIN, ASK_START, setting_as_ms(turn, SET_VM_START_TIMEOUT_S));
	wire_set(&start->xml, turn->vm->xml);
	wire_set(&start->chain_accepted, turn->vm->chain_accepted);
	wire_set(&start->last_chain, turn->vm->chain_last);
	start->n_disks = essence ? essence->n_disks : 0;
	start->disks = mem_new_array(Wire__Disk *, start->n_disks);
	start->cpu = cpu_for_start(turn->core->state, turn->vm,
				   state_node(turn->core->state, turn->core->node));
	for (size_t i = 0; i < start->n_disks; i++)
		start->disks[i] = wire_dup(&essence->disks[i]->base);
	start->elsewhere =
		host_resource_ran_elsewhere(turn->core->state, turn->vm, turn->core->node);
	shared_paths(turn->core->state, &start->shared_paths, &start->n_shared_paths);
	request->body_case = WIRE__AGENT_REQUEST__BODY_START;
	request->start = start;
}

void exec_ask_stop(struct vm_context *turn)
{
	uint32_t grace_s = turn->vm->stop_timeout_s;
	uint32_t grace_ms = grace_s ? grace_s * 1000 : setting_as_ms(turn, SET_VM_STOP_TIMEOUT_S);
	Wire__DomStop *stop = wire_new(&wire__dom_stop__descriptor);
	Wire__AgentRequest *request;

	request = new_ask(turn, SLOT_MAIN, ASK_STOP, grace_ms + QUICK_MS);
	stop->grace_ms = grace_ms;
	stop->force = turn->vm->force;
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

/* The longest downtime of a live migration; longer if the source has to be empty soon. */
static uint32_t longest_pause_ms(const struct core *core, const Wire__Vm *vm)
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
	migrate->at_once = queue_at_once(state, vm->owner, node);
	migrate->network = mem_strdup(state_setting(state, SET_MIGRATION_NETWORK));
	migrate->target = mem_strdup(*migrate->network && address ? address : "");
	migrate->host = mem_strdup(*migrate->network && to ? to->address : "");
	migrate->tls = state_setting_number(state, SET_MIGRATION_TLS);
	migrate->bandwidth_mib_s =
		(uint32_t)state_setting_number(state, SET_MIGRATION_BANDWIDTH_MIB_S);
	migrate->max_blackout_ms = longest_pause_ms(core, vm);
	/* A VM's own lower limit takes precedence. */
	migrate->max_downtime_ms =
		vm->max_blackout_ms && vm->max_blackout_ms < downtime_ms ? vm->max_blackout_ms
									 : downtime_ms;
	migrate->max_total_ms = total_s * 1000;
	migrate->stall_ms = (uint32_t)state_setting_number(state, SET_MIGRATION_STALL_MS);
	shared_paths(state, &migrate->shared_paths, &migrate->n_shared_paths);
	return migrate;
}

static uint32_t planned_for(const struct vm_context *turn)
{
	const Wire__Operation *op = state_operation(turn->core->state, turn->vm->action_op);

	return op ? op->to : 0;
}

void exec_ask_simple(struct vm_context *turn, unsigned slot, enum exec_request kind)
{
	Wire__AgentRequest *request = new_ask(turn, slot, kind, QUICK_MS);

	switch (kind) {
	case ASK_KILL:
		request->body_case = WIRE__AGENT_REQUEST__BODY_KILL;
		request->kill = wire_new(&wire__dom_kill__descriptor);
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
		request->action->action = turn->vm->action;
		if (turn->vm->action == WIRE__VM__ACTION__PLAN)
			request->action->migrate = make_migrate(turn->core, turn->vm,
								planned_for(turn));
		break;
	case ASK_CANCEL:
	default:
		request->body_case = WIRE__AGENT_REQUEST__BODY_CANCEL;
		request->cancel = wire_new(&wire__dom_cancel__descriptor);
		break;
	}
}

void exec_ask_migrate(struct vm_context *turn)
{
	Wire__AgentRequest *request;

	if (turn->duty->moves_generation != turn->vm->generation)
		turn->duty->moves = 0;
	turn->duty->moves_generation = turn->vm->generation;
	turn->duty->moves++;
	turn->duty->moved_ms = turn->core->now_ms;
	request = new_ask(turn, SLOT_MAIN, ASK_MIGRATE, 24 * 3600 * 1000);
	request->body_case = WIRE__AGENT_REQUEST__BODY_MIGRATE;
	request->migrate = make_migrate(turn->core, turn->vm, turn->vm->to);
}

void exec_ask_hand_over(struct vm_context *turn)
{
	Wire__AgentRequest *request = new_ask(turn, SLOT_SIDE, ASK_HAND_OVER, QUICK_MS);

	request->body_case = WIRE__AGENT_REQUEST__BODY_HAND_OVER;
	request->hand_over = wire_new(&wire__dom_hand_over__descriptor);
	request->hand_over->guard_ms =
		(uint32_t)state_setting_number(turn->core->state, SET_MIGRATION_GUARD_MS);
}

void exec_ask_save(struct vm_context *turn)
{
	Wire__AgentRequest *request =
		new_ask(turn, SLOT_MAIN, ASK_SAVE, setting_as_ms(turn, SET_VM_SAVE_TIMEOUT_S));

	request->body_case = WIRE__AGENT_REQUEST__BODY_SAVE;
	request->save = wire_new(&wire__dom_save__descriptor);
	wire_set(&request->save->path, turn->vm->image);
	/* When all are to be off, it comes back where its disks are. */
	request->save->leaves = turn->vm->to && turn->vm->to != turn->core->node;
	shared_paths(turn->core->state, &request->save->shared_paths,
		     &request->save->n_shared_paths);
}

void exec_ask_restore(struct vm_context *turn)
{
	Wire__AgentRequest *request =
		new_ask(turn, SLOT_MAIN, ASK_RESTORE, setting_as_ms(turn, SET_VM_SAVE_TIMEOUT_S));

	request->body_case = WIRE__AGENT_REQUEST__BODY_RESTORE;
	request->restore = wire_new(&wire__dom_restore__descriptor);
	wire_set(&request->restore->path, turn->vm->image);
}

void exec_ask_ready(struct vm_context *turn, const struct ready *ready)
{
	Wire__AgentRequest *request = new_ask(turn, SLOT_PROBE, ASK_READY, QUICK_MS);

	request->body_case = WIRE__AGENT_REQUEST__BODY_READY;
	request->ready = wire_new(&wire__dom_ready__descriptor);
	wire_set(&request->ready->address, ready->address);
	request->ready->port = ready->port;
}

void exec_ask_change(struct vm_context *turn)
{
	Wire__AgentRequest *request = new_ask(turn, SLOT_CHANGE, ASK_CHANGE, CHANGE_MS);

	/* The running definition is reported anew. */
	wire_free(steal_ptr(turn->duty->live));
	request->body_case = WIRE__AGENT_REQUEST__BODY_CHANGE;
	request->change = wire_dup(&turn->vm->change->how->base);
}

/* ------------------------------------------------------------------ reports */

static bool vm_reported_lately(struct vm_context *turn, Wire__VmReport__What what)
{
	struct local_vm *duty = turn->duty;
	struct core *core = turn->core;

	if (duty->report == what && duty->report_generation == turn->vm->generation &&
	    duty->report_epoch == core->standing.epoch &&
	    core->now_ms < duty->report_ms + REPEAT_MS) {
		update_wake(turn->update, duty->report_ms + REPEAT_MS);
		return true;
	}
	duty->report = what;
	duty->report_generation = turn->vm->generation;
	duty->report_epoch = core->standing.epoch;
	duty->report_ms = core->now_ms;
	return false;
}

static void propose_report(struct vm_context *turn, Wire__VmReport *report)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	_cleanup_(freep) char *text = message_cut(report->text ? report->text : "", WIRE_TEXT_MAX);

	report->vm = turn->vm->id;
	report->generation = turn->vm->generation;
	report->look = turn->duty->looked;
	report->text = text;
	command.body_case = WIRE__COMMAND__BODY_VM_REPORT;
	command.vm_report = report;
	core_propose(turn->core, &command, turn->update);
}

/* How the migration went that has just ended here; NULL: not observed. */
static Wire__Progress *take_course(const struct vm_context *turn)
{
	const Wire__Progress *last = core_progress(turn->core, turn->vm->id);
	Wire__Progress *course = last && last->paused_ms ? wire_dup(&last->base) : NULL;

	if (course) {
		wire_free(course->domain);
		course->domain = NULL;
	}
	return course;
}

/*
 * Why it stands still, as apply knows it: a copy that turns up, and is paused for a reason that is
 * not known there, is taken for the remains of a move, and removed.
 */
static char *pause_reason(const struct vm_context *turn, Wire__VmReport__What what)
{
	static const char *const others[] = { "unknown", "api-error" };
	char *reason = turn->duty->reason;

	if (turn->duty->state == WIRE__DOMAIN_NEWS__STATE__RUNNING || !reason)
		return (char *)"";
	for (size_t i = 0; i < ARRAY_SIZE(others); i++)
		if (what == WIRE__VM_REPORT__WHAT__PRESENT && strcmp(reason, others[i]) == 0)
			return (char *)"user";
	return reason;
}

void exec_report(struct vm_context *turn, Wire__VmReport__What what, Wire__VmReport__Cause cause,
		 const char *text)
{
	_cleanup_(wire_freep) Wire__Progress *course = NULL;
	Wire__VmReport report = WIRE__VM_REPORT__INIT;
	const struct exec_done *start = exec_done(turn, ASK_START);

	if (vm_reported_lately(turn, what))
		return;
	report.what = what;
	report.cause = cause;
	report.text = (char *)(text ? text : "");
	report.pause_reason = pause_reason(turn, what);
	if (cause == WIRE__VM_REPORT__CAUSE__CHAIN_CHANGED && start && start->chain)
		report.chain = start->chain;
	if (cause == WIRE__VM_REPORT__CAUSE__HANDED_OVER)
		course = take_course(turn);
	report.course = course;
	propose_report(turn, &report);
}

void exec_report_action(struct vm_context *turn, Wire__VmReport__What what, const char *text,
			const Wire__Essence *expected)
{
	struct local_vm *duty = turn->duty;
	Wire__VmReport report = WIRE__VM_REPORT__INIT;
	Wire__VmLive live = WIRE__VM_LIVE__INIT;
	char difference[WIRE_TEXT_MAX + 1] = "";

	if (vm_reported_lately(turn, what))
		return;
	if (expected && duty->live) {
		if (!turn->vm->pending_restart)
			domain_essence_diff(expected, duty->live, difference, sizeof(difference));
		live.live = duty->live;
		live.difference = difference;
		live.adopt = exec_may_adopt(duty, expected);
		if (live.adopt)
			live.xml = duty->live_xml;
		report.live = &live;
	}
	report.what = what;
	report.op = turn->vm->action_op;
	report.text = (char *)(text ? text : "");
	propose_report(turn, &report);
}

void exec_report_ready(struct vm_context *turn)
{
	Wire__VmReport report = WIRE__VM_REPORT__INIT;

	if (vm_reported_lately(turn, WIRE__VM_REPORT__WHAT__READY_NOW))
		return;
	report.what = WIRE__VM_REPORT__WHAT__READY_NOW;
	report.ready = turn->vm->ready;
	propose_report(turn, &report);
}

void exec_report_absent(struct vm_context *turn, Wire__VmReport__Cause cause, const char *text)
{
	turn->duty->dropped = turn->vm->generation;
	exec_report(turn, WIRE__VM_REPORT__WHAT__ABSENT, cause, text);
}
