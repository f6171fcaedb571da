/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/device/disk_image.h"

#include <assert.h>
#include <string.h>

#include "domain/edit_private.h"

#define DISK WIRE__DOM_CHANGE__KIND__DISK

bool domain_disk_image_is_plain(const struct hardware *hardware, const char *target)
{
	const xmlNode *disk = edit_find_device(hardware, DISK, target);
	const xmlNode *source = dom_child(disk, "source");

	return source && !dom_child(disk, "encryption") && !dom_child(disk, "transient") &&
	       !dom_child(source, "encryption") && !dom_child(source, "slices") &&
	       !dom_child(source, "dataStore");
}

bool domain_disk_image_set(struct hardware *hardware, const char *target, const char *path,
			   const char *format)
{
	xmlNode *disk = edit_find_device(hardware, DISK, target), *driver;

	if (!disk)
		return false;
	dom_set_attr(disk, "type", "file");
	dom_set_attr(edit_need_child(disk, "source"), "file", path);
	dom_drop_attr(dom_child(disk, "source"), "dev");
	driver = edit_need_child(disk, "driver");
	dom_set_attr(driver, "name", "qemu");
	dom_set_attr(driver, "type", format);
	edit_drop_node(dom_child(disk, "backingStore"));
	return true;
}

bool domain_disk_image_set_device(struct hardware *hardware, const char *target, const char *path)
{
	xmlNode *disk = edit_find_device(hardware, DISK, target);

	if (!domain_disk_image_set(hardware, target, path, "raw"))
		return false;
	dom_set_attr(disk, "type", "block");
	dom_drop_attr(dom_child(disk, "source"), "file");
	dom_set_attr(dom_child(disk, "source"), "dev", path);
	return true;
}

bool domain_disk_image_is_lun(const struct hardware *hardware, const char *target)
{
	return dom_attr_is(edit_find_device(hardware, DISK, target), "device", "lun");
}

bool domain_disk_image_discards(const struct hardware *hardware, const char *target)
{
	return dom_attr_is(dom_child(edit_find_device(hardware, DISK, target), "driver"), "discard",
			   "unmap");
}

/* A file keeps its labels (domain/image_owner.h); a device needs libvirt's at each start. */
static void name_moved_image(xmlNode *disk, xmlNode *source, const Wire__DiskMove *move)
{
	dom_set_attr(disk, "type", move->to_device ? "block" : "file");
	dom_drop_attr(source, move->to_device ? "file" : "dev");
	dom_set_attr(source, move->to_device ? "dev" : "file", move->to);
	while (move->to_device && dom_child(source, "seclabel"))
		dom_drop(dom_child(source, "seclabel"));
}

bool domain_disk_image_move(struct hardware *hardware, const Wire__DiskMove *move)
{
	xmlNode *disk = edit_find_device(hardware, DISK, move->target), *driver;

	if (!domain_disk_image_set(hardware, move->target, move->to, move->format))
		return false;
	name_moved_image(disk, dom_child(disk, "source"), move);
	driver = dom_child(disk, "driver");
	if (strcmp(move->format, "qcow2") != 0) {
		edit_drop_node(dom_child(driver, "metadata_cache"));
		dom_drop_attr(driver, "discard_no_unref");
	}
	return true;
}

void domain_disk_copy_order(const struct hardware *live, const Wire__DiskMove *move,
			    struct buf *out)
{
	const xmlNode *old = dom_child(edit_find_device(live, DISK, move->target), "source");
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	int r = dom_read_any("<disk/>", strlen("<disk/>"), sizeof("<disk/>"), &doc, &why);
	xmlNode *disk, *source;

	assert(r == 0);
	disk = xmlDocGetRootElement(doc);
	source = dom_add_first(disk, "source");
	for (const xmlNode *label = dom_child(old, "seclabel"); label;
	     label = dom_next(label, "seclabel"))
		dom_copy_into(source, label);
	name_moved_image(disk, source, move);
	dom_set_attr(dom_add_first(disk, "driver"), "type", move->format);
	dom_write(disk, out);
}

enum disk_mirror domain_disk_mirror(const struct hardware *live, const char *target,
				    const char *into)
{
	const xmlNode *mirror = dom_child(edit_find_device(live, DISK, target), "mirror");

	if (!mirror)
		return DISK_MIRROR_NONE;
	if (!dom_attr_is(dom_child(mirror, "source"), "file", into) &&
	    !dom_attr_is(dom_child(mirror, "source"), "dev", into))
		return DISK_MIRROR_OTHER;
	if (!dom_attr(mirror, "ready"))
		return DISK_MIRROR_COPIES;
	return dom_attr_is(mirror, "ready", "yes") ? DISK_MIRROR_READY : DISK_MIRROR_ENDS;
}

static const Wire__SnapshotLayer *order_find_layer(const Wire__VmSnapshot *snapshot,
						   const char *target)
{
	for (size_t i = 0; i < snapshot->n_layers; i++)
		if (strcmp(snapshot->layers[i]->target, target) == 0)
			return snapshot->layers[i];
	return NULL;
}

static void order_add_disk(xmlNode *disks, const xmlNode *disk, const Wire__VmSnapshot *snapshot)
{
	const char *target = dom_of(disk, "target", "dev");
	const Wire__SnapshotLayer *layer = target ? order_find_layer(snapshot, target) : NULL;
	xmlNode *entry, *source;

	if (!target)
		return;
	entry = dom_add_first(disks, "disk");
	dom_set_attr(entry, "name", target);
	dom_set_attr(entry, "snapshot", layer ? "external" : "no");
	if (!layer)
		return;
	source = dom_add_first(entry, "source");
	dom_set_attr(source, "file", layer->top);
	dom_set_attr(dom_add_first(entry, "driver"), "type", "qcow2");
	/* libvirt passes no labels on, and is to leave the owner alone (domain/image_owner.h). */
	for (const xmlNode *label = dom_child(dom_child(disk, "source"), "seclabel"); label;
	     label = dom_next(label, "seclabel"))
		dom_copy_into(source, label);
}

void domain_snapshot_order(const struct hardware *live, const Wire__VmSnapshot *snapshot,
			   struct buf *out)
{
	static const char frame[] =
		"<domainsnapshot><name>clusterd</name><disks/></domainsnapshot>";
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	int r = dom_read_any(frame, strlen(frame), sizeof(frame), &doc, &why);
	xmlNode *root;

	assert(r == 0);
	root = xmlDocGetRootElement(doc);
	for (const xmlNode *disk = dom_child(live->devices, "disk"); disk;
	     disk = dom_next(disk, "disk"))
		order_add_disk(dom_child(root, "disks"), disk, snapshot);
	if (*snapshot->image) {
		xmlNode *memory = dom_add_first(root, "memory");

		dom_set_attr(memory, "snapshot", "external");
		dom_set_attr(memory, "file", snapshot->image);
	}
	dom_write(root, out);
}
