/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A maintenance, for people and for the node whose turn it is. */
#include "clusterd/control/read_private.h"

#include "base/cleanup.h"
#include "clusterd/core/maintain/maintenance.h"
#include "wire/json.h"

static uint64_t awaited_job(const struct view_source *source, const Wire__Turn *turn)
{
	const Wire__Operation *op = maintenance_awaited_job(source->state, turn);

	return op && maintenance_has_work(maintenance_of(source->state), turn->node) ? op->id : 0;
}

static json_t *turn_awaited_job(const struct view *view)
{
	const Wire__Turn *turn = view->record;

	return view_number(turn->tries ? 0 : awaited_job(view->source, turn));
}

static const struct view_field turn_fields[] = {
	{ "node", NUMBER, "the id of the node" },
	{ "node_name", NODE_NAME, "its name", .from = "node" },
	{ "step", WORD, "the node's current step" },
	{ "since_ms", NUMBER, "when that step started; 0: not started" },
	{ "reason", TEXT, "why that step has failed; else `\"\"`" },
	{ "waits_for", NUMBER, "the operation of a job that the node waits for; 0: none",
	  turn_awaited_job },
	{ "tries", NUMBER, "how often the node has begun that step" },
	{ "was_drained", BOOLEAN, "the node was already drained, and stays drained" },
	{ 0 },
};
static const struct view_table turn_table = { "Turn", &wire__turn__descriptor, turn_fields };

static json_t *maintenance_problem(const struct view *view)
{
	const Wire__Maintenance *run = view->record;
	_cleanup_(freep) char *text = NULL;

	for (size_t i = 0; !text && run->state == MAINTENANCE(STOPPED) && i < run->n_turns; i++)
		if (*run->turns[i]->reason)
			text = maintenance_say_stopped(view->source->state, run->turns[i]);
	return view_text(text ?: "");
}

static const struct view_field maintenance_fields[] = {
	{ "state", WORD, "its state; `stopped`: a step has failed" },
	{ "problem", TEXT, "if it has stopped, a description of the failure", maintenance_problem },
	{ "turns", OBJECTS, "its nodes, in order", .of = &turn_table },
	{ "packages", BOOLEAN, "it upgrades the packages" },
	{ "reboot", WORD, "whether nodes reboot" },
	{ "power_off", BOOLEAN,
	  "it is the shutdown of one node, which powers off in the step `rebooting`" },
	{ "parallel", NUMBER, "how many nodes at a time, after the first" },
	{ "soak_s", NUMBER, "how long to wait after the first node" },
	{ "not_before_ms", NUMBER, "the earliest time for the next node; 0: no wait" },
	{ "who", TEXT, "who started the maintenance" },
	{ "begun_ms", NUMBER, "when" },
	{ 0 },
};
const struct view_table view_maintenance = { "Maintenance", &wire__maintenance__descriptor,
					     maintenance_fields };

int read_maintenance(struct read_request *reading, const struct view_source *source,
		     json_t **ret_data, bool *ret_last, struct api_error *ret_refusal)
{
	*ret_data = json_pack("{s:b,s:o}", "current", source->standing.open, "maintenance",
			      view_make(&view_maintenance, source, maintenance_of(source->state)));
	*ret_last = true;
	return 0;
}

int read_turn(struct read_request *reading, const struct view_source *source, json_t **ret_data,
	      bool *ret_last, struct api_error *ret_refusal)
{
	const Wire__Maintenance *run = maintenance_of(source->state);
	const Wire__Node *node = state_node(source->state, source->node);
	json_t *json;

	*ret_last = true;
	if (!node || !maintenance_has_work(run, source->node)) {
		*ret_data = json_object();
		return 0;
	}
	*ret_data = json = wire_to_json(&maintenance_turn(run, source->node)->base, true);
	json_object_set_new(json, "order", wire_to_json(&run->base, true));
	view_set_text(json, "name", node->name);
	view_set_bool(json, "is_first", !maintenance_count(run, TURN(DONE), TURN(DONE)));
	view_set_number(json, "away", maintenance_count(run, TURN(PATCHING), TURN(REBOOTING)));
	view_set_number(json, "waits_for",
			awaited_job(source, maintenance_turn(run, source->node)));
	view_set_bool(json, "current", source->standing.open);
	view_set_bool(json, "witness", node->witness);
	view_set_number(json, "settle_s",
			state_setting_number(source->state, SET_MAINTAIN_SETTLE_S));
	return 0;
}

int read_versions(struct read_request *reading, const struct view_source *source, json_t **ret_data,
		  bool *ret_last, struct api_error *ret_refusal)
{
	*ret_data = json_pack("[s*]", maintenance_versions(source->state, reading->next++));
	*ret_last = !maintenance_versions(source->state, reading->next);
	return 0;
}
