/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/apply.h"
#include "clusterd/core/backup/backup.h"
#include "clusterd/core/core_private.h"
#include "clusterd/core/fencing/disarm_warning.h"
#include "clusterd/core/placement/admission.h"
#include "clusterd/core/placement/judge.h"
#include "clusterd/core/placement/needed_files.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/placement/tuning_warning.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/carry/carry.h"
#include "clusterd/core/vm/drain.h"
#include "clusterd/core/vm/stuck_move.h"
#include "clusterd/core/volume/stale_image.h"
#include "clusterd/core/volume/volume.h"
#include "clusterd/core/vm/snapshot/revert_place.h"
#include "messages/cluster.h"
#include "messages/half_dead.h"
#include "messages/spec.h"
#include "messages/stuck.h"
#include "messages/surroundings.h"
#include "messages/way_on.h"
#include "wire/command.h"
#include "wire/message.h"

/*
 * Requests of administrators to this node: judged as far as only this node can, then proposed, in
 * every epoch anew, until they are applied; and answered with the verdict.
 */

enum {
	PENDINGS_MAX = 1024,
	NO_EPOCH_MS = 5000,		/* a client waits so long for an epoch to open */
	OUTCOME_MS = 20000,		/* and so long for its command to be applied */
	BARRIER_MS = 1500,		/* libvirt's hook waits for 2 s (agents/hook/main.c) */
	ON_RECORD_MS = 4500,		/* the longest wait for a loss to be on record */
	GIVE_WAY_MS = 10000,		/* and for an optional migration to end */
	SPARE_MS = 500,			/* a wait for members ends so long before a timeout */
	JUDGED_MAX = 4,			/* in one step, for each may take some ms */
};

/*
 * A node that can be heard is not dead, whatever the request says: the log learns of it a moment
 * later.
 */
static bool is_heard(const struct core *core, uint32_t node)
{
	return core_in_ring(core, node) || (core->standing.members & vm_phase_bit(node));
}

static void pending_free(void *value)
{
	struct pending *pending = value;

	buf_free(&pending->command);
	free(pending->warning);
	free(pending);
}

static void request_refuse(uint64_t tag, Wire__Verdict__Code code, const char *text,
			   struct update *update)
{
	Wire__Verdict *verdict = wire_new(&wire__verdict__descriptor);

	verdict->code = code;
	record_text(&verdict->text, text);
	update_answer(update, tag, verdict);
}

/* Can the node that has the VM move it at all? */
static bool can_send(struct core *core, const Wire__Vm *vm, char *why, size_t size)
{
	const Wire__Node *owner = state_node(core->state, vm->owner);

	if (!owner || !core_is_ready(core, vm->owner))
		snprintf(why, size, MSG_REQUEST_MOVE_NO_CLUSTERD, vm->name,
			 node_name(core->state, vm->owner));
	else if (!owner->facts || !owner->facts->agent_ok)
		snprintf(why, size, MSG_REQUEST_MOVE_NO_LIBVIRT, vm->name, owner->name,
			 owner->facts ? owner->facts->agent_reason : MSG_NODE_NO_FACTS);
	else
		return true;
	return false;
}

static Wire__Verdict__Code prepare_move(struct core *core, const Wire__Vm *vm, Wire__VmMove *move,
					char *why, size_t size)
{
	const struct judge judge = { core->state, &core->loads, core->standing.ready_nodes,
				     .with_disks = move->with_disks };
	_cleanup_(buf_free) struct buf uncopied = { 0 };
	uint32_t asked = move->to;
	char *image;

	if (vm->phase != WIRE__VM__PHASE__RUN || move->to == vm->owner)
		return WIRE__VERDICT__CODE__OK; /* apply has the sentence for it */
	if (!can_send(core, vm, why, size))
		return WIRE__VERDICT__CODE__NOT_READY;
	move->to = judge_move(&judge, vm,
			      move->how == WIRE__VM_MOVE__HOW__LIVE ? JUDGE_LIVE : JUDGE_BY_SAVING,
			      move->to, why, size);
	if (move->with_disks && carry_say_built_on(core->state, vm, move->to ?: asked, &uncopied)) {
		_cleanup_(freep) char *judged = mem_strdup(move->to || asked ? "" : why);

		/* Each node has its own reason, which may be another one. */
		record_linef(why, size, "%s%s%s", buf_str(&uncopied), *judged ? "; " : "", judged);
		return WIRE__VERDICT__CODE__NO_CAPACITY;
	}
	if (!move->to)
		return WIRE__VERDICT__CODE__NO_CAPACITY;
	if (move->how != WIRE__VM_MOVE__HOW__QUICK)
		return WIRE__VERDICT__CODE__OK;
	image = stale_image_place(core->state, vm, why, size);
	if (!image)
		return WIRE__VERDICT__CODE__WRONG_STATE;
	free(move->image && *move->image ? move->image : NULL);
	move->image = image;
	return WIRE__VERDICT__CODE__OK;
}

/* Apply accepts a cancel for as long as the phase is COPYING, also when no source is left. */
static Wire__Verdict__Code prepare_cancel(const struct state *state, const Wire__Vm *vm, char *why,
					  size_t size)
{
	if (!vm || !stuck_move_awaits_arrival(vm))
		return WIRE__VERDICT__CODE__OK;
	snprintf(why, size, MSG_STUCK_NO_CANCEL, vm->name, node_name(state, vm->from),
		 node_name(state, vm->to));
	return WIRE__VERDICT__CODE__WRONG_STATE;
}

static Wire__Verdict__Code prepare_start(struct core *core, const Wire__Vm *vm, char *why,
					 size_t size)
{
	Wire__Vm asked = *vm;	/* with all that the record has, which is not touched */

	if (vm->phase != WIRE__VM__PHASE__OFF || vm->n_maybe || vm->unmanaged)
		return WIRE__VERDICT__CODE__OK;
	/* Nodes that could not run it are to be tried again. */
	asked.unfit_nodes = 0;
	return place_one(core->state, &core->loads, core->standing.ready_nodes, &asked, 0, why,
			 size)
		       ? WIRE__VERDICT__CODE__OK
		       : WIRE__VERDICT__CODE__NO_CAPACITY;
}

/* The job would wait for the VM's start or for its volume, and then fail. */
static Wire__Verdict__Code prepare_backup(struct core *core, const Wire__BackupAsk *ask, char *why,
					  size_t size)
{
	const Wire__Vm *vm = state_vm_named(core->state, ask->name);
	char no_place[WIRE_TEXT_MAX];

	/* Apply has the sentences for a missing store and a stopped cluster, which come first. */
	if (!vm || ask->cancel || *ask->spoilt || !backup_store(core->state, vm) ||
	    state_cluster(core->state)->halt)
		return WIRE__VERDICT__CODE__OK;
	if (vm->phase == WIRE__VM__PHASE__RUN &&
	    backup_owner_lacks_volume(core->state, vm, no_place, sizeof(no_place))) {
		record_linef(why, size, MSG_BACKUP_OWNER_UNFIT, vm->name, no_place);
		return WIRE__VERDICT__CODE__NOT_READY;
	}
	if (!vm_is_to_start(vm) || vm->parked)
		return WIRE__VERDICT__CODE__OK;
	if (vm_awaits_untried_node(vm))
		snprintf(no_place, sizeof(no_place), "%s", vm->detail);
	else if (place_one(core->state, &core->loads, core->standing.ready_nodes, vm, 0, no_place,
			   sizeof(no_place)))
		return WIRE__VERDICT__CODE__OK;
	record_linef(why, size, MSG_BACKUP_VM_HAS_NO_NODE, vm->name, vm->name, no_place);
	return WIRE__VERDICT__CODE__NO_CAPACITY;
}

static Wire__Verdict__Code prepare_snapshot(struct core *core, const Wire__SnapshotAsk *ask,
					    char *why, size_t size)
{
	const Wire__Vm *vm = state_vm_named(core->state, ask->name);
	bool opens_files = ask->what == WIRE__SNAPSHOT_ASK__WHAT__TAKE ||
			   ask->what == WIRE__SNAPSHOT_ASK__WHAT__REMOVE;
	const char *volume =
		vm && opens_files ? volume_unmarked_on_owner(core->state, vm, NULL) : NULL;

	if (volume) {
		record_linef(why, size, MSG_SNAPSHOT_OWNER_UNMARKED, vm->name, volume,
			     node_name(core->state, vm->owner), volume);
		return WIRE__VERDICT__CODE__NOT_READY;
	}
	return revert_has_place(core->state, &core->loads, core->standing.ready_nodes, ask, why,
				size)
		       ? WIRE__VERDICT__CODE__OK
		       : WIRE__VERDICT__CODE__NO_CAPACITY;
}

static Wire__Verdict__Code prepare_disk_move(const struct state *state,
					     const Wire__DiskMoveAsk *ask, char *why, size_t size)
{
	const Wire__Vm *vm = state_vm_named(state, ask->name);
	const char *volume =
		vm && ask->move ? volume_unmarked_on_owner(state, vm, ask->move->target) : NULL;

	if (!volume)
		return WIRE__VERDICT__CODE__OK;
	record_linef(why, size, MSG_DISK_MOVE_OWNER_UNMARKED, ask->move->target, volume,
		     node_name(state, vm->owner), volume);
	return WIRE__VERDICT__CODE__NOT_READY;
}

/*
 * When the death of a node is to be proven, it is another one that asks the device: what the node
 * itself can reach says nothing of that.
 */
static Wire__Verdict__Code prepare_test(struct core *core, Wire__FenceTest *test, char *why,
					size_t size)
{
	const Wire__Fence *fence = state_fence_named(core->state, test->name);
	uint32_t node = test->node || !fence ? test->node : fence->targets[0]->node;

	/* The record of a node that has left does not say whether it is still in the ring. */
	if (test->off && state_node(core->state, node) && !core_in_ring(core, node)) {
		snprintf(why, size, MSG_ORDERED_NOT_THERE, node_name(core->state, node));
		return WIRE__VERDICT__CODE__WRONG_STATE;
	}
	/* The node that was named may have gone since. */
	if (test->executor != node && state_node(core->state, test->executor) &&
	    core_is_ready(core, test->executor))
		return WIRE__VERDICT__CODE__OK;
	test->executor = core->node;
	for (uint32_t id = 1; test->executor == node && id <= 64; id++)
		if (id != node && core_is_ready(core, id) && state_node(core->state, id))
			test->executor = id;
	if (test->executor != node || test->on || test->off)
		return WIRE__VERDICT__CODE__OK;
	snprintf(why, size, MSG_REQUEST_TEST_NO_OTHER, test->name, node_name(core->state, node));
	return WIRE__VERDICT__CODE__NOT_READY;
}

/*
 * An older daemon that has just come back has not committed its report yet: only this check sees
 * it.
 */
static Wire__Verdict__Code prepare_raise(struct core *core, const Wire__FeatureRaise *raise,
					 char *why, size_t size)
{
	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(core->state, WIRE__TABLE__TABLE_NODE, i);
		uint32_t known = replica_feature_max(core->replica, (uint32_t)node->id);

		if (known == 0 || known >= raise->level || feature_known_by(node) < raise->level)
			continue;
		snprintf(why, size, MSG_REQUEST_LEVEL_OLDER, node->name, known);
		return WIRE__VERDICT__CODE__NOT_READY;
	}
	return WIRE__VERDICT__CODE__OK;
}

/* The confirmation is about the incarnation that the node had when it was given. */
static void prepare_dead(const struct core *core, Wire__NodeDead *dead)
{
	const Wire__Node *node = state_node_named(core->state, dead->name);

	if (node && !dead->incarnation)
		dead->incarnation = node->incarnation;
}

static Wire__Essence *essence_in(const Wire__Command *command)
{
	switch (command->body_case) {
	case WIRE__COMMAND__BODY_VM_ADD:
		return command->vm_add->vm ? command->vm_add->vm->essence : NULL;
	case WIRE__COMMAND__BODY_VM_EDIT:
		return command->vm_edit->essence;
	case WIRE__COMMAND__BODY_VM_CHANGE:
		return command->vm_change->essence;
	case WIRE__COMMAND__BODY_SNAPSHOT_ASK:
		return command->snapshot_ask->essence;
	default:
		return NULL;
	}
}

/*
 * Leaves out parts of a definition that are new to an older version: the user did not ask for them.
 */
static void lower_essence(const struct core *core, const Wire__Command *command)
{
	Wire__Essence *essence = essence_in(command);

	if (essence && feature_level(core->state))
		feature_strip(&essence->base, feature_level(core->state));
}

/* Is anything in the command above the cluster's feature level? */
static bool is_above(const struct core *core, const Wire__Command *command, char *why, size_t size)
{
	uint32_t needed = feature_needed(&command->base), level = feature_level(core->state);

	if (needed <= level)
		return false;
	if (needed == UINT32_MAX)
		snprintf(why, size, MSG_REQUEST_PART_UNKNOWN);
	else
		snprintf(why, size, MSG_REQUEST_NEEDS_LEVEL, needed, level);
	return true;
}

/* A VM that starts as a part of a change is judged as it will be, before it is shut down. */
static bool could_start_after(struct core *core, const Wire__Command *command, char *why,
			      size_t size)
{
	const Wire__VmWant *want = command->also ? command->also->want : NULL;
	_cleanup_(wire_freep) Wire__Verdict *verdict = NULL;
	char cause[WIRE_TEXT_MAX - 200];
	const Wire__Vm *vm;
	bool could = true;

	if (!want || want->wanted != WIRE__VM__WANTED__RUNNING)
		return true;
	verdict = apply_try(core->state, command);
	vm = state_vm_named(core->state, want->name);
	if (verdict->code == WIRE__VERDICT__CODE__OK &&
	    (command->also->restarts || (vm->phase == WIRE__VM__PHASE__OFF && !vm->n_maybe))) {
		Wire__Vm cold = *vm;

		cold.live = NULL;
		cold.needs = NULL;
		cold.pending_restart = false;
		could = !(command->also->restarts &&
			  needed_files_lost(core->state, vm, NEEDED_TO_START, cause,
					    sizeof(cause))) &&
			place_one(core->state, &core->loads, core->standing.ready_nodes, &cold, 0,
				  cause, sizeof(cause));
	}
	state_end(core->state, true);
	if (!could)
		snprintf(why, size, MSG_SPEC_NO_START, want->name, cause);
	return could;
}

/* Refuses before anything is changed. */
static Wire__Verdict__Code request_prepare(struct core *core, Wire__Command *command, char *why,
					   size_t size)
{
	const Wire__Vm *vm;

	if (!could_start_after(core, command, why, size))
		return WIRE__VERDICT__CODE__NO_CAPACITY;
	switch (command->body_case) {
	case WIRE__COMMAND__BODY_VM_MOVE:
		vm = state_vm_named(core->state, command->vm_move->name);
		return vm ? prepare_move(core, vm, command->vm_move, why, size)
			  : WIRE__VERDICT__CODE__OK;
	case WIRE__COMMAND__BODY_VM_CANCEL:
		vm = state_vm_named(core->state, command->vm_cancel->name);
		return prepare_cancel(core->state, vm, why, size);
	case WIRE__COMMAND__BODY_VM_WANT:
		vm = state_vm_named(core->state, command->vm_want->name);
		if (!vm || command->vm_want->wanted != WIRE__VM__WANTED__RUNNING ||
		    command->vm_want->action != WIRE__VM__ACTION__NO_ACTION)
			return WIRE__VERDICT__CODE__OK;
		return prepare_start(core, vm, why, size);
	case WIRE__COMMAND__BODY_VM_CHANGE:
		vm = state_vm_named(core->state, command->vm_change->name);
		return !vm || place_changes(core->state, &core->loads, core->standing.ready_nodes,
					    vm, command->vm_change, why, size)
			       ? WIRE__VERDICT__CODE__OK
			       : WIRE__VERDICT__CODE__NO_CAPACITY;
	case WIRE__COMMAND__BODY_SNAPSHOT_ASK:
		return prepare_snapshot(core, command->snapshot_ask, why, size);
	case WIRE__COMMAND__BODY_DISK_MOVE_ASK:
		return prepare_disk_move(core->state, command->disk_move_ask, why, size);
	case WIRE__COMMAND__BODY_BACKUP_ASK:
		return prepare_backup(core, command->backup_ask, why, size);
	case WIRE__COMMAND__BODY_FENCE_TEST:
		return prepare_test(core, command->fence_test, why, size);
	case WIRE__COMMAND__BODY_NODE_DEAD:
		prepare_dead(core, command->node_dead);
		return WIRE__VERDICT__CODE__OK;
	case WIRE__COMMAND__BODY_FEATURE_RAISE:
		return prepare_raise(core, command->feature_raise, why, size);
	case WIRE__COMMAND__BODY__NOT_SET:
		/* The request was answered when it came in, so the command was not built again. */
		snprintf(why, size, MSG_REQUEST_ANSWER_FORGOTTEN);
		return WIRE__VERDICT__CODE__STALE;
	default:
		return WIRE__VERDICT__CODE__OK;
	}
}

void requests_answer(struct core *core, const Wire__Command *command, const Wire__Verdict *verdict,
		     struct update *update)
{
	struct pending *pending = command ? idmap_get(&core->pendings, command->request) : NULL;
	Wire__Verdict *answer;

	/* Another node's client may have given the same number to something else. */
	if (!pending || pending->asked != command->asked)
		return;
	idmap_remove(&core->pendings, command->request);
	answer = wire_dup(&verdict->base);
	if (answer->code == WIRE__VERDICT__CODE__OK)
		admission_warn(answer, pending->warning);
	update_answer(update, pending->tag, answer);
	pending_free(pending);
}

static void propose_pending(struct core *core, struct pending *pending, struct update *update)
{
	if (pending->epoch == core->standing.epoch)
		return;
	if (replica_propose(core->replica, &pending->command, pending->request, update) == 0)
		pending->epoch = core->standing.epoch;
}

static void say_alive(const struct core *core, uint32_t node, char *why, size_t size)
{
	snprintf(why, size, MSG_REQUEST_NODE_ALIVE, node_name(core->state, node));
}

static void refuse_large(uint64_t tag, const char *field, struct update *update)
{
	char why[300];

	if (field)
		snprintf(why, sizeof(why), MSG_REQUEST_FIELD_TOO_LARGE, field);
	else
		snprintf(why, sizeof(why), MSG_REQUEST_TOO_LARGE);
	request_refuse(tag, WIRE__VERDICT__CODE__LIMIT, why, update);
}

static Wire__Verdict__Code request_check(struct core *core, const struct pending *pending,
					 Wire__Command *command, char *why, size_t size)
{
	if (pending->heard)
		say_alive(core, pending->node, why, size);
	else if (core->digests.disputed)
		snprintf(why, size, MSG_REQUEST_NOTHING_CHANGED, core->digests.why);
	else if (core->outside[0])
		snprintf(why, size, MSG_REQUEST_NOTHING_CHANGED, core->outside);
	else if (!is_above(core, command, why, size))
		return request_prepare(core, command, why, size);
	return WIRE__VERDICT__CODE__WRONG_STATE;
}

static void say_way_back(const struct core *core, const Wire__Command *command, char *why,
			 size_t size)
{
	if (command->body_case == WIRE__COMMAND__BODY_NODE_RESUME &&
	    !command->node_resume->failback)
		drain_say_away(core->state, command->node_resume->name, why, size);
}

/* Appends to a warning, which may be empty. */
static void say_followers(const struct core *core, const Wire__Command *command, char *why,
			  size_t size)
{
	const Wire__Vm *vm = command->body_case == WIRE__COMMAND__BODY_VM_MOVE
				     ? state_vm_named(core->state, command->vm_move->name)
				     : NULL;
	const Wire__Node *to = vm ? state_node(core->state, command->vm_move->to) : NULL;
	_cleanup_(buf_free) struct buf all = { 0 };

	if (!to || command->vm_move->plan)
		return;
	buf_append_str(&all, why);
	judge_say_partners(core->state, vm, to, &all);
	if (all.len > strlen(why))
		record_linef(why, size < WIRE_TEXT_MAX ? size : WIRE_TEXT_MAX, "%s", buf_str(&all));
}

/* Only a plan needs this: the move itself reports the drives that it has emptied. */
static void say_emptied(const struct core *core, const Wire__Command *command, char *why,
			size_t size)
{
	const Wire__Vm *vm = command->body_case == WIRE__COMMAND__BODY_VM_MOVE
				     ? state_vm_named(core->state, command->vm_move->name)
				     : NULL;
	_cleanup_(buf_free) struct buf all = { 0 };

	if (!vm)
		return;
	buf_append_str(&all, why);
	judge_say_emptied(core->state, vm, &all);
	if (all.len > strlen(why))
		record_linef(why, size < WIRE_TEXT_MAX ? size : WIRE_TEXT_MAX, "%s", buf_str(&all));
}

static void say_tuning(struct core *core, const Wire__Command *command, char *why, size_t size)
{
	_cleanup_(buf_free) struct buf all = { 0 };

	buf_append_str(&all, why);
	tuning_warn(core->state, &core->loads, core->standing.ready_nodes, command, &all);
	if (all.len > strlen(why))
		record_linef(why, size < WIRE_TEXT_MAX ? size : WIRE_TEXT_MAX, "%s", buf_str(&all));
}

static Wire__Verdict *request_predict(struct core *core, const Wire__Command *command)
{
	Wire__Verdict *verdict = admission_predict(core->state, &core->loads,
						   core->standing.ready_nodes, command);
	char why[1200] = "";

	if (verdict->code != WIRE__VERDICT__CODE__OK)
		return verdict;
	snprintf(why, sizeof(why), "%s", verdict->warning);
	if (!*why)
		say_way_back(core, command, why, sizeof(why));
	if (!*why && command->body_case == WIRE__COMMAND__BODY_SNAPSHOT_ASK)
		revert_warn_of_place(core->state, &core->loads, core->standing.ready_nodes,
				     command->snapshot_ask, why, sizeof(why));
	disarm_warn(core->state, command, why, sizeof(why));
	say_followers(core, command, why, sizeof(why));
	say_emptied(core, command, why, sizeof(why));
	say_tuning(core, command, why, sizeof(why));
	wire_set(&verdict->warning, why);
	return verdict;
}

/* Is the command to be proposed, and what should be said of it? */
static Wire__Verdict__Code request_admit(struct core *core, const Wire__Command *command,
					 struct pending *pending, char *why, size_t size)
{
	if (!admission_judge(core->state, &core->loads, core->standing.ready_nodes, command, why,
			     size))
		return WIRE__VERDICT__CODE__NO_CAPACITY;
	if (!*why)
		say_way_back(core, command, why, size);
	disarm_warn(core->state, command, why, size);
	say_followers(core, command, why, size);
	say_tuning(core, command, why, size);
	pending->warning = *why ? mem_strdup(why) : NULL;
	return WIRE__VERDICT__CODE__OK;
}

/*
 * Judges and fills in what only the proposer can, when that is known: in an open epoch. False: the
 * request was answered, and is to be forgotten. A command that was carried out already is not
 * judged by what has become of it.
 */
static bool prepare_pending(struct core *core, struct pending *pending, struct update *update)
{
	const Wire__Request *done =
		state_get(core->state, WIRE__TABLE__TABLE_REQUEST, pending->request);
	_cleanup_(wire_freep) Wire__Command *command = NULL;
	Wire__Verdict__Code code;
	const char *field = NULL;
	char why[1200] = "";

	if (done && done->verdict && done->asked == pending->asked) {
		update_answer(update, pending->tag, wire_dup(&done->verdict->base));
		return false;
	}
	command = wire_parse(&wire__command__descriptor, pending->command.data,
			     pending->command.len);
	lower_essence(core, command);
	code = request_check(core, pending, command, why, sizeof(why));
	core_sign(core, command);
	pending->prepared = true;
	buf_reset(&pending->command);
	if (code == WIRE__VERDICT__CODE__OK && pending->plan) {
		update_answer(update, pending->tag, request_predict(core, command));
		return false;
	}
	if (code == WIRE__VERDICT__CODE__OK)
		code = request_admit(core, command, pending, why, sizeof(why));
	if (code != WIRE__VERDICT__CODE__OK) {
		request_refuse(pending->tag, code, why, update);
		return false;
	}
	if (wire_command_pack(command, &pending->command, &field) == 0)
		return true;
	refuse_large(pending->tag, field, update);
	return false;
}

/* A plan, a start, and a migration to where the VM is going anyway, only wait. */
static void note_claim(const struct core *core, Wire__Command *command, struct pending *pending)
{
	const Wire__Vm *vm = arbiter_claimed_vm(core->state, command);
	bool moves = command->body_case == WIRE__COMMAND__BODY_VM_MOVE;

	if (moves)
		command->vm_move->cause = MOVE_CAUSE(UNSTATED);
	/* apply_try() answers other plans at once. */
	if (!vm || (pending->plan && !moves))
		return;
	pending->vm = vm->id;
	pending->may_cancel = !pending->plan;
	if (moves)
		pending->may_cancel &= !command->vm_move->plan &&
				       !(vm->to && command->vm_move->to == vm->to);
	if (command->body_case == WIRE__COMMAND__BODY_VM_WANT)
		pending->may_cancel &= command->vm_want->action ||
				       command->vm_want->wanted != WIRE__VM__WANTED__RUNNING;
}

void requests_take(struct core *core, const struct event_client *client, struct update *update)
{
	Wire__Command *command;
	struct pending *pending;
	const char *field = NULL;

	if (idmap_count(&core->pendings) >= PENDINGS_MAX || client->command->request == 0 ||
	    idmap_get(&core->pendings, client->command->request)) {
		request_refuse(client->tag, WIRE__VERDICT__CODE__BUSY, MSG_REQUEST_BUSY, update);
		return;
	}
	command = wire_dup(&client->command->base);
	pending = mem_new(struct pending);
	pending->request = command->request;
	pending->asked = command->asked;
	pending->tag = client->tag;
	pending->since_ms = core->now_ms;
	pending->barrier = command->body_case == WIRE__COMMAND__BODY_NOOP;
	pending->plan = client->plan;
	note_claim(core, command, pending);
	if (command->body_case == WIRE__COMMAND__BODY_NODE_DEAD) {
		const Wire__Node *node = state_node_named(core->state, command->node_dead->name);

		pending->node = node ? (uint32_t)node->id : 0;
		pending->vouches = node && !client->plan;
	}
	if (wire_command_pack(command, &pending->command, &field) < 0) {
		refuse_large(client->tag, field, update);
		pending_free(pending);
	} else {
		idmap_put(&core->pendings, pending->request, pending);
	}
	wire_free(command);
}

static void request_give_up(struct core *core, size_t position, struct update *update)
{
	struct pending *pending = idmap_at(&core->pendings, position, NULL);
	bool unknown = pending->epoch || pending->vouched;
	char text[5000];	/* a message (messages/message.h) */

	if (unknown)
		snprintf(text, sizeof(text), MSG_REQUEST_OUTCOME_UNKNOWN);
	else if (pending->heard)
		say_alive(core, pending->node, text, sizeof(text));
	else
		snprintf(text, sizeof(text), MSG_REQUEST_NOTHING_CHANGED,
			 core->standing.why_not ? core->standing.why_not : MSG_CLUSTER_NO_QUORUM);
	request_refuse(pending->tag,
		       unknown          ? WIRE__VERDICT__CODE__UNKNOWN_OUTCOME
		       : pending->heard ? WIRE__VERDICT__CODE__WRONG_STATE
					: WIRE__VERDICT__CODE__NO_QUORUM,
		       text, update);
	idmap_remove(&core->pendings, pending->request);
	pending_free(pending);
}

static uint64_t limit_of(const struct pending *pending)
{
	if (pending->barrier)
		return BARRIER_MS;
	return pending->epoch || pending->has_waited ? OUTCOME_MS : NO_EPOCH_MS;
}

/*
 * The node that is said to be off is the other of two voters, and the reason why no epoch is open.
 */
static void request_vouch_for_peer(struct core *core, struct pending *pending,
				   struct update *update)
{
	_cleanup_(wire_freep) Wire__Command *command = wire_parse(
		&wire__command__descriptor, pending->command.data, pending->command.len);
	const Wire__NodeDead *dead = command->node_dead;
	const Wire__Node *node = state_node(core->state, pending->node);

	pending->vouches = node && !pending->heard &&
			   (!dead->incarnation || dead->incarnation == node->incarnation);
	if (!pending->vouches)
		return;
	pending->vouched = two_node_fence_vouch(core, pending->node, command->who, update);
	pending->vouches = !pending->vouched;
}

/*
 * The records follow a moment after membership: only then can the confirmation for that node be
 * taken.
 */
static bool is_too_early(const struct core *core, const struct pending *pending,
			 struct update *update)
{
	const Wire__Node *node = pending->node ? state_node(core->state, pending->node) : NULL;

	if (!node || core->now_ms >= pending->since_ms + ON_RECORD_MS)
		return false;
	update_wake(update, pending->since_ms + ON_RECORD_MS);
	return node->state == WIRE__NODE__STATE__UP && !is_heard(core, pending->node);
}

/* A request that has long waited for the epoch is judged before its own time runs out. */
static bool awaits_members(const struct core *core, const struct pending *pending,
			   struct update *update)
{
	uint64_t until_ms = pending->since_ms + limit_of(pending) - SPARE_MS;

	if (pending->barrier || !core_awaits_members(core) || core->now_ms >= until_ms)
		return false;
	update_wake(update, until_ms);
	return true;
}

/* A request is not refused for a migration that nobody has asked for: that one is cancelled. */
static bool awaits_balancer(struct core *core, struct pending *pending, struct update *update)
{
	const Wire__Vm *vm = pending->vm ? state_vm(core->state, pending->vm) : NULL;
	Wire__BalanceStep step = WIRE__BALANCE_STEP__INIT;

	if (!vm || core->now_ms >= pending->since_ms + GIVE_WAY_MS ||
	    !(arbiter_has_vm(core->state, vm) ||
	      (pending->has_waited && vm_phase_moving((enum vm_phase)vm->phase))))
		return false;
	step.what = WIRE__BALANCE_STEP__WHAT__GIVE_WAY;
	step.op = vm->op;
	step.node = vm->from;
	if (!pending->has_waited && pending->may_cancel && !core_is_ending(core, vm->id))
		core_propose_body(core, &step.base, update);
	pending->has_waited = true;
	update_wake(update, pending->since_ms + GIVE_WAY_MS);
	return true;
}

void requests_run(struct core *core, struct update *update)
{
	bool open = core->standing.ready && (digest_vote_trusted(core) || core->digests.disputed);
	unsigned judged = 0;

	for (size_t i = idmap_count(&core->pendings); i-- > 0;) {
		struct pending *pending = idmap_at(&core->pendings, i, NULL);
		uint64_t limit_ms = limit_of(pending);
		bool judge;

		pending->heard |= pending->node && is_heard(core, pending->node);
		/* In the next epoch its record may still show it as lost. */
		if (pending->heard && pending->prepared) {
			request_give_up(core, i, update);
			continue;
		}
		if (!core->standing.open && pending->vouches)
			request_vouch_for_peer(core, pending, update);
		/* Many may have waited for the epoch: the others have their turn at once. */
		judge = open && !pending->prepared && !is_too_early(core, pending, update) &&
			!awaits_members(core, pending, update);
		if (judge && awaits_balancer(core, pending, update))
			continue;
		if (judge && judged++ >= JUDGED_MAX) {
			update_wake(update, core->now_ms);
			continue;
		}
		if (judge && !prepare_pending(core, pending, update)) {
			pending_free(idmap_remove(&core->pendings, pending->request));
			continue;
		}
		if (open && pending->prepared)
			propose_pending(core, pending, update);
		if (core->now_ms >= pending->since_ms + limit_ms)
			request_give_up(core, i, update);
		else
			update_wake(update, pending->since_ms + limit_ms);
	}
}

void requests_free(struct core *core)
{
	idmap_free(&core->pendings, pending_free);
}
