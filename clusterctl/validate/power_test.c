/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/validate/power_test.h"

#include <string.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "clusterctl/client/arguments.h"
#include "clusterctl/client/confirm.h"
#include "clusterctl/client/wait_operation.h"
#include "clusterctl/validate/fence_check.h"

/* The cluster does not know what else runs on the node, so the user must confirm. */
static int confirm_power_test(struct ctl *ctl, const char *node, const char *what)
{
	_cleanup_(freep) char *option = mem_printf("--yes %s", node);
	const char *yes = cli_value(ctl->call, "yes");
	struct ctl_error error = { 0 };
	json_int_t id;

	if (!arguments_node_id(ctl, node, &id, &error))
		return ctl_fail(ctl, &error);
	if (yes && strcmp(yes, node) == 0)
		return EXIT_OK;
	if (yes) {
		ctl_say("%s: --yes must be followed by '%s', not '%s'", ctl_cli.program, node, yes);
		return EXIT_USAGE;
	}
	if (!confirm_can_ask(option))
		return EXIT_FAILED;
	ctl_say("%s %s. No VM that the cluster manages is on the node. Anything else that runs "
		"there will be killed, including VMs with managed=no", node, what);
	return confirm_ask("Type the name of the node again to confirm",
			   node) ? EXIT_OK : EXIT_FAILED;
}

/* device "": its watchdog. */
static int power_test_device(struct ctl *ctl, const char *node, const char *device)
{
	json_t *request = json_pack("{s:s,s:{s:{s:s,s:s}}}", "do", "command", "command",
				    "node_rehearse", "name", node, "device", device);
	json_t *verdict = NULL, *operation = NULL;
	struct ctl_error error = { 0 };
	json_int_t op;

	if (!ctl_change(ctl, request, &verdict, &error))
		return ctl_fail(ctl, &error);
	op = field_number(verdict, "op");
	json_decref(verdict);
	ctl_say("%s is %s%s: operation %" JSON_INTEGER_FORMAT, node,
		*device ? "being power-cycled by " : "being reset by its watchdog", device, op);
	if (!wait_operation(ctl, op, &operation, &error))
		return ctl_fail(ctl, &error);
	ctl_say("%s %s", node, field_text(operation, "text"));
	json_decref(operation);
	return EXIT_OK;
}

/* ---------------------------------------------------------------- its fence devices */

static json_t *devices_of(const json_t *fences, json_int_t node)
{
	json_t *own = json_array();
	const json_t *fence, *target;
	size_t i, k;

	json_array_foreach(fences, i, fence)
		json_array_foreach(json_object_get(fence, "targets"), k, target)
			if (field_number(target, "node") == node)
				json_array_append(own, (json_t *)fence);
	return own;
}

/* Each device is first asked for its node's state: one that does not answer switches nothing. */
static int switch_by_each(struct ctl *ctl, const char *node, const json_t *nodes,
			  const json_t *fences)
{
	struct ctl_error error = { 0 };
	json_t *trials = NULL;
	const json_t *fence;
	int exit = EXIT_OK;
	size_t i;

	if (!json_array_size(fences)) {
		error = ctl_error_make(EXIT_NO_SUCH, "no-such",
				       "%s has no fence device; add one with clusterctl fence add",
				       node);
		return ctl_fail(ctl, &error);
	}
	if (!fence_check_run(ctl, nodes, fences, &trials, &error))
		return ctl_fail(ctl, &error);
	json_decref(trials);
	json_array_foreach(fences, i, fence)
		if (exit == EXIT_OK)
			exit = power_test_device(ctl, node, field_text(fence, "name"));
	return exit;
}

static int switch_off_and_on(struct ctl *ctl, const char *node)
{
	json_t *nodes = NULL, *fences = NULL, *own;
	struct ctl_error error = { 0 };
	int exit;

	if (!ctl_ask_list(ctl, ctl_request("nodes"), &nodes, &error) ||
	    !ctl_ask_list(ctl, ctl_request("fences"), &fences, &error)) {
		json_decref(nodes);
		return ctl_fail(ctl, &error);
	}
	own = devices_of(fences, ctl_node_id(nodes, node));
	exit = switch_by_each(ctl, node, nodes, own);
	json_decref(own);
	json_decref(fences);
	json_decref(nodes);
	return exit;
}

int power_test_run(struct ctl *ctl)
{
	const char *off = cli_value(ctl->call, "switch"), *reset = cli_value(ctl->call, "reset");
	int exit = EXIT_OK;

	/* The reset comes first: it needs an armed watchdog, and arming takes time after a boot. */
	if (reset)
		exit = confirm_power_test(
			ctl, reset,
			"will stop feeding its watchdog, which then resets the node");
	if (reset && exit == EXIT_OK)
		exit = power_test_device(ctl, reset, "");
	if (off && exit == EXIT_OK)
		exit = confirm_power_test(ctl, off,
					  "will be powered off and on by each of its fence "
					  "devices");
	if (off && exit == EXIT_OK)
		exit = switch_off_and_on(ctl, off);
	return exit;
}
