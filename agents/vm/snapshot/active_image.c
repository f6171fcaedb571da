/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/snapshot/active_image.h"

#include <libvirt/libvirt-qemu.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

/* NULL: there is no list. */
static json_t *monitor_list(virDomainPtr domain, const char *command)
{
	json_t *answer = NULL, *list;
	char *text = NULL;

	/* Counters of 64 bits do not fit jansson's integers. */
	if (virDomainQemuMonitorCommand(domain, command, &text, 0) == 0)
		answer = json_loads(text, JSON_DECODE_INT_AS_REAL, NULL);
	list = json_object_get(answer, "return");
	list = json_is_array(list) ? json_incref(list) : NULL;
	json_decref(answer);
	free(text);
	return list;
}

/* "parent" leads through filters and the format to the file; "backing" would lead below it. */
static bool disk_is_on(const json_t *disk, const json_t *nodes, const char *path)
{
	const json_t *node;
	size_t i;

	while (json_object_get(disk, "parent"))
		disk = json_object_get(disk, "parent");
	json_array_foreach(nodes, i, node) {
		const char *file = json_string_value(json_object_get(node, "file"));

		if (file && strcmp(file, path) == 0 &&
		    json_equal(json_object_get(node, "node-name"),
			       json_object_get(disk, "node-name")))
			return true;
	}
	return false;
}

json_t *active_image_nodes(virDomainPtr domain)
{
	return monitor_list(
		domain, "{\"execute\":\"query-named-block-nodes\",\"arguments\":{\"flat\":true}}");
}

int active_image_is(virDomainPtr domain, const char *path)
{
	json_t *disks = monitor_list(domain, "{\"execute\":\"query-blockstats\"}");
	json_t *nodes = active_image_nodes(domain);
	int r = disks && nodes ? 0 : -1;

	for (size_t i = 0; r == 0 && i < json_array_size(disks); i++)
		r = disk_is_on(json_array_get(disks, i), nodes, path);
	json_decref(disks);
	json_decref(nodes);
	return r;
}
