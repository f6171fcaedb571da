/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/prerequisites.h"

#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/definition.h"
#include "domain/edit_private.h"
#include "domain/hardware.h"
#include "domain/hardware_read.h"
#include "wire/message.h"

static void prerequisite_add(struct prerequisites *list, struct prerequisite item)
{
	item.name = mem_strdup(item.name);
	item.target = mem_strdup(item.target ? item.target : "");
	list->items = mem_resize(list->items, list->n + 1, sizeof(*list->items));
	list->items[list->n++] = item;
}

static void prerequisite_add_named(struct prerequisites *list, enum prerequisite_kind kind,
				   const char *role, const char *name)
{
	/* QEMU finds a file without a directory among its own. */
	if (name && *name && (kind != PREREQUISITE_FILE || *name == '/'))
		prerequisite_add(list, (struct prerequisite){ .kind = kind, .name = (char *)name,
							      .role = role });
}

static void prerequisites_of_disk(struct prerequisites *list, const xmlNode *disk)
{
	bool is_drive = dom_attr_is(disk, "device", "cdrom");

	list->has_only_media &= is_drive;
	for (const xmlNode *image = disk; image; image = dom_child(image, "backingStore")) {
		const char *type = dom_attr(image, "type") ?: "file";
		_cleanup_(buf_free) struct buf name = { 0 };
		struct prerequisite item = {
			.kind = image == disk && !is_drive ? PREREQUISITE_DISK : PREREQUISITE_FILE,
			.target = (char *)dom_of(disk, "target", "dev"),
			.role = image != disk ? "backing file" : is_drive ? "CD image" : "disk",
			.optional = dom_attr_is(dom_child(disk, "source"), "startupPolicy",
						"optional"),
		};

		hardware_read_disk_source(dom_child(image, "source"), type, &name);
		item.name = (char *)buf_str(&name);
		if (strcmp(type, "volume") == 0)
			item.kind = PREREQUISITE_POOLED;
		else if (image == disk && is_drive && strcmp(type, "file") == 0)
			item.kind = PREREQUISITE_MEDIUM;
		if (item.kind == PREREQUISITE_POOLED ? name.len > 0 : item.name[0] == '/')
			prerequisite_add(list, item);
	}
}

static void prerequisites_of_nic(struct prerequisites *list, const xmlNode *nic)
{
	const xmlNode *source = dom_child(nic, "source");

	/* A running guest shows the bridge of its network, too. */
	if (dom_attr(source, "network"))
		prerequisite_add_named(list, PREREQUISITE_NETWORK, "network",
				       dom_attr(source, "network"));
	else if (dom_attr_is(nic, "type", "bridge"))
		prerequisite_add_named(list, PREREQUISITE_INTERFACE, "bridge",
				       dom_attr(source, "bridge"));
	else if (dom_attr_is(nic, "type", "direct"))
		prerequisite_add_named(list, PREREQUISITE_INTERFACE, "interface",
				       dom_attr(source, "dev"));
}

void domain_prerequisites(const struct hardware *hardware, struct prerequisites *ret)
{
	static const struct {
		const char *element, *role;
	} boot_files[] = { { "kernel", "kernel" }, { "initrd", "initrd" },
			   { "dtb", "device tree" }, { "loader", "firmware" } };
	const xmlNode *os = dom_child(hardware->root, "os");

	*ret = (struct prerequisites){ .has_only_media = !dom_child(os, "kernel") };
	for (const xmlNode *at = dom_element(hardware->devices); at; at = dom_element_next(at)) {
		if (dom_is(at, "disk"))
			prerequisites_of_disk(ret, at);
		else if (dom_is(at, "interface"))
			prerequisites_of_nic(ret, at);
		else if (dom_is(at, "emulator"))
			prerequisite_add_named(ret, PREREQUISITE_FILE, "emulator", dom_text(at));
		else if (dom_is(at, "filesystem"))
			prerequisite_add_named(ret, PREREQUISITE_FILE, "directory",
					       dom_of(at, "source", "dir"));
		prerequisite_add_named(ret, PREREQUISITE_FILE, "ROM", dom_of(at, "rom", "file"));
	}
	for (size_t i = 0; i < ARRAY_SIZE(boot_files); i++)
		prerequisite_add_named(ret, PREREQUISITE_FILE, boot_files[i].role,
				       dom_text(dom_child(os, boot_files[i].element)));
	for (const xmlNode *table = dom_child(dom_child(os, "acpi"), "table"); table;
	     table = dom_next(table, "table"))
		prerequisite_add_named(ret, PREREQUISITE_FILE, "ACPI table", dom_text(table));
}

void domain_prerequisites_free(struct prerequisites *list)
{
	for (size_t i = 0; i < list->n; i++) {
		free(list->items[i].name);
		free(list->items[i].target);
	}
	free(list->items);
	*list = (struct prerequisites){ 0 };
}

static const char *format_of_file(const Wire__Essence *essence, const char *path)
{
	for (size_t i = 0; i < essence->n_disks; i++)
		if (strcmp(essence->disks[i]->source, path) == 0 && *essence->disks[i]->format)
			return essence->disks[i]->format;
	return "raw";
}

bool domain_revert_files(const char *xml, size_t len,
			 void (*take)(void *context, const char *path, const char *format),
			 void *context)
{
	_cleanup_(domain_prerequisites_free) struct prerequisites list = { 0 };
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	_cleanup_(wire_freep) Wire__Essence *essence = NULL;
	char why[DOMAIN_WHY_SIZE];

	if (domain_edit_read(xml, len, &hardware, why, sizeof(why)) < 0 ||
	    domain_essence_read(xml, len, NULL, &essence, why, sizeof(why)) < 0)
		return false;
	domain_prerequisites(hardware, &list);
	for (size_t i = 0; i < list.n; i++)
		if (list.items[i].kind != PREREQUISITE_MEDIUM && *list.items[i].name == '/')
			take(context, list.items[i].name,
			     format_of_file(essence, list.items[i].name));
	return true;
}
