/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/plan/execute.h"

#include <stdio.h>

#include "api/json_field.h"
#include "clusterctl/report/change.h"

/* Migrations that have begun and were not waited for yet, the oldest first: their verdicts. */
struct execution {
	struct ctl *ctl;
	json_t *begun, *names;
	int exit;
};

static void await_first(struct execution *execution)
{
	struct change change = { .name = json_string_value(json_array_get(execution->names, 0)),
				 .done = "%s was moved" };
	json_t *verdict = json_incref(json_array_get(execution->begun, 0));
	int exit = change_finish(execution->ctl, verdict, &change);

	execution->exit = exit ? exit : execution->exit;
	json_array_remove(execution->begun, 0);
	json_array_remove(execution->names, 0);
}

static json_t *live_move_request(const char *vm, uint32_t to)
{
	return json_pack("{s:s, s:{s:{s:s, s:i, s:s}}}", "do", "command", "command", "vm_move",
			 "name", vm, "to", (int)to, "how", "live");
}

/* Refusals of a migration that must wait for earlier ones. */
static bool is_too_early(const struct ctl_error *error)
{
	return strcmp(error->code, "no-capacity") == 0 || strcmp(error->code, "busy") == 0 ||
	       strcmp(error->code, "wrong-state") == 0;
}

static bool execute_begin_move(struct execution *execution, const char *vm, uint32_t to)
{
	struct ctl_error error = { 0 };
	json_t *verdict = NULL;

	while (!ctl_change(execution->ctl, live_move_request(vm, to), &verdict, &error)) {
		if (!is_too_early(&error) || !json_array_size(execution->begun) ||
		    execution->exit == EXIT_UNKNOWN) {
			execution->exit = ctl_fail(execution->ctl, &error);
			return false;
		}
		ctl_error_free(&error);
		await_first(execution);
	}
	json_array_append_new(execution->begun, verdict);
	json_array_append_new(execution->names, json_string(vm));
	return true;
}

int plan_execute(struct ctl *ctl, const struct cluster_model *snapshot, const struct plan *plan)
{
	struct execution execution = { .ctl = ctl, .begun = json_array(), .names = json_array() };
	bool json = ctl->json;

	/* The plan is on stdout, and must come before the progress on stderr, also in a pipe. */
	fflush(stdout);
	/* The plan was the only JSON document; progress is printed for people. */
	ctl->json = false;
	for (size_t i = 0; i < plan->steps_n && execution.exit != EXIT_UNKNOWN; i++)
		if (plan->steps[i].kind == PLAN_MOVE &&
		    !execute_begin_move(&execution, snapshot->vm_names[plan->steps[i].vm],
					plan->steps[i].to))
			break;
	/* Once one wait is given up, all are. */
	while (json_array_size(execution.begun) && execution.exit != EXIT_UNKNOWN)
		await_first(&execution);
	ctl->json = json;
	json_decref(execution.begun);
	json_decref(execution.names);
	return execution.exit;
}
