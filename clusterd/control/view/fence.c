/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The operator's view of a fence device. */
#include "clusterd/control/view/view.h"

static const struct view_field param_fields[] = {
	{ "key", TEXT, "its name" },
	{ "value", TEXT, "its value" },
	{ 0 },
};
static const struct view_table param_table = { "Parameter", &wire__param__descriptor,
					       param_fields };

static const struct view_field target_fields[] = {
	{ "node", NUMBER, "the id of the node" },
	{ "plug", TEXT, "the node's plug or name on the device" },
	{ "tested_ms", NUMBER, "when the last test for this node succeeded; 0: it did not" },
	{ "failed_ms", NUMBER, "when the last test for this node failed; 0: it did not" },
	{ "switched_ms", NUMBER, "when the device last cut the node's power; 0: never" },
	{ "unswitched_ms", NUMBER,
	  "when the device failed to cut the power in a test; 0: no failure" },
	{ "wrong_ms", NUMBER,
	  "if not 0, the plug may belong to another machine, and is not trusted until a test "
	  "succeeds" },
	{ 0 },
};
static const struct view_field target_internal[] = {
	{ "told", NUMBERS, "digests of the failures already reported in events" },
	{ "told_asked", BOOLEAN, "the last call only asked whether the node is off" },
	{ 0 },
};
static const struct view_table target_table = { "Target", &wire__fence_target__descriptor,
						target_fields, target_internal };

static json_t *view_fence_nodes(const struct view *view)
{
	const Wire__Fence *fence = view->record;
	json_t *names = json_array();

	for (size_t i = 0; i < fence->n_targets; i++)
		json_array_append_new(names, view_text(derived_name(view->source->state,
								    fence->targets[i]->node)));
	return names;
}

static json_t *view_fence_has_secret(const struct view *view)
{
	const Wire__Fence *fence = view->record;

	return json_boolean(fence->secret.len > 0);
}

static const struct view_field fence_fields[] = {
	{ "id", NUMBER, "its number" },
	{ "name", TEXT, "its name" },
	{ "agent", TEXT, "its fence agent, such as `fence_ipmilan`" },
	{ "params", OBJECTS, "the agent's parameters, without secrets", .of = &param_table },
	{ "has_secret", BOOLEAN, "it has a password or another secret", view_fence_has_secret },
	{ "targets", OBJECTS, "the nodes that it can fence", .of = &target_table },
	{ "node_names", TEXTS, "their names, in the same order", view_fence_nodes },
	{ "timeout_s", NUMBER, "the timeout for one call; 0: the cluster setting applies" },
	{ "tested_ms", NUMBER, "when its last test succeeded; 0: it failed, or there was none" },
	{ "test_result", TEXT, "the result of its last test" },
	{ "test_node", NUMBER, "the id of the node that was last tested; 0: never tested" },
	{ "silent_to", NUMBER,
	  "the id of the node whose last three regular checks got no answer; 0: none" },
	{ 0 },
};
const struct view_table view_fence = { "Fence device", &wire__fence__descriptor, fence_fields };
