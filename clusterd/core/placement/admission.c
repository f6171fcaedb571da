/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/placement/admission.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/core/apply.h"
#include "clusterd/core/backup/backup.h"
#include "clusterd/core/placement/needed_files.h"
#include "clusterd/core/placement/outlook.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/placement/projected.h"
#include "clusterd/core/site/site.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/host_resources.h"
#include "clusterd/core/vm/location_check.h"
#include "clusterd/core/vm/objections.h"
#include "messages/judge.h"
#include "messages/outside.h"
#include "messages/plan.h"
#include "messages/surroundings.h"
#include "messages/trial.h"
#include "messages/yield.h"
#include "placement/failover_check.h"
#include "placement/vm_group.h"
#include "wire/limits.h"
#include "wire/message.h"

/* All pairs of 64 nodes. The effort is some milliseconds; each set of nodes takes a part of it. */
enum { SETS_MAX = 2016, EFFORT = 1000 * 1000 };

/* The VM that the command is about, if it can take room or places from others; else NULL. */
static const char *affected_vm_name(const Wire__Command *command)
{
	switch (command->body_case) {
	case WIRE__COMMAND__BODY_VM_ADD:
		return command->vm_add->vm->name;
	case WIRE__COMMAND__BODY_VM_EDIT:
		return command->vm_edit->name;
	case WIRE__COMMAND__BODY_VM_CHANGE:
		return command->vm_change->name;
	case WIRE__COMMAND__BODY_VM_SET:
		return command->vm_set->name;
	case WIRE__COMMAND__BODY_VM_WANT:
		return command->vm_want->wanted != WIRE__VM__WANTED__RUNNING ||
				       command->vm_want->action != WIRE__VM__ACTION__NO_ACTION
			       ? NULL : command->vm_want->name;
	case WIRE__COMMAND__BODY_VM_MOVE:
		return command->vm_move->plan || command->vm_move->drain
			       ? NULL : command->vm_move->name;
	default:
		return NULL;
	}
}

/* ------------------------------------------------------------------ before and after */

/* The effect of dead nodes after the request. */
struct loss {
	unsigned losses;		/* how many die at once; 0: that is no question here */
	bool by_domain;			/* they are failure domains */
	bool open;			/* VMs would have no place … */
	bool worse;			/* … and more of them than before */
	struct failover_set set;	/* the first case that is worse, or else open */
	uint64_t vm;			/* a VM without a place then */
	bool refused;			/* that is not to be */
	bool proven;			/* all cases were looked at */
};

static size_t count_unplaced(const struct failover_set *sets, size_t n)
{
	size_t sum = 0;

	for (size_t i = 0; i < n; i++)
		sum += sets[i].unplaced;
	return sum;
}

static size_t count_lost(const struct failover_set *sets, size_t n)
{
	size_t sum = 0;

	for (size_t i = 0; i < n; i++)
		sum += sets[i].lost;
	return sum;
}

/*
 * Compares with the same sets of nodes as things are now. Where no VM at all would find a place,
 * the request takes no headroom away.
 */
static void compare_headroom(const struct state *state, const struct loads *loads, uint64_t ready,
			     const struct failover_set *after, size_t n, struct loss *ret)
{
	_cleanup_(freep) struct failover_set *before = mem_dup(after, n * sizeof(*after));
	struct projected_usage now;
	size_t i = 0;

	projected_make(state, loads, ready, &now);
	n = failover_check_look(now.assignment, before, n, EFFORT);
	projected_free(&now);
	if (count_unplaced(after, n) <= count_unplaced(before, n) ||
	    (count_lost(before, n) && count_unplaced(before, n) == count_lost(before, n)))
		return;
	while (after[i].unplaced <= before[i].unplaced)
		i++;
	ret->worse = true;
	ret->set = after[i];
}

/* node: to be looked at first, 0: none. Returns how many sets of nodes were. */
static size_t look_at_sets(const struct state *state, struct projected_usage *projected,
			   uint32_t node, struct failover_set *sets, struct loss *ret)
{
	unsigned losses = (unsigned)state_setting_number(state, SET_PLACEMENT_LOSSES);
	bool all;
	size_t n, looked;

	*ret = (struct loss){ 0 };
	/* No node is left to take them, whatever the request. */
	if (strcmp(state_setting(state, SET_PLACEMENT_ADMISSION), "off") == 0 || losses == 0 ||
	    (unsigned)__builtin_popcountll(projected->taking) <= losses)
		return 0;
	if (losses > failover_count_units(projected->assignment, projected->alive))
		losses = failover_count_units(projected->assignment, projected->alive);
	n = failover_check_sets(projected->assignment, projected->alive, losses, node, sets,
				SETS_MAX, &all);
	looked = failover_check_look(projected->assignment, sets, n, EFFORT);
	ret->losses = losses;
	ret->by_domain = projected->layout.cluster.fails_by_domain;
	ret->proven = all && looked == n;
	ret->open = count_unplaced(sets, looked);
	for (size_t i = looked; i-- > 0;)
		if (sets[i].unplaced)
			ret->set = sets[i];
	return looked;
}

static void look_at_loss(const struct state *state, const struct loads *loads, uint64_t ready,
			 const Wire__Command *command, struct projected_usage *after, uint32_t node,
			 struct loss *ret)
{
	_cleanup_(freep) struct failover_set *sets = mem_new_array(struct failover_set, SETS_MAX);
	size_t looked = look_at_sets(state, after, node, sets, ret);

	if (ret->open)
		compare_headroom(state, loads, ready, sets, looked, ret);
	if (!ret->worse)
		return;
	ret->vm = after->layout.vms[ret->set.vm].vm;
	ret->refused = affected_vm_name(command) &&
		       strcmp(state_setting(state, SET_PLACEMENT_ADMISSION), "refuse") == 0;
}

/* ------------------------------------------------------------------ in words */

/* A VM that was only added on trial is no longer in the state. */
static const char *vm_name(const struct state *state, const Wire__Command *command, uint64_t id)
{
	const Wire__Vm *vm = state_vm(state, id);

	return vm ? vm->name : command->vm_add->vm->name;
}

static void explain_loss(const struct state *state, const Wire__Command *command,
			 struct projected_usage *projected, const struct loss *loss,
			 struct outlook_cause *ret)
{
	bool adds = command && command->body_case == WIRE__COMMAND__BODY_VM_ADD;

	outlook_explain(state, projected, loss->set.nodes, loss->set.vm,
			adds ? command->vm_add->vm->name : "", ret);
}

/* The cause, and what to do about it. */
static void say_cause(const struct state *state, const Wire__Command *command,
		      struct projected_usage *projected, const struct loss *loss, struct buf *text)
{
	_cleanup_(outlook_cause_free) struct outlook_cause cause;

	explain_loss(state, command, projected, loss, &cause);
	if (cause.nodes)
		buf_printf(text, ":%s; change that, add a node", cause.nodes);
	else if (!cause.lacking)
		buf_append_str(text, ": no other node may run it; allow another one");
	else if (message_is(cause.lacking, MSG_JUDGE_MEMORY))
		buf_append_str(text, ": stop or shrink a VM, add memory");
	else
		buf_printf(text, ": the others have too little %s; stop or shrink a VM",
			   cause.lacking);
}

/* A drained node is often the whole cause. */
static void say_drained(const struct state *state, struct buf *text)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (node->drained && !*node->leaving && !node->gone) {
			buf_append_str(text, "; ");
			buf_printf(text, MSG_PLAN_DRAINED, node->name, node->name);
			return;
		}
	}
}

static void say_loss(const struct state *state, const Wire__Command *command,
		     struct projected_usage *projected, const struct loss *loss, char *ret,
		     size_t size)
{
	_cleanup_(buf_free) struct buf text = { 0 };
	uint64_t nodes = loss->set.nodes;

	buf_append_str(&text, loss->refused ? "nothing was changed: if " : "if ");
	for (uint64_t left = nodes; left; left &= left - 1)
		buf_printf(&text, "%s%s", left == nodes ? "" : left & (left - 1) ? ", " : " and ",
			   node_name(state, plan_lowest(left)));
	buf_printf(&text,
		   " failed%s, %s would have nowhere to restart",
		   projected->layout.cluster.fails_by_domain && (nodes & (nodes - 1))
			   ? " at once (placement.failure_unit=domain)"
		   : loss->losses > 1 ? " at once"
				      : "",
		   vm_name(state, command, loss->vm));
	if (loss->set.unplaced > 1)
		buf_printf(&text, ", nor would %zu other VM%s", loss->set.unplaced - 1,
			   loss->set.unplaced > 2 ? "s" : "");
	if (loss->set.gave_up)
		buf_append_str(&text, " (not proven: the search ended at its limit)");
	say_cause(state, command, projected, loss, &text);
	buf_append_str(&text, ", or run clusterctl settings set placement.admission off");
	say_drained(state, &text);
	snprintf(ret, size, "%s", buf_str(&text));
	record_line(ret, size < WIRE_TEXT_MAX ? size : WIRE_TEXT_MAX);
}

/* ------------------------------------------------------------------ as things are */

uint64_t admission_stands(const struct state *state, const struct loads *loads, uint64_t ready,
			  char *ret_why, size_t size)
{
	_cleanup_(freep) struct failover_set *sets = mem_new_array(struct failover_set, SETS_MAX);
	struct projected_usage now;
	struct loss loss;

	ret_why[0] = '\0';
	projected_make(state, loads, ready, &now);
	look_at_sets(state, &now, 0, sets, &loss);
	if (loss.open) {
		loss.vm = now.layout.vms[loss.set.vm].vm;
		say_loss(state, NULL, &now, &loss, ret_why, size);
	}
	projected_free(&now);
	return loss.set.nodes;
}

/* ------------------------------------------------------------------ requests */

/* Where the VM will be; 0: nowhere. */
static uint32_t projected_node(const struct projected_usage *after, const Wire__Vm *vm)
{
	uint64_t on = after->assignment->on[node_usage_at(&after->layout, vm->id)];

	return on ? plan_lowest(on) : 0;
}

bool admission_judge(struct state *state, const struct loads *loads, uint64_t ready,
		     const Wire__Command *command, char *ret_why, size_t size)
{
	_cleanup_(wire_freep) Wire__Verdict *verdict = NULL;
	const char *name = affected_vm_name(command);
	const Wire__Vm *vm = NULL;
	struct projected_usage after;
	struct loss loss;
	uint32_t node;

	ret_why[0] = '\0';
	if (!name || strcmp(state_setting(state, SET_PLACEMENT_ADMISSION), "off") == 0)
		return true;
	verdict = apply_try(state, command);
	if (verdict->code == WIRE__VERDICT__CODE__OK)
		vm = state_vm_named(state, name);
	if (!vm || !projected_counts(vm)) {
		state_end(state, true);
		return true;
	}
	projected_make(state, loads, ready, &after);
	node = projected_node(&after, vm);
	state_end(state, true);
	look_at_loss(state, loads, ready, command, &after, node, &loss);
	if (loss.worse)
		say_loss(state, command, &after, &loss, ret_why, size);
	projected_free(&after);
	return !loss.refused;
}

/* ------------------------------------------------------------------ only what would come of it */

static void add_part(struct buf *text, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
static void add_part(struct buf *text, const char *format, ...)
{
	va_list args;

	buf_append_str(text, text->len ? "; " : "");
	va_start(args, format);
	buf_vprintf(text, format, args);
	va_end(args);
}

/* The node that the VM would choose. */
static uint32_t best_node(struct assignment *assignment, uint32_t vm, enum plan_reason *ret_reason)
{
	uint64_t on = assignment->on[vm];
	struct vm_groups units;
	uint32_t node;

	vm_groups_make(assignment, &vm, 1, false, &units);
	node = vm_group_choose(assignment, units.all, ret_reason);
	assignment_set(assignment, vm, on);
	vm_groups_free(&units);
	return node;
}

static void say_node(const struct state *state, struct projected_usage *after, const Wire__Vm *vm,
		     uint32_t node, struct buf *text)
{
	static const int64_t nothing[PLAN_RESOURCES];
	int64_t fullness = assignment_fullness(after->assignment, node, nothing);
	enum plan_reason reason = PLAN_REASONS;
	uint32_t best =
		best_node(after->assignment, node_usage_at(&after->layout, vm->id), &reason);
	unsigned percent = (unsigned)(fullness * 100 >> 20);
	const char *why = best != node || reason == PLAN_IS_HEALTHY ? ""
			  : reason == PLAN_IS_PREFERRED		    ? ", which it prefers"
								    : ", the least full node";

	if (vm->owner)
		add_part(text, MSG_PLAN_MOVES, vm->name, node_name(state, vm->owner),
			 node_name(state, node), why, percent);
	else
		add_part(text, MSG_PLAN_STARTS, vm->name, node_name(state, node), why, percent);
}

/* A new VM starts only when each node has looked for it. */
static void say_unlooked(const struct state *state, const Wire__Vm *vm, struct buf *text)
{
	uint64_t blind = location_check_held_by(state, vm);

	if (blind)
		add_part(text, MSG_PLAN_UNLOOKED,
			 node_name(state, (uint32_t)__builtin_ctzll(blind) + 1));
}

static void say_pushed_out(const struct state *state, const struct projected_usage *after,
			   struct buf *text)
{
	_cleanup_(buf_free) struct buf names = { 0 };

	projected_name_leavers(state, after, &after->pushed_out, &names);
	if (names.len)
		add_part(text, MSG_YIELD_PLANNED, buf_str(&names));
}

/* The state is as it will be. */
static uint32_t say_place(const struct state *state, const struct loads *loads, uint64_t ready,
			  struct projected_usage *after, const Wire__Vm *vm, struct buf *text)
{
	uint32_t node = projected_node(after, vm);
	char why[600] = "";

	if (node && node != vm->owner) {
		say_node(state, after, vm, node, text);
		say_unlooked(state, vm, text);
		say_pushed_out(state, after, text);
	} else if (!node && !place_one(state, loads, ready, vm, 0, why, sizeof(why))) {
		add_part(text, MSG_PLAN_WAITS, why);
	} else if (!node) {
		add_part(text, MSG_PLAN_WAITS_FOR_TURN, vm->name);
	}
	return node;
}

/*
 * Nodes look for what a VM names only once it is on record. All of them should have the firmware,
 * and libvirt creates the file behind a serial port.
 */
static void say_unchecked(const struct state *state, const Wire__Vm *vm, uint32_t node,
			  struct buf *text)
{
	const char *name;

	for (size_t at = 0; vm->essence && (name = host_resource_next(vm->essence, &at));) {
		if (name == vm->essence->loader || strncmp(name, "file ", strlen("file ")) == 0 ||
		    host_resource_is_on_volume(state, name))
			continue;
		add_part(text, MSG_PLAN_UNCHECKED, node_name(state, node), name);
		return;
	}
}

/* The start of a stopped VM is tried, because its images may have been rebased since it ran. */
static void say_former_base(const struct state *state, const Wire__Vm *vm, const Wire__Node *node,
			    struct buf *text)
{
	const char *name;

	for (size_t at = 0; node && node->facts && (name = host_resource_next_below(vm, &at));)
		if (host_resource_is_lacked(state, node->facts, name)) {
			add_part(text, MSG_PLAN_FORMER_BASE, name, node->name);
			return;
		}
}

/* A switch asks this of the definition that comes back, before the other site stops the VM. */
static void say_no_return(const struct state *state, const struct loads *loads, uint64_t ready,
			  const Wire__Vm *vm, struct buf *text)
{
	Wire__Vm returned = *vm;
	char why[600] = "";

	returned.unfit_nodes = 0;
	if (site_state(vm) == SITE_STATE(AWAY) &&
	    !place_one(state, loads, ready, &returned, 0, why, sizeof(why)))
		add_part(text, MSG_PLAN_NO_RETURN, why);
}

/* Headroom that is enough is not worth a word, nor is a rule in which the request has no part. */
static void say_cover(const struct state *state, const Wire__Command *command,
		      struct projected_usage *after, const struct loss *loss, struct buf *text)
{
	_cleanup_(outlook_cause_free) struct outlook_cause cause = { 0 };

	if (loss->losses && !loss->worse && loss->open)
		explain_loss(state, command, after, loss, &cause);
	if (cause.lacking && !cause.nodes)
		add_part(text, MSG_PLAN_NO_COVER,
			 loss->losses > 1 || loss->by_domain ? "nodes fail" : "a node fails",
			 loss->losses);
}

/* The record of a command that does no more than change it; else NULL. */
static const void *edited_record(const struct state *state, const Wire__Command *command)
{
	switch (command->body_case) {
	case WIRE__COMMAND__BODY_VM_SET:
		return state_vm_named(state, command->vm_set->name);
	case WIRE__COMMAND__BODY_VM_EDIT:
		return state_vm_named(state, command->vm_edit->name);
	case WIRE__COMMAND__BODY_NODE_SET:
		return state_node_named(state, command->node_set->name);
	case WIRE__COMMAND__BODY_VOLUME_SET:
		return state_volume_named(state, command->volume_set->name);
	default:
		return NULL;
	}
}

/* Each node that could start the VM has tried its present definition, and objects. */
static bool all_nodes_object(const struct state *state, uint64_t ready, const Wire__Vm *vm,
			     char *ret_why, size_t size)
{
	size_t n = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		const Wire__Objection *objection = objection_listed(node, vm->id);
		char room[256];

		if (place_start_blocked(state, ready, vm, node, room, sizeof(room)))
			continue;
		if (!objection || objection->digest != digest_bytes(vm->xml, strlen(vm->xml)))
			return false;
		if (!n++)
			record_linef(ret_why, size, MSG_TRIAL_FOUND, node->name, objection->why);
	}
	return n;
}

/* The start itself is tried, as a report may be outdated; its forecast goes by the reports. */
static bool would_not_start(const struct state *state, uint64_t ready, const Wire__Vm *vm,
			    Wire__Verdict *verdict)
{
	char lost[WIRE_TEXT_MAX - 200];

	if (!needed_files_lost(state, vm, NEEDED_TO_START, lost, sizeof(lost)) &&
	    (vm->image[0] || !all_nodes_object(state, ready, vm, lost, sizeof(lost))))
		return false;
	verdict->code = WIRE__VERDICT__CODE__WRONG_STATE;
	record_textf(&verdict->text, MSG_JUDGE_WOULD_NOT_START, vm->name, lost);
	return true;
}

/* vm: as the command leaves it. */
static bool asks_for_start(const Wire__Command *command, const Wire__Vm *vm)
{
	return (command->body_case == WIRE__COMMAND__BODY_VM_WANT ||
		(command->also && command->also->want)) &&
	       vm && !vm->n_maybe && vm->wanted != WIRE__VM__WANTED__STOPPED;
}

/* A backup parks its VM later, and only one whose images cannot be read as they are. */
static bool will_park(const struct state *state, const Wire__Operation *op, const Wire__Vm *vm)
{
	if (op->kind != WIRE__OPERATION__KIND__BACKUP)
		return vm->parked;
	return !backup_vm_is_busy(state, vm) && !backup_vm_rests(state, vm);
}

/* Work on the disks of a VM that is off needs a node to park it on, and fails without one. */
static bool would_not_park(const struct state *state, const struct loads *loads, uint64_t ready,
			   uint64_t op_id, Wire__Verdict *verdict)
{
	const Wire__Operation *op = state_operation(state, op_id);
	const Wire__Vm *vm = op ? state_vm(state, op->vm) : NULL;
	char why[WIRE_TEXT_MAX];

	if (!vm || !will_park(state, op, vm) || vm->n_maybe)
		return false;
	if (place_one(state, loads, ready, vm, 0, why, sizeof(why)))
		return would_not_start(state, ready, vm, verdict);
	verdict->code = WIRE__VERDICT__CODE__NO_CAPACITY;
	record_text(&verdict->text, why);
	return true;
}

/* The command itself is not refused, because the store may have been mounted a moment ago. */
static bool would_miss_store(const struct state *state, uint64_t op_id, Wire__Verdict *verdict)
{
	const Wire__Operation *op = state_operation(state, op_id);
	const Wire__Vm *vm = op && op->kind == WIRE__OPERATION__KIND__BACKUP
				     ? state_vm(state, op->vm) : NULL;
	const Wire__BackupJob *job = vm ? backup_job(vm) : NULL;
	const Wire__Volume *store = job ? backup_job_store(state, job) : NULL;
	_cleanup_(freep) char *why = NULL;
	uint64_t nodes;
	uint32_t home;

	if (!store || job->state != WIRE__BACKUP_JOB__STATE__WAITING)
		return false;
	nodes = backup_mounted_nodes(state, vm, store);
	/* The leader gives the job to the node that has a backing file on no volume. */
	home = needed_files_home(state, vm);
	if (home && backup_node_fits(state, vm, store, home))
		nodes &= vm_phase_bit(home);
	if (nodes)
		return false;
	why = mem_printf(MSG_STORE_UNMOUNTED, store->name, store->target,
			 "any node that could copy the VM");
	verdict->code = WIRE__VERDICT__CODE__NOT_READY;
	record_text(&verdict->text, why);
	return true;
}

static bool starts_failed_vm(const struct state *state, const Wire__Command *command)
{
	const Wire__Vm *vm = command->body_case == WIRE__COMMAND__BODY_VM_WANT
				     ? state_vm_named(state, command->vm_want->name)
				     : NULL;

	return vm && vm->phase == WIRE__VM__PHASE__FAILED;
}

void admission_warn(Wire__Verdict *verdict, const char *warning)
{
	_cleanup_(freep) char *both = NULL;

	if (!warning)
		return;
	both = mem_printf("%s%s%s", warning, *verdict->warning ? "; " : "", verdict->warning);
	wire_set(&verdict->warning, both);
}

Wire__Verdict *admission_predict(struct state *state, const struct loads *loads, uint64_t ready,
				 const Wire__Command *command)
{
	const ProtobufCMessage *record = edited_record(state, command);
	_cleanup_(wire_freep) ProtobufCMessage *before = record ? wire_dup(record) : NULL;
	bool had_failed = starts_failed_vm(state, command);
	Wire__Verdict *verdict = apply_try(state, command);
	_cleanup_(buf_free) struct buf text = { 0 };
	const char *name = affected_vm_name(command);
	const Wire__Vm *vm = name ? state_vm_named(state, name) : NULL;
	char why[WIRE_TEXT_MAX];
	struct projected_usage after;
	struct loss loss;
	uint64_t op = verdict->op;

	verdict->op = verdict->id = 0;
	if (verdict->code != WIRE__VERDICT__CODE__OK ||
	    (asks_for_start(command, vm) && would_not_start(state, ready, vm, verdict)) ||
	    would_not_park(state, loads, ready, op, verdict) ||
	    would_miss_store(state, op, verdict)) {
		state_end(state, true);
		return verdict;
	}
	if (vm && command->body_case == WIRE__COMMAND__BODY_VM_EDIT)
		say_no_return(state, loads, ready, vm, &text);
	record = edited_record(state, command);
	if (!text.len && before && record && wire_equal(before, record)) {
		state_end(state, true);
		record_text(&verdict->text, MSG_PLAN_SAME);
		return verdict;
	}
	projected_make(state, loads, ready, &after);
	if (vm && projected_counts(vm))
		verdict->node = say_place(state, loads, ready, &after, vm, &text);
	if (vm && had_failed && *vm->image && verdict->node)
		add_part(&text, MSG_PLAN_SAVED);
	if (asks_for_start(command, vm))
		say_former_base(state, vm, state_node(state, verdict->node), &text);
	if (vm && verdict->node && command->body_case == WIRE__COMMAND__BODY_VM_ADD)
		say_unchecked(state, vm, verdict->node, &text);
	state_end(state, true);
	if (*verdict->text)
		add_part(&text, MSG_PLAN_ANSWER, verdict->text);
	look_at_loss(state, loads, ready, command, &after, verdict->node, &loss);
	if (verdict->node)
		say_cover(state, command, &after, &loss, &text);
	if (loss.worse)
		say_loss(state, command, &after, &loss, why, sizeof(why));
	projected_free(&after);
	if (loss.refused) {
		verdict->code = WIRE__VERDICT__CODE__NO_CAPACITY;
		record_text(&verdict->text, why);
		return verdict;
	}
	record_text(&verdict->text, text.len ? buf_str(&text) : MSG_PLAN_ACCEPTED);
	admission_warn(verdict, loss.worse ? why : NULL);
	return verdict;
}
