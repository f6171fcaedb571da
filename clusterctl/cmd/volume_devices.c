/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the LUNs that could become volumes, from each node's report of those that it sees. */
#include <string.h>

#include "api/json_field.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/wwid.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/show.h"

struct devices {
	json_t *nodes;   /* as the daemon has them */
	json_t *volumes; /* of the cluster */
	json_t *found;   /* by LUN: [{"wwid", …, "nodes": [{"node_name", "paths", "use", …}]}] */
	json_t *silent;  /* names of nodes that gave no answer */
	size_t answers, own; /* own: disks of one node that are left out */
};

/* ---------------------------------------------------------------- merging */

static json_t *found_of(struct devices *devices, const json_t *lun)
{
	static const char *const same[] = { "wwid", "size_mib", "vendor", "model" };
	json_t *one;
	size_t i;

	json_array_foreach(devices->found, i, one)
		if (strcmp(field_text(one, "wwid"), field_text(lun, "wwid")) == 0)
			return one;
	one = json_pack("{s:s,s:s,s:b,s:[]}", "content", "silent", "what", "", "no_reservations", 0,
			"nodes");
	for (i = 0; i < ARRAY_SIZE(same); i++)
		json_object_set(one, same[i], json_object_get(lun, same[i]));
	json_array_append_new(devices->found, one);
	return one;
}

static void devices_add_lun(struct devices *devices, const char *node, const json_t *lun)
{
	static const char *const inside[] = { "what", "no_reservations", "content" };
	static const char *const here[] = { "paths", "paths_up", "use", "size_mib" };
	json_t *one = found_of(devices, lun), *of_node = json_pack("{s:s}", "node_name", node);

	for (size_t i = 0; i < ARRAY_SIZE(here); i++)
		json_object_set(of_node, here[i], json_object_get(lun, here[i]));
	json_array_append_new(json_object_get(one, "nodes"), of_node);
	/* One node that could read the LUN is enough. */
	for (size_t i = 0; field_is(one, "content", "silent") && i < ARRAY_SIZE(inside); i++)
		json_object_set(one, inside[i], json_object_get(lun, inside[i]));
}

static void devices_merge(struct devices *devices)
{
	json_t *node, *lun;
	size_t i, k;

	json_array_foreach(devices->nodes, i, node) {
		const char *name = field_text(node, "node_name");

		if (!field_true(node, "answered") || *field_text(node, "why"))
			json_array_append_new(devices->silent, json_string(name));
		else
			devices->answers++;
		json_array_foreach(json_object_get(node, "luns"), k, lun)
			devices_add_lun(devices, name, lun);
	}
}

/* A node's local disk, which does not concern the cluster. */
static bool device_is_local(const struct devices *devices, const json_t *one)
{
	const json_t *nodes = json_object_get(one, "nodes");

	if (json_array_size(nodes) > 1 || field_is(one, "content", "volume"))
		return false;
	return devices->answers > 1 || *field_text(json_array_get(nodes, 0), "use");
}

static void leave_out_own(struct devices *devices)
{
	for (size_t i = json_array_size(devices->found); i-- > 0;) {
		if (!device_is_local(devices, json_array_get(devices->found, i)))
			continue;
		json_array_remove(devices->found, i);
		devices->own++;
	}
}

/* ---------------------------------------------------------------- output */

static bool is_volume(const struct devices *devices, const char *wwid)
{
	json_t *volume;
	size_t i;

	json_array_foreach(devices->volumes, i, volume)
		if (wwid_same(field_text(volume, "wwid"), wwid))
			return true;
	return false;
}

/* A LUN's use says more than its content, except for a volume, which its nodes use. */
static char *device_content_text(const struct devices *devices, const json_t *one)
{
	const char *content = field_text(one, "content"), *what = field_text(one, "what");
	json_t *node;
	size_t i;

	if (strcmp(content, "volume") == 0)
		return mem_printf("%s%s", what,
				  is_volume(devices, field_text(one, "wwid")) ? "" : ", removed");
	json_array_foreach(json_object_get(one, "nodes"), i, node)
		if (*field_text(node, "use"))
			return mem_printf("%s on %s", field_text(node, "use"),
					  field_text(node, "node_name"));
	if (field_true(one, "no_reservations"))
		return mem_strdup("no persistent reservations: it cannot be a volume");
	return mem_strdup(strcmp(content, "empty") == 0 ? "empty" : what);
}

static bool device_is_empty(const struct devices *devices, const json_t *one)
{
	_cleanup_(freep) char *text = device_content_text(devices, one);

	return strcmp(text, "empty") == 0;
}

/* "n1 n2", and "n3 (1 of 2 paths)" where some are down. */
static char *device_nodes_text(const json_t *one)
{
	struct buf text = { 0 };
	json_t *node;
	size_t i;

	json_array_foreach(json_object_get(one, "nodes"), i, node) {
		json_int_t paths = field_number(node, "paths"), up = field_number(node, "paths_up");

		buf_printf(&text, "%s%s", i ? " " : "", field_text(node, "node_name"));
		if (up < paths)
			buf_printf(&text, " (%d of %d paths)", (int)up, (int)paths);
	}
	return buf_steal_str(&text);
}

static void row_of_device(struct table *table, const json_t *one, void *context)
{
	_cleanup_(freep) char *nodes = device_nodes_text(one),
			      *what = device_content_text(context, one);
	char size[TEXT_QUANTITY_SIZE];

	table_cell(table, field_text(one, "wwid"));
	table_cell(table, text_format_mib(size, (uint64_t)field_number(one, "size_mib")));
	table_cellf(table, "%s %s", field_text(one, "vendor"), field_text(one, "model"));
	table_cell(table, nodes);
	table_cell(table, what);
}

static int devices_print(struct ctl *ctl, struct devices *devices)
{
	static const char *const columns[] = { "DEVICE", "SIZE", "MODEL", "NODES", "HOLDS", NULL };
	const struct show_list list = {
		.columns = columns,
		.right = 1 << 1,
		.row = row_of_device,
		.context = devices,
		.empty = "The nodes see no shared LUN. An iSCSI LUN appears only after the nodes "
			 "log in to its target, which they do when you run clusterctl volume add "
			 "NAME --device WWID --iscsi …",
	};
	_cleanup_(freep) char *silent = show_texts(devices->silent);
	int exit = show_records(ctl, &list, devices->found);
	const json_t *one;
	size_t i;

	if (*silent)
		ctl_say("No answer from %s.", silent);
	if (devices->own)
		ctl_say("Disks that only one node sees are hidden: use --all to show them.");
	json_array_foreach(devices->found, i, one) {
		if (!device_is_empty(devices, one))
			continue;
		ctl_say("To create a volume on an empty LUN: clusterctl volume add NAME --device "
			"%s --format", field_text(one, "wwid"));
		break;
	}
	return exit;
}

int cmd_volume_devices(struct ctl *ctl, const struct cli_call *call)
{
	struct devices devices = { .found = json_array(), .silent = json_array() };
	struct ctl_error error = { 0 };
	int exit;

	if (!ctl_ask_list(ctl, ctl_request("devices"), &devices.nodes, &error) ||
	    !ctl_ask_list(ctl, ctl_request("volumes"), &devices.volumes, &error)) {
		exit = ctl_fail(ctl, &error);
	} else {
		devices_merge(&devices);
		if (!cli_has(call, "all"))
			leave_out_own(&devices);
		exit = ctl->json ? ctl_print_json(json_pack("{s:O,s:O}", "devices", devices.found,
							    "silent", devices.silent))
				 : devices_print(ctl, &devices);
	}
	json_decref(devices.nodes);
	json_decref(devices.volumes);
	json_decref(devices.found);
	json_decref(devices.silent);
	return exit;
}
