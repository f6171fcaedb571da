/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/way_back.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "domain/edit_private.h"

static void replace_child(xmlNode *parent, const xmlNode *from, const char *name)
{
	xmlNode *old = dom_child(parent, name);
	const xmlNode *new = dom_child(from, name);

	if (new && old)
		dom_copy_after(old, new);
	else if (new)
		dom_copy_into(parent, new);
	edit_drop_node(old);
}

static void replace_attribute(xmlNode *node, const xmlNode *from, const char *name)
{
	if (dom_attr(from, name))
		dom_set_attr(node, name, dom_attr(from, name));
	else
		dom_drop_attr(node, name);
}

static const char *file_of_disk(const xmlNode *disk)
{
	return dom_of(disk, "source", "file") ?: dom_of(disk, "source", "dev");
}

static const char *target_of_disk(const xmlNode *disk)
{
	return dom_of(disk, "target", "dev");
}

static bool is_same_kind(const xmlNode *a, const xmlNode *b)
{
	return strcmp(dom_attr(a, "device") ?: "disk", dom_attr(b, "device") ?: "disk") == 0;
}

/* A disk of the earlier definition, and the present one whose data it gets. */
struct disk_pair {
	xmlNode *former;
	const xmlNode *present;
};

struct disk_pairs {
	struct disk_pair *items;
	size_t n;
};

static bool is_paired(const struct disk_pairs *pairs, const xmlNode *present)
{
	for (size_t i = 0; i < pairs->n; i++)
		if (pairs->items[i].present == present)
			return true;
	return false;
}

static void pair_by(struct disk_pairs *pairs, const xmlNode *devices,
		    const char *(*key_of)(const xmlNode *disk))
{
	for (struct disk_pair *pair = pairs->items; pair < pairs->items + pairs->n; pair++)
		for (const xmlNode *at = dom_child(devices, "disk"); at && !pair->present;
		     at = dom_next(at, "disk"))
			if (key_of(at) && key_of(pair->former) && is_same_kind(at, pair->former) &&
			    strcmp(key_of(at), key_of(pair->former)) == 0 && !is_paired(pairs, at))
				pair->present = at;
}

/* A boot disk whose target and file have both changed is the only one left on either side. */
static void pair_the_last(struct disk_pairs *pairs, const xmlNode *devices)
{
	struct disk_pair *left = NULL;
	const xmlNode *right = NULL;
	size_t n = 0;

	for (size_t i = 0; i < pairs->n; i++)
		if (!pairs->items[i].present) {
			left = &pairs->items[i];
			n++;
		}
	for (const xmlNode *at = dom_child(devices, "disk"); at; at = dom_next(at, "disk"))
		if (!is_paired(pairs, at)) {
			right = at;
			n++;
		}
	if (n == 2 && left && right && is_same_kind(left->former, right) &&
	    dom_child(left->former, "boot") && dom_child(right, "boot"))
		left->present = right;
}

/* Whether a disk may be written, or shared, protects its data, and so goes with them. */
static void take_data(xmlNode *disk, const xmlNode *from)
{
	static const char *const parts[] = { "source", "backingStore", "auth", "encryption",
					     "readonly", "shareable", "transient" };
	static const char *const modes[] = { "type", "cache", "io" };

	replace_attribute(disk, from, "type");
	for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
		replace_child(disk, from, parts[i]);
	for (size_t i = 0; i < ARRAY_SIZE(modes); i++)
		replace_attribute(edit_need_child(disk, "driver"), dom_child(from, "driver"),
				  modes[i]);
}

/* Its address and its place in the boot order are those of other hardware. */
static void add_later_disk(struct hardware *former, const xmlNode *from)
{
	_cleanup_(freep) char *taken = mem_strdup(target_of_disk(from) ?: "");
	char target[HARDWARE_TARGET_SIZE] = "";
	xmlNode *disk;

	snprintf(target, sizeof(target), "%.*s", (int)sizeof(target) - 1, taken);
	while (edit_find_device(former, WIRE__DOM_CHANGE__KIND__DISK, target) &&
	       domain_edit_next_target(target))
		;
	disk = dom_copy_into(former->devices, from);
	if (edit_find_device(former, WIRE__DOM_CHANGE__KIND__DISK, taken) != disk)
		dom_set_attr(edit_need_child(disk, "target"), "dev", target);
	edit_drop_node(dom_child(disk, "address"));
	edit_drop_node(dom_child(disk, "boot"));
}

static void take_disks(struct hardware *former, const struct hardware *present)
{
	struct disk_pairs pairs = { 0 };

	for (xmlNode *at = dom_child(former->devices, "disk"); at; at = dom_next(at, "disk")) {
		pairs.items = mem_resize(pairs.items, pairs.n + 1, sizeof(*pairs.items));
		pairs.items[pairs.n++] = (struct disk_pair){ at, NULL };
	}
	/* An edit may have changed the target of a file, or a snapshot the file of a target. */
	pair_by(&pairs, present->devices, file_of_disk);
	pair_by(&pairs, present->devices, target_of_disk);
	pair_the_last(&pairs, present->devices);
	for (size_t i = 0; i < pairs.n; i++)
		if (pairs.items[i].present)
			take_data(pairs.items[i].former, pairs.items[i].present);
		else
			dom_drop(pairs.items[i].former);
	for (const xmlNode *at = dom_child(present->devices, "disk"); at; at = dom_next(at, "disk"))
		if (!is_paired(&pairs, at))
			add_later_disk(former, at);
	free(pairs.items);
}

void domain_way_back(struct hardware *former, const struct hardware *present)
{
	static const char *const parts[] = { "name", "title", "description", "genid" };

	for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
		replace_child(former->root, present->root, parts[i]);
	if (!former->devices)
		former->devices = edit_need_child(former->root, "devices");
	take_disks(former, present);
}
