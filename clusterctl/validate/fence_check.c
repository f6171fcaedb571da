/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/validate/fence_check.h"

#include "api/json_field.h"
#include "clusterctl/client/wait_operation.h"
#include "process/clock.h"

enum { ASKERS = 2, PAUSE_MS = 2000, ALONE_MS = 12000 };

static bool may_ask(const json_t *node, json_int_t target)
{
	return field_number(node, "id") != target && field_true(node, "member") &&
	       field_is(node, "state", "up") && !field_true(node, "witness");
}

static size_t node_index(const json_t *nodes, json_int_t id)
{
	const json_t *node;
	size_t i;

	json_array_foreach(nodes, i, node)
		if (field_number(node, "id") == id)
			return i;
	return 0;
}

/* first: if it fails, it is asked again. */
static bool trial_begin(struct ctl *ctl, json_t *trial, const json_t *nodes, bool first,
			struct ctl_error *ret_error)
{
	json_t *verdict = NULL;
	json_t *request = json_pack("{s:s,s:{s:{s:s,s:I,s:I,s:b}}}", "do", "command", "command",
				    "fence_test", "name", field_text(trial, "device"), "node",
				    ctl_node_id(nodes, field_text(trial, "node")), "executor",
				    ctl_node_id(nodes, field_text(trial, "from")), "first", first);

	if (!ctl_change(ctl, request, &verdict, ret_error))
		return false;
	json_object_set_new(trial, "operation", json_integer(field_number(verdict, "op")));
	json_decref(verdict);
	return true;
}

/* Asks the nodes that follow it in the list, so that each node tests two others. */
static bool trials_begin_for_node(struct ctl *ctl, const json_t *nodes, const json_t *fence,
				  json_int_t id, json_t *trials, struct ctl_error *ret_error)
{
	size_t n = json_array_size(nodes), at = node_index(nodes, id), asked = 0;

	for (size_t i = 1; i < n && asked < ASKERS; i++) {
		const json_t *asker = json_array_get(nodes, (at + i) % n);
		json_t *trial;

		if (!may_ask(asker, id))
			continue;
		trial = json_pack("{s:s,s:s,s:s,s:b}", "device", field_text(fence, "name"), "node",
				  field_text(json_array_get(nodes, at), "name"), "from",
				  field_text(asker, "name"), "good", 0);
		json_array_append_new(trials, trial);
		if (!trial_begin(ctl, trial, nodes, true, ret_error))
			return false;
		asked++;
	}
	return true;
}

/* Waits without a limit: the daemon ends each test (fence.timeout_s), and a running one counts. */
static bool trials_await(struct ctl *ctl, const json_t *trials, struct ctl_error *ret_error)
{
	json_t *trial;
	size_t i;

	json_array_foreach(trials, i, trial) {
		json_int_t id = field_number(trial, "operation");
		json_t *operation = NULL;

		if (!id)
			continue;
		if (!wait_operation(ctl, id, &operation, ret_error))
			return false;
		json_object_set_new(trial, "good", json_boolean(wait_exit(operation, false) ==
								EXIT_OK));
		json_object_set(trial, "text", json_object_get(operation, "text"));
		json_object_del(trial, "operation");
		json_decref(operation);
	}
	return true;
}

/*
 * Some devices answer one at a time, or fail once: those that have failed are asked again one after
 * the other, as long as there is time for that, and then all that are left.
 */
static bool trials_retry_failed(struct ctl *ctl, const json_t *nodes, const json_t *trials,
				struct ctl_error *ret_error)
{
	uint64_t begin_ms = clock_ms() + PAUSE_MS;
	json_t *trial;
	size_t i;

	json_array_foreach(trials, i, trial) {
		if (field_true(trial, "good"))
			continue;
		clock_sleep((uint64_t)clock_until(begin_ms));
		if (!trial_begin(ctl, trial, nodes, false, ret_error) ||
		    (clock_ms() < begin_ms + ALONE_MS && !trials_await(ctl, trials, ret_error)))
			return false;
	}
	return trials_await(ctl, trials, ret_error);
}

bool fence_check_run(struct ctl *ctl, const json_t *nodes, const json_t *fences,
		     json_t **ret_trials, struct ctl_error *ret_error)
{
	json_t *trials = json_array();
	const json_t *fence, *target;
	bool ok = true;
	size_t i, k;

	json_array_foreach(fences, i, fence)
		json_array_foreach(json_object_get(fence, "targets"), k, target)
			ok = ok &&
			     trials_begin_for_node(ctl, nodes, fence, field_number(target, "node"),
						   trials, ret_error);
	if (ok && trials_await(ctl, trials, ret_error) &&
	    trials_retry_failed(ctl, nodes, trials, ret_error)) {
		*ret_trials = trials;
		return true;
	}
	json_decref(trials);
	return false;
}
