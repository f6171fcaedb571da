/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm backup now and cancel. */
#include "api/json_field.h"
#include "clusterctl/backup/forecast.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/change.h"
#include "clusterctl/report/snapshot_steps.h"

static bool backup_may_begin(struct ctl *ctl, const char *name, struct ctl_error *ret_error)
{
	_cleanup_(json_decrefp) json_t *vm = NULL;

	return ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "vm", "name", name), &vm,
			      ret_error) &&
	       snapshot_steps_point_may_fit(vm, ret_error);
}

int cmd_vm_backup_now(struct ctl *ctl, const struct cli_call *call)
{
	const struct change change = { .name = cli_word(call, 0), .done = "%s is backed up" };
	json_t *request = json_pack("{s:s,s:s,s:b,s:b}", "do", "vm-backup", "name", change.name,
				    "freeze", !cli_has(call, "no-freeze"), "full",
				    cli_has(call, "full"));
	struct ctl_error error = { 0 };
	json_t *verdict = NULL;

	if (!ctl_change(ctl, change_or_plan(ctl, request), &verdict, &error))
		return ctl_fail(ctl, &error);
	if (cli_has(call, "plan") && !backup_may_begin(ctl, change.name, &error)) {
		json_decref(verdict);
		return ctl_fail(ctl, &error);
	}
	/* Only now, so that a store that hangs on this machine prevents no backup. */
	forecast_removals(ctl, change.name);
	return change_conclude(ctl, verdict, &change);
}

int cmd_vm_backup_cancel(struct ctl *ctl, const struct cli_call *call)
{
	const struct change change = { .name = cli_word(call, 0), .cancels = true,
				       .done = "the backup of %s is cancelled" };

	return change_run(
		ctl,
		json_pack("{s:s,s:s,s:b}", "do", "vm-backup", "name", change.name, "cancel", true),
		&change);
}
