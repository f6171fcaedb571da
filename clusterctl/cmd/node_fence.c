/* SPDX-License-Identifier: GPL-2.0-or-later */
/* node fence: powers off a node that is still in the ring, after naming the guests that die. */
#include "api/json_field.h"
#include "base/mem.h"
#include "clusterctl/client/confirm.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/change.h"

static json_t *order_for(const json_t *node)
{
	return json_pack("{s:s,s:{s:{s:I,s:b,s:I}}}", "do", "command", "command", "fence_test",
			 "node", field_number(node, "id"), "off", true, "incarnation",
			 field_number(node, "incarnation"));
}

static const char *fate_of(const json_t *vm)
{
	if (field_true(vm, "unmanaged"))
		return "is not managed, and stays off";
	if (field_true(vm, "no_ha"))
		return "is bound to this node, and waits for it";
	if (field_is(vm, "wanted", "stopped"))
		return "is being stopped, and stays off";
	return "boots again on another node, if one can take it";
}

/* The plan comes first, so that nobody is asked about an order that would be refused. */
static bool name_victims(struct ctl *ctl, const json_t *node, struct ctl_error *ret_error)
{
	json_auto_t *verdict = NULL, *vms = NULL;
	const char *name = field_text(node, "name");
	json_t *plan = order_for(node), *vm;
	size_t i, n = 0;

	json_object_set_new(plan, "plan", json_true());
	if (!ctl_change(ctl, plan, &verdict, ret_error) ||
	    !ctl_ask_list(ctl, ctl_request("vms"), &vms, ret_error))
		return false;
	json_array_foreach(vms, i, vm) {
		if (!field_is(vm, "owner_name", name) || field_is(vm, "phase", "off") ||
		    field_is(vm, "phase", "failed"))
			continue;
		if (!n++)
			ctl_say("Powering off %s kills these guests, without a shutdown:", name);
		ctl_say("  %s, which %s", field_text(vm, "name"), fate_of(vm));
	}
	if (!n)
		ctl_say("The cluster has no VM on %s.", name);
	ctl_say("Guests on %s that the cluster does not know are killed, too.", name);
	return true;
}

int cmd_node_fence(struct ctl *ctl, const struct cli_call *call)
{
	const char *name = cli_word(call, 0);
	const struct change change = { .name = name, .done = "%s has left the cluster" };
	_cleanup_(freep) char *question = mem_printf("Power off %s?", name);
	struct ctl_error error = { 0 };
	json_auto_t *node = NULL;

	if (!ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "node", "name", name), &node,
			    &error) ||
	    !name_victims(ctl, node, &error))
		return ctl_fail(ctl, &error);
	if (!cli_has(call, "yes") && !cli_has(call, "plan") &&
	    (!confirm_can_ask("--yes") || !confirm_ask(question, NULL)))
		return EXIT_FAILED;
	return change_run(ctl, order_for(node), &change);
}
