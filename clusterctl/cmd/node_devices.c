/* SPDX-License-Identifier: GPL-2.0-or-later */
/* node devices: the PCI and USB devices that the nodes report, and who uses them. */
#include "api/json_field.h"
#include "base/buf.h"
#include "base/mem.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/show.h"

/* ---------------------------------------------------------------- VMs */

static void add_user(json_t *users, const char *id, json_t *vm)
{
	if (!json_object_get(users, id))
		json_object_set_new(users, id, json_object());
	json_object_set(json_object_get(users, id), field_text(vm, "name"), vm);
}

static void add_users_of(json_t *users, json_t *vm, const json_t *hardware)
{
	const json_t *item;
	size_t i;

	json_array_foreach(json_object_get(hardware, "devices"), i, item) {
		const char *line = json_string_value(item) ?: "";

		if (strncmp(line, "hostdev optional ", strlen("hostdev optional ")) == 0)
			add_user(users, line + strlen("hostdev optional "), vm);
		else if (strncmp(line, "hostdev ", strlen("hostdev ")) == 0)
			add_user(users, line + strlen("hostdev "), vm);
	}
	json_array_foreach(json_object_get(hardware, "nics"), i, item)
		if (field_is(item, "kind", "hostdev"))
			add_user(users, field_text(item, "source"), vm);
}

/* By the id of a device: the VMs that have it, by their names. */
static json_t *find_users(const json_t *vms)
{
	json_t *users = json_object(), *vm;
	size_t i;

	json_array_foreach(vms, i, vm) {
		add_users_of(users, vm, json_object_get(vm, "essence"));
		add_users_of(users, vm, json_object_get(vm, "live"));
	}
	return users;
}

/* A definition names a device on whichever node the VM runs. */
static void attach_users(json_t *device, const char *node, const json_t *users)
{
	json_t *vms = json_array(), *vm;
	const char *name;

	json_object_foreach(json_object_get(users, field_text(device, "id")), name, vm)
		json_array_append_new(vms, json_pack("{s:s,s:b}", "name", name, "here",
						     field_is(vm, "owner_name", node) &&
							     !field_is(vm, "phase", "off") &&
							     !field_is(vm, "phase", "failed")));
	json_object_set_new(device, "vms", vms);
}

/* ---------------------------------------------------------------- obstacles */

/* The kernel gives a whole IOMMU group to a guest, or nothing of it. NULL: nothing hinders. */
static char *obstacle_of(const json_t *device, const json_t *all)
{
	bool is_pci = strncmp(field_text(device, "id"), "pci ", strlen("pci ")) == 0;
	const char *group = field_text(device, "iommu_group");
	const json_t *other;
	size_t i;

	if (is_pci && !*group)
		return mem_strdup("it has no IOMMU group");
	json_array_foreach(all, i, other) {
		const char *driver = field_text(other, "driver");

		if (other != device && field_is(other, "id", field_text(device, "id")))
			return mem_strdup("the node has several with this id");
		if (other != device && is_pci && field_is(other, "iommu_group", group) &&
		    *driver && !field_true(other, "ready") && strcmp(driver, "pci-stub") != 0)
			return mem_printf("%s in its IOMMU group is bound to %s",
					  field_text(other, "id"), driver);
	}
	return field_true(device, "ready") ? NULL : mem_strdup("it is not bound to vfio-pci");
}

/* ---------------------------------------------------------------- output */

static void row_of_host_device(struct table *table, const json_t *device, void *context)
{
	_cleanup_(buf_free) struct buf use = { 0 };
	const json_t *vm;
	size_t i;

	if (*field_text(device, "use"))
		buf_printf(&use, "the node: %s", field_text(device, "use"));
	json_array_foreach(json_object_get(device, "vms"), i, vm)
		buf_printf(&use, "%sVM %s%s", use.len ? "; " : "", field_text(vm, "name"),
			   field_true(vm, "here") ? "" : " (not running here)");
	table_cell(table, field_text(device, "node_name"));
	table_cell(table, field_text(device, "id"));
	table_cell(table, field_text(device, "iommu_group"));
	table_cell_toned(table, *field_text(device, "use") ? TABLE_WARN : TABLE_PLAIN,
			 buf_str(&use));
	table_cell(table, field_text(device, "obstacle"));
	table_cell(table, field_text(device, "name"));
}

static void add_node_devices(json_t *list, json_t *problems, const char *node,
			     const json_t *answer, const json_t *users)
{
	json_t *all = json_object_get(answer, "host_devices"), *device;
	size_t i;

	if (!all || *field_text(answer, "why"))
		json_array_append_new(problems, json_sprintf("the devices of %s are not known: %s",
			node, !answer ? "it is not in the cluster now"
			      : all   ? field_text(answer, "why")
				      : "it has not answered, or its version is too old"));
	if (field_number(answer, "left_out"))
		json_array_append_new(problems, json_sprintf("%s has %lld more devices than are "
			"listed: see lspci there", node, field_number(answer, "left_out")));
	json_array_foreach(all, i, device) {
		_cleanup_(freep) char *obstacle = obstacle_of(device, all);

		json_object_set_new(device, "node_name", json_string(node));
		json_object_set_new(device, "obstacle", json_string(obstacle ?: ""));
		attach_users(device, node, users);
		json_array_append(list, device);
	}
}

int cmd_node_devices(struct ctl *ctl, const struct cli_call *call)
{
	static const char *const columns[] = { "NODE",     "DEVICE", "GROUP", "USED BY",
					       "OBSTACLE", "NAME",   NULL };
	json_auto_t *nodes = NULL, *answers = NULL, *vms = NULL, *users = NULL;
	json_auto_t *list = json_array(), *problems = json_array();
	const char *name = cli_word(call, 0);
	struct ctl_error error = { 0 };
	const json_t *item;
	size_t i;
	int exit;

	if (!(name ? ctl_ask(ctl, json_pack("{s:s,s:s}", "do", "node", "name", name), &nodes,
			     &error)
		   : ctl_ask_list(ctl, ctl_request("nodes"), &nodes, &error)) ||
	    !ctl_ask_list(ctl, ctl_request("host-devices"), &answers, &error) ||
	    !ctl_ask_list(ctl, ctl_request("vms"), &vms, &error))
		return ctl_fail(ctl, &error);
	users = find_users(vms);
	json_array_foreach(nodes, i, item)
		if (name || !field_true(item, "witness"))
			add_node_devices(list, problems, field_text(item, "name"),
					 field_find(answers, "node_name", field_text(item, "name")),
					 users);
	if (ctl->json)
		return ctl_print_json(json_pack("{s:O,s:O}", "devices", list, "problems",
						problems));
	exit = show_records(ctl, &(struct show_list){ .columns = columns, .row = row_of_host_device,
						      .empty = "No PCI or USB device was reported.",
						      .undated = true }, list);
	fflush(stdout);
	json_array_foreach(problems, i, item)
		ctl_warn("%s", json_string_value(item));
	return exit;
}
