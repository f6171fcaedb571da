/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The question "balance": what the balancer does now, what holds it back, and what it has done. */
#include "clusterd/control/read_private.h"

#include <errno.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/balance/balance.h"
#include "clusterd/core/balance/comeback.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/pins.h"
#include "messages/arbiter.h"
#include "messages/cluster.h"
#include "placement/cluster.h"
#include "wire/json.h"

enum { RECENT_MAX = 20 };

static const struct view_field pause_fields[] = {
	{ "who", TEXT, "who paused it" },
	{ "reason", TEXT, "why" },
	{ "since_ms", NUMBER, "when" },
	{ "left_ms", NUMBER, "the time remaining", view_added },
	{ 0 },
};
const struct view_table view_balance_pause = { "Paused balancing", &wire__disarm__descriptor,
					       pause_fields };

static const struct view_field move_fields[] = {
	{ "vm", TEXT, "the name of the VM" },
	{ "from", TEXT, "the name of its node" },
	{ "to", TEXT, "the name of the destination" },
	{ "cause", TEXT, "the `cause` that its operation would have" },
	{ "why", TEXT, "the reason in words" },
	{ 0 },
};
static const struct view_table move_table = { "Planned migration", NULL, move_fields };

static const struct view_field finding_fields[] = {
	{ "vm", TEXT, "the name of the VM; `\"\"`: the finding is about the node" },
	{ "node", TEXT, "the name of the node" },
	{ "text", TEXT, "what is wrong, and why no migration is planned" },
	{ 0 },
};
static const struct view_table finding_table = { "Finding of the balancer", NULL, finding_fields };

static const struct view_field balance_fields[] = {
	{ "mode", TEXT, "the setting `balance.mode`" },
	{ "automatic", BOOLEAN, "whether the cluster starts optional migrations itself" },
	{ "why_not_automatic", TEXT, "if not, why" },
	{ "waits", TEXT, "why optional migrations wait at the moment; `\"\"`: they do not" },
	{ "pause", OBJECT, "set while balancing is paused; else `null`",
	  .of = &view_balance_pause },
	{ "budget", NUMBER, "the setting `balance.moves_per_hour`" },
	{ "budget_left", NUMBER, "the part of it that the last hour has not used" },
	{ "moves", OBJECTS, "the next migrations, or the recommended ones", .of = &move_table },
	{ "findings", OBJECTS, "at most 32 things that no migration is planned for",
	  .of = &finding_table },
	{ "obstacles", TEXTS,
	  "what holds back an optional migration of the VM `name` to `node`, apart from placement "
	  "and load; empty without these keys" },
	{ "recent", OBJECTS, "the last 20 optional migrations, newest first",
	  .of = &view_operation },
	{ 0 },
};
const struct view_table view_balance = { "Balancer", NULL, balance_fields };

json_t *view_balance_pause_json(const struct view_source *source)
{
	uint64_t left_ms = arbiter_pause_left_ms(source->state, source->standing.clock_ms);
	json_t *json = view_make(&view_balance_pause, source,
				 left_ms ? state_cluster(source->state)->balance_pause : NULL);

	if (left_ms)
		view_set_number(json, "left_ms", left_ms);
	return json;
}

static json_t *balance_moves_json(const struct state *state,
				  const struct balance_decision *decision)
{
	const ProtobufCFieldDescriptor *cause = protobuf_c_message_descriptor_get_field_by_name(
		&wire__vm_move__descriptor, "cause");
	Wire__VmMove body = WIRE__VM_MOVE__INIT;
	json_t *list = json_array();

	for (size_t i = 0; i < decision->moves_n; i++) {
		const struct balance_move *move = &decision->moves[i];
		json_t *json = json_object();

		body.cause = move->cause;
		view_set_text(json, "vm", state_vm(state, move->vm)->name);
		view_set_text(json, "from", derived_name(state, move->from));
		view_set_text(json, "to", derived_name(state, move->to));
		json_object_set_new(json, "cause", wire_field_to_json(&body.base, cause));
		view_set_text(json, "why", move->why);
		json_array_append_new(list, json);
	}
	return list;
}

static json_t *balance_findings_json(const struct state *state,
				     const struct balance_decision *decision)
{
	json_t *list = json_array();

	for (size_t i = 0; i < decision->findings_n; i++) {
		const struct balance_finding *finding = &decision->findings[i];
		json_t *json = json_object();

		view_set_text(json, "vm", finding->vm ? state_vm(state, finding->vm)->name : "");
		view_set_text(json, "node", derived_name(state, finding->node));
		view_set_text(json, "text", finding->text);
		json_array_append_new(list, json);
	}
	return list;
}

static json_t *balance_recent_json(const struct view_source *source)
{
	size_t i = state_count(source->state, WIRE__TABLE__TABLE_OPERATION);
	json_t *list = json_array();

	while (i-- > 0 && json_array_size(list) < RECENT_MAX) {
		const Wire__Operation *op =
			state_at(source->state, WIRE__TABLE__TABLE_OPERATION, i);

		if (arbiter_is_optional(op->cause))
			json_array_append_new(list, view_make(&view_operation, source, op));
	}
	return list;
}

/* ---- what holds one migration back ---- */

static void add_obstacle(json_t *list, const char *text)
{
	if (text && *text)
		json_array_append_new(list, view_text(text));
}

static void obstacles_of_vm(const struct balance_view *view, const Wire__Vm *vm,
			    const Wire__Node *to, json_t *list)
{
	uint32_t id = (uint32_t)to->id;
	const Wire__Vm *rival = pins_rival(view->state, vm, id);
	char room[ARBITER_WHY_SIZE];
	const char *why = arbiter_vm_stays(view->state, view->clock_ms, vm, room);

	if (why)
		json_array_append_new(list, json_sprintf(MSG_ARBITER_VM_STAYS, vm->name,
							 node_name(view->state, vm->owner), why));
	if (arbiter_nodes_left(vm, view->clock_ms) & plan_bit(id))
		json_array_append_new(list,
				      json_sprintf(MSG_ARBITER_NO_RETURN, vm->name, to->name));
	if (balance_preferred_left(vm, view->clock_ms) & plan_bit(id))
		json_array_append_new(list,
				      json_sprintf(MSG_ARBITER_LEFT_PREFERRED, vm->name, to->name));
	if (rival)
		json_array_append_new(list, json_sprintf(MSG_ARBITER_SAME_PINS, vm->name,
							 rival->name, to->name));
}

static void obstacle_of_size(const struct balance_view *view, const Wire__Vm *vm, uint32_t to,
			     json_t *list)
{
	const char *setting = vm->max_move_s ? "migration_timeout" : "migration.max_total_s";
	uint64_t limit_s =
		vm->max_move_s ?: state_setting_number(view->state, SET_MIGRATION_MAX_TOTAL_S);
	uint64_t takes_s = balance_copy_s(view, vm, to);
	char takes[TEXT_QUANTITY_SIZE], limit[TEXT_QUANTITY_SIZE];

	if (!limit_s || takes_s <= limit_s)
		return;
	arbiter_format_left(takes, takes_s * 1000);
	text_format_ms(limit, limit_s * 1000);
	json_array_append_new(list, json_sprintf(MSG_ARBITER_TOO_LONG, takes, limit, setting));
}

static void obstacles_of_node(const struct balance_view *view, const Wire__Node *to, json_t *list)
{
	uint64_t flapping, failing = arbiter_failing_nodes(view->state, view->clock_ms, &flapping);
	char room[ARBITER_WHY_SIZE];

	add_obstacle(list, comeback_distrust(view->state, view->clock_ms, to, room));
	if (failing & plan_bit((uint32_t)to->id))
		json_array_append_new(list, json_sprintf(MSG_ARBITER_KEEPS_FAILING, to->name));
	if (flapping & plan_bit((uint32_t)to->id))
		json_array_append_new(list, json_sprintf(MSG_ARBITER_LOST_UPLINK, to->name));
}

static json_t *balance_obstacles_json(const struct read_request *reading,
				      const struct balance_view *view, const char *waits)
{
	const Wire__Node *to = state_node_named(view->state, reading->node_name);
	const Wire__Vm *vm = state_vm_named(view->state, reading->name);
	json_t *list = json_array();

	if (!vm || !to || !vm->owner || vm->owner == to->id)
		return list;
	add_obstacle(list, balance_why_not_automatic(view->state));
	add_obstacle(list, waits);
	if (feature_level(view->state) < FEATURE_ARBITER)
		add_obstacle(list, MSG_ARBITER_ONLY_OVERLOAD);
	obstacles_of_vm(view, vm, to, list);
	obstacle_of_size(view, vm, (uint32_t)to->id, list);
	obstacles_of_node(view, to, list);
	return list;
}

/* ---- the answer ---- */

static bool balance_can_answer(const struct read_request *reading, const struct state *state,
			       struct api_error *ret_refusal)
{
	if (!state_cluster(state))
		refuse(ret_refusal, "not-ready", MSG_CLUSTER_NONE);
	else if (!*reading->name != !*reading->node_name)
		refuse(ret_refusal, "bad-request", MSG_REQUEST_KEY_MISSING, "balance",
		       *reading->name ? "node" : "name");
	else if (*reading->name && !state_vm_named(state, reading->name))
		refuse_vm(ret_refusal, reading->name);
	else if (*reading->name && !state_node_named(state, reading->node_name))
		refuse(ret_refusal, "no-such", MSG_NODE_NO_SUCH, reading->node_name);
	else
		return true;
	return false;
}

int read_balance(struct read_request *reading, const struct view_source *source, json_t **ret_data,
		 bool *ret_last, struct api_error *ret_refusal)
{
	_cleanup_(freep) struct balance_decision *decision = mem_new(struct balance_decision);
	const struct state *state = source->state;
	const char *waits = source->standing.open ? decision->waits : source->standing.why_not;
	json_t *json;

	if (!balance_can_answer(reading, state, ret_refusal))
		return -ENOENT;
	if (source->standing.open)
		balance_decide(&source->busy, true, decision);
	json = json_object();
	view_set_text(json, "mode", state_setting(state, SET_BALANCE_MODE));
	view_set_bool(json, "automatic", !balance_why_not_automatic(state));
	view_set_text(json, "why_not_automatic", balance_why_not_automatic(state));
	view_set_text(json, "waits", waits);
	json_object_set_new(json, "pause", view_balance_pause_json(source));
	view_set_number(json, "budget", state_setting_number(state, SET_BALANCE_MOVES_PER_HOUR));
	view_set_number(json, "budget_left",
			arbiter_budget(state, source->standing.clock_ms, MOVE_CAUSE(LOAD)));
	json_object_set_new(json, "moves", balance_moves_json(state, decision));
	json_object_set_new(json, "findings", balance_findings_json(state, decision));
	json_object_set_new(json, "obstacles",
			    balance_obstacles_json(reading, &source->busy, waits));
	json_object_set_new(json, "recent", balance_recent_json(source));
	*ret_data = json;
	*ret_last = true;
	return 0;
}
