/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * node confirm-dead: the user vouches that a node is off. Nothing checks that, and if it is wrong,
 * two nodes write to the same disks: so the node's name must be typed again.
 */
#include <string.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "clusterctl/client/confirm.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/change.h"

static json_t *request_for(const char *name, json_int_t incarnation)
{
	return json_pack("{s:s,s:{s:{s:s,s:I}}}", "do", "command", "command", "node_dead", "name",
			 name, "incarnation", incarnation);
}

/*
 * Shows which VMs would start elsewhere; false: the command would be refused. The survivor of two
 * nodes has no quorum before the confirmation, and cannot answer.
 */
static bool preview_failover(struct ctl *ctl, const char *name, json_int_t incarnation,
			     struct ctl_error *ret_error)
{
	json_t *request = request_for(name, incarnation), *verdict = NULL;

	json_object_set_new(request, "plan", json_true());
	if (!ctl_change(ctl, request, &verdict, ret_error)) {
		if (ret_error->exit != EXIT_NO_QUORUM)
			return false;
		ctl_error_free(ret_error);
		ctl_say("The effects cannot be previewed, because there is no quorum. In a "
			"two-node cluster, the remaining node will continue alone and start the "
			"VMs of %s. With a disk witness, it must first win that witness", name);
		return true;
	}
	ctl_say("%s", field_text(verdict, "text"));
	json_decref(verdict);
	return true;
}

static bool is_written_again(const char *name)
{
	_cleanup_(freep) char *option = mem_printf("--yes %s-is-off", name);

	if (!confirm_can_ask(option))
		return false;
	ctl_say("The cluster does not verify this. If %s is still running, its VMs will run twice "
		"and destroy their disks: check on the machine itself that its power is off.",
		name);
	return confirm_ask("Type the name of the node to confirm that it is off", name);
}

static bool yes_fits(const struct cli_call *call, const char *name, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *wanted = mem_printf("%s-is-off", name);

	if (!cli_has(call, "yes") || strcmp(cli_value(call, "yes"), wanted) == 0)
		return true;
	*ret_error = ctl_error_make(EXIT_USAGE, "invalid",
				    "--yes must be followed by '%s', not '%s'",
				    wanted, cli_value(call, "yes"));
	return false;
}

int cmd_node_confirm_dead(struct ctl *ctl, const struct cli_call *call)
{
	const char *name = cli_word(call, 0);
	struct change change = { .name = name, .done = "%s is now considered powered off" };
	struct ctl_error error = { 0 };
	json_t *node = NULL;
	json_int_t incarnation;

	if (!yes_fits(call, name, &error) ||
	    !ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "node", "name", name), &node, &error))
		return ctl_fail(ctl, &error);
	/* The confirmation applies only to the incarnation that the user was asked about. */
	incarnation = field_number(node, "incarnation");
	json_decref(node);
	if (!cli_has(call, "yes") && !cli_has(call, "plan")) {
		if (!preview_failover(ctl, name, incarnation, &error))
			return ctl_fail(ctl, &error);
		if (!is_written_again(name))
			return EXIT_FAILED;
	}
	return change_run(ctl, request_for(name, incarnation), &change);
}
