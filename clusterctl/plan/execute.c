/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/plan/execute.h"

#include "clusterctl/client/json_field.h"
#include "clusterctl/report/change.h"

/* Migrations that have begun and were not waited for yet, the oldest first: their verdicts. */
struct carrying {
	struct ctl *ctl;
	json_t *begun, *names;
	int exit;
};

static void await_first(struct carrying *carrying)
{
	struct change change = { .name = json_string_value(json_array_get(carrying->names, 0)),
				 .done = "%s was moved" };
	json_t *verdict = json_incref(json_array_get(carrying->begun, 0));
	int exit = change_finish(carrying->ctl, verdict, &change);

	carrying->exit = exit ? exit : carrying->exit;
	json_array_remove(carrying->begun, 0);
	json_array_remove(carrying->names, 0);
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

static bool execute_begin_move(struct carrying *carrying, const char *vm, uint32_t to)
{
	struct ctl_error error = { 0 };
	json_t *verdict = NULL;

	while (!ctl_change(carrying->ctl, live_move_request(vm, to), &verdict, &error)) {
		if (!is_too_early(&error) || !json_array_size(carrying->begun) ||
		    carrying->exit == EXIT_UNKNOWN) {
			carrying->exit = ctl_fail(carrying->ctl, &error);
			return false;
		}
		ctl_error_free(&error);
		await_first(carrying);
	}
	json_array_append_new(carrying->begun, verdict);
	json_array_append_new(carrying->names, json_string(vm));
	return true;
}

int plan_execute(struct ctl *ctl, const struct cluster_model *snapshot, const struct plan *plan)
{
	struct carrying carrying = { .ctl = ctl, .begun = json_array(), .names = json_array() };
	bool json = ctl->json;

	/* The plan was the only JSON document; progress is printed for people. */
	ctl->json = false;
	for (size_t i = 0; i < plan->steps_n && carrying.exit != EXIT_UNKNOWN; i++)
		if (plan->steps[i].kind == PLAN_MOVE &&
		    !execute_begin_move(&carrying, snapshot->vm_names[plan->steps[i].vm],
					plan->steps[i].to))
			break;
	/* Once one wait is given up, all are. */
	while (json_array_size(carrying.begun) && carrying.exit != EXIT_UNKNOWN)
		await_first(&carrying);
	ctl->json = json;
	json_decref(carrying.begun);
	json_decref(carrying.names);
	return carrying.exit;
}
