/* SPDX-License-Identifier: GPL-2.0-or-later */
/* network: names for the VLANs of switches, and the cards that follow them. */
#include "api/json_field.h"
#include "base/mem.h"
#include "clusterctl/client/arguments.h"
#include "clusterctl/client/wait_operation.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/change.h"
#include "clusterctl/report/show.h"
#include "clusterctl/vm/networks.h"
#include "messages/network.h"

/* ---------------------------------------------------------------- list and show */

static void cell_vlan(struct table *table, const json_t *network)
{
	if (field_number(network, "vlan"))
		table_cellf(table, "%" JSON_INTEGER_FORMAT, field_number(network, "vlan"));
	else
		table_cell(table, "untagged");
}

static void cell_proven_on(struct table *table, const json_t *network)
{
	_cleanup_(freep) char *proven = show_texts(json_object_get(network, "proven_on"));
	_cleanup_(freep) char *broken = show_texts(json_object_get(network, "broken_on"));
	_cleanup_(freep) char *unknown = show_texts(json_object_get(network, "unknown_on"));

	if (!field_true(network, "proof"))
		table_cell(table, "not probed");
	else
		table_cellf(table, "%s%s%s%s%s", *proven ? proven : "none",
			    *broken ? "; BROKEN on " : "", broken, *unknown ? "; unknown on " : "",
			    unknown);
}

static void row_of_network(struct table *table, const json_t *network, void *context)
{
	table_cell(table, field_text(network, "name"));
	table_cell(table, field_text(network, "switch"));
	cell_vlan(table, network);
	table_cellf(table, "%" JSON_INTEGER_FORMAT, field_number(network, "vms"));
	cell_proven_on(table, network);
}

int cmd_network_list(struct ctl *ctl, const struct cli_call *call)
{
	static const char *const columns[] = { "NETWORK", "SWITCH", "VLAN", "VMS", "PROVEN ON",
					       NULL };

	return show_list(ctl, &(struct show_list){
		.verb = "networks", .columns = columns, .right = 1 << 2 | 1 << 3,
		.row = row_of_network, .undated = true,
		.empty = "There are no networks. Add one with clusterctl network add.",
	});
}

/* part: "essence" for the definition, or "live". */
static const json_t *vm_cards(const json_t *vm, const char *part)
{
	return json_object_get(json_object_get(vm, part), "nics");
}

static bool vm_is_on(const json_t *vm, const char *network)
{
	return field_find(vm_cards(vm, "essence"), "net", network) ||
	       field_find(vm_cards(vm, "live"), "net", network);
}

/* The names of the VMs with a card on the network, for free(); NULL: they could not be asked. */
static char *ask_users(struct ctl *ctl, const char *name, struct ctl_error *ret_error)
{
	json_auto_t *vms = NULL, *names = json_array();
	const json_t *vm;
	size_t i;

	if (!ctl_ask_list(ctl, ctl_request("vms"), &vms, ret_error))
		return NULL;
	json_array_foreach(vms, i, vm)
		if (vm_is_on(vm, name))
			json_array_append(names, json_object_get(vm, "name"));
	return show_texts(names);
}

int cmd_network_show(struct ctl *ctl, const struct cli_call *call)
{
	_cleanup_(table_freep) struct table *table = table_new_plain(2);
	_cleanup_(freep) char *users = NULL, *behind = NULL;
	struct ctl_error error = { 0 };
	json_auto_t *network = NULL;

	if (!networks_ask_one(ctl, cli_word(call, 0), &network, &error))
		return ctl_fail(ctl, &error);
	if (ctl->json)
		return ctl_print_json(json_incref(network));
	users = ask_users(ctl, cli_word(call, 0), &error);
	if (!users)
		return ctl_fail(ctl, &error);
	behind = show_texts(json_object_get(network, "behind"));
	show_line(table, "Name", field_text(network, "name"));
	show_linef(table, "Switch", "%s (bridge %s)", field_text(network, "switch"),
		   field_text(network, "bridge"));
	table_cell(table, "VLAN");
	cell_vlan(table, network);
	show_line(table, "Proof", field_true(network, "proof") ? "yes" : "no");
	table_cell(table, "Proven on");
	cell_proven_on(table, network);
	show_line(table, "VMs", *users ? users : "none");
	show_line(table, "Not yet moved", behind);
	table_write(table, stdout, ctl->colour);
	return EXIT_OK;
}

/* ---------------------------------------------------------------- add and remove */

/* Takes the changes over. */
static json_t *network_request(const struct cli_call *call, const char *what, json_t *changes)
{
	return json_pack("{s:s,s:{s:{s:s,s:s,s:o}}}", "do", "command", "command", "network_set",
			 "what", what, "name", cli_word(call, 0), "changes", changes);
}

int cmd_network_add(struct ctl *ctl, const struct cli_call *call)
{
	struct change change = { .name = cli_word(call, 0), .done = "the network %s is added" };
	json_t *changes = json_array();

	arguments_add_change(changes, "switch", cli_value(call, "switch"));
	arguments_add_change(changes, "vlan", cli_value(call, "vlan"));
	arguments_add_change(changes, "proof", cli_has(call, "no-proof") ? "no" : NULL);
	return change_run(ctl, network_request(call, "add", changes), &change);
}

int cmd_network_remove(struct ctl *ctl, const struct cli_call *call)
{
	struct change change = { .name = cli_word(call, 0), .done = "the network %s is removed" };

	return change_run(ctl, network_request(call, "remove", json_array()), &change);
}

/* ---------------------------------------------------------------- a change, and its cards */

/* Waits for the change of one card. False: the daemon's answer is not known, so all ends. */
static bool await_move(struct ctl *ctl, const char *vm, json_int_t op, struct ctl_error *ret_error)
{
	json_auto_t *operation = NULL;

	if (op && !wait_operation(ctl, op, &operation, ret_error))
		return false;
	if (op && !field_is(operation, "outcome", "done"))
		ctl_warn("%s was not moved: %s", vm, field_text(operation, "text"));
	else if (op)
		ctl_say("%s", field_text(operation, "text"));
	return true;
}

/* Begins to move the cards of a VM. Its last operation is noted in `begun` under its name. */
static bool move_cards(struct ctl *ctl, const char *network, const json_t *vm, json_t *begun,
		       struct ctl_error *ret_error)
{
	const json_t *running = field_true(vm, "pending_restart") ? vm_cards(vm, "live") : NULL;
	const char *name = field_text(vm, "name");
	const json_t *card;
	size_t i;

	json_array_foreach(vm_cards(vm, "essence"), i, card) {
		const char *mac = field_text(card, "mac");
		const json_t *now = running ? field_find(running, "mac", mac) : card;
		/* A card that is to join the network at the next start does not join it early. */
		bool waits = !field_is(now, "net", network);
		json_auto_t *verdict = NULL;

		if (!field_is(card, "net", network) ||
		    (!field_true(card, "behind") && (waits || !field_true(now, "behind"))))
			continue;
		if (!await_move(ctl, name, field_number(begun, name), ret_error))
			return false;
		json_object_del(begun, name);
		if (ctl_change(ctl, json_pack("{s:s,s:s,s:s,s:s,s:b}", "do", "vm-nic-set",
					      "name", name, "mac", mac, "net", network,
					      "next_start", waits),
			       &verdict, ret_error)) {
			json_object_set(begun, name, json_object_get(verdict, "op"));
			if (!field_number(verdict, "op"))
				ctl_say("%s", field_text(verdict, "text"));
			continue;
		}
		if (exit_ends_all(ret_error->exit))
			return false;
		ctl_warn("%s was not moved: %s", name, ret_error->text);
		ctl_error_free(ret_error);
	}
	return true;
}

/* Whether the running guest has a card on the network that its definition has elsewhere. */
static bool waits_for_restart(const json_t *vm, const char *network)
{
	const json_t *card;
	size_t i;

	json_array_foreach(vm_cards(vm, "live"), i, card)
		if (field_is(card, "net", network) &&
		    !field_is(field_find(vm_cards(vm, "essence"), "mac", field_text(card, "mac")),
			      "net", network))
			return true;
	return false;
}

/* All VMs begin before the first is awaited, because the network is split until the last ends. */
static bool move_vms(struct ctl *ctl, const char *network, struct ctl_error *ret_error)
{
	json_auto_t *vms = NULL, *begun = json_object();
	const char *name;
	json_t *item;
	size_t i;

	if (!ctl_ask_list(ctl, ctl_request("vms"), &vms, ret_error))
		return false;
	json_array_foreach(vms, i, item) {
		if (waits_for_restart(item, network))
			ctl_warn("a card of %s leaves the network at its next start, and does not "
				 "follow it until then", field_text(item, "name"));
		if (!move_cards(ctl, network, item, begun, ret_error))
			return false;
	}
	json_object_foreach(begun, name, item)
		if (ctl->wait && !await_move(ctl, name, json_integer_value(item), ret_error))
			return false;
	return true;
}

/* The work beside which the cluster refuses to change the VM's card now; NULL: none. */
static const char *work_against_move(const json_t *vm)
{
	const char *request = field_is(vm, "phase", "run") ? "hot-plug" : "edit";
	const json_t *work;
	size_t i;

	json_array_foreach(json_object_get(vm, "refused"), i, work)
		if (field_lists(json_object_get(work, "requests"), request))
			return field_text(work, "reason");
	return NULL;
}

static bool plan_moves(struct ctl *ctl, const json_t *network, struct ctl_error *ret_error)
{
	json_auto_t *wanted = arguments_object(ctl->call, 1);
	const char *vlan = json_string_value(json_object_get(wanted, "vlan"));
	bool moves = (vlan && strtol(vlan, NULL, 10) != field_number(network, "vlan")) ||
		     (json_object_get(wanted, "switch") &&
		      !field_is(wanted, "switch", field_text(network, "switch")));
	json_auto_t *vms = NULL, *moving = json_array();
	_cleanup_(freep) char *names = NULL;
	const json_t *vm;
	size_t i;

	if ((moves || json_array_size(json_object_get(network, "behind"))) &&
	    !ctl_ask_list(ctl, ctl_request("vms"), &vms, ret_error))
		return false;
	json_array_foreach(vms, i, vm) {
		const char *name = field_text(vm, "name"), *work = work_against_move(vm);

		if (moves ? !vm_is_on(vm, field_text(network, "name"))
			  : !field_lists(json_object_get(network, "behind"), name))
			continue;
		if (!work && waits_for_restart(vm, field_text(network, "name")))
			work = "a change of its cards waits for its restart";
		if (work)
			ctl_warn("The cards of %s would stay behind, because %s. The command would "
				 "fail after it has changed the rest.", name, work);
		else
			json_array_append_new(moving, json_string(name));
	}
	names = show_texts(moving);
	if (*names)
		ctl_warn("The cards of these VMs would move, also in running guests: %s", names);
	return true;
}

int cmd_network_set(struct ctl *ctl, const struct cli_call *call)
{
	const char *name = cli_word(call, 0);
	struct change change = { .name = name, .done = "the network %s is changed" };
	json_t *request = network_request(call, "change", arguments_changes(call, 1));
	json_auto_t *verdict = NULL, *network = NULL;
	bool is_plan = cli_has(call, "plan");
	_cleanup_(freep) char *behind = NULL;
	struct ctl_error error = { 0 };

	if (!ctl_change(ctl, change_or_plan(ctl, request), &verdict, &error) ||
	    (!is_plan && !move_vms(ctl, name, &error)) ||
	    !networks_ask_one(ctl, name, &network, &error) ||
	    (is_plan && !plan_moves(ctl, network, &error)))
		return ctl_fail(ctl, &error);
	behind = show_texts(json_object_get(network, "behind"));
	if (is_plan || !ctl->wait || !*behind)
		return change_finish(ctl, json_incref(verdict), &change);
	error = ctl_error_make(EXIT_FAILED, "failed", MSG_NETWORK_BEHIND, name, behind, name);
	return ctl_fail(ctl, &error);
}
