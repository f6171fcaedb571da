/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/device/bus.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/spelling.h"
#include "base/text.h"
#include "domain/definition.h"
#include "domain/device/boot_order.h"
#include "domain/device/platform.h"
#include "domain/edit_private.h"

#define DISK WIRE__DOM_CHANGE__KIND__DISK

enum { LETTERS = 26, SATA_UNITS = 6, SCSI_UNITS = 7, IDE_UNITS = 4 };

struct drive_address {
	unsigned long controller, bus, target, unit;
};

static const char *target_of(const xmlNode *disk)
{
	return dom_of(disk, "target", "dev") ?: "";
}

/* Without a bus, libvirt goes by the target. */
const char *bus_of_disk(const xmlNode *disk)
{
	const char *target = target_of(disk);

	return dom_of(disk, "target", "bus") ?: *target == 'v' ? "virtio"
					      : *target == 'h' ? "ide"
					      : *target == 'f' ? "fdc"
							       : "scsi";
}

static bool is_on(const xmlNode *disk, const char *bus)
{
	return strcmp(bus_of_disk(disk), bus) == 0;
}

xmlNode *bus_controller(const struct hardware *hardware, const char *type)
{
	xmlNode *at = dom_child(hardware->devices, "controller");

	while (at && !dom_attr_is(at, "type", type))
		at = dom_next(at, "controller");
	return at;
}

int domain_bus_check(const struct hardware *hardware, const char *bus, char *ret_why,
		     size_t why_size)
{
	static const char *const buses[] = { "virtio", "scsi", "sata", "ide" };
	_cleanup_(buf_free) struct buf why = { 0 };

	if (strcmp(bus, "ide") == 0 && domain_platform_is(hardware, "q35"))
		return edit_refuse(ret_why, why_size,
				   "a q35 machine has no IDE: choose sata, or the machine type pc");
	for (size_t i = 0; i < ARRAY_SIZE(buses); i++)
		if (strcmp(bus, buses[i]) == 0)
			return 0;
	spelling_explain("the bus of a disk", bus, buses, ARRAY_SIZE(buses), &why);
	return edit_refuse(ret_why, why_size, "%s", buf_str(&why));
}

bool domain_bus_has_hotplug(const char *bus)
{
	return text_list_has("virtio,scsi", bus);
}

/* ---------------------------------------------------------------- addresses */

/* libvirt's index of a target: 0 for sda and vda, 26 for sdaa. */
static unsigned long index_of(const xmlNode *disk)
{
	const char *at = strchr(target_of(disk), 'd');
	unsigned long index = 0;

	for (at = at ? at + 1 : ""; *at >= 'a' && *at <= 'z'; at++)
		index = index * LETTERS + (unsigned long)(*at - 'a') + 1;
	return index ? index - 1 : 0;
}

/* libvirt gives this address to the disk with that index. */
static struct drive_address usual_address(const xmlNode *disk, unsigned long index)
{
	unsigned long units = is_on(disk, "sata") ? SATA_UNITS : SCSI_UNITS;

	if (is_on(disk, "ide"))
		return (struct drive_address){ index / IDE_UNITS, index % IDE_UNITS / 2, 0,
					       index % 2 };
	return (struct drive_address){ .controller = index / units, .unit = index % units };
}

static struct drive_address address_of(const xmlNode *disk)
{
	const xmlNode *address = dom_child(disk, "address");
	struct drive_address found;
	unsigned long *const values[] = { &found.controller, &found.bus, &found.target,
					  &found.unit };
	static const char *const names[] = { "controller", "bus", "target", "unit" };

	if (!address)
		return usual_address(disk, index_of(disk));
	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		*values[i] = strtoul(dom_attr(address, names[i]) ?: "0", NULL, 10);
	return found;
}

static bool other_has_address(const xmlNode *disk, struct drive_address wanted)
{
	for (const xmlNode *at = dom_child(disk->parent, "disk"); at; at = dom_next(at, "disk")) {
		struct drive_address its = address_of(at);

		if (at != disk && is_on(at, bus_of_disk(disk)) &&
		    memcmp(&its, &wanted, sizeof(its)) == 0)
			return true;
	}
	return false;
}

static bool is_on_virtio_scsi(const struct hardware *hardware, const xmlNode *disk)
{
	const xmlNode *controller = bus_controller(hardware, "scsi");

	return is_on(disk, "scsi") && dom_attr_is(controller, "model", BUS_SCSI_MODEL) &&
	       strcmp(dom_attr(controller, "index") ?: "0", "0") == 0;
}

/* One virtio-scsi controller takes all disks. libvirt would add one of another model. */
static void take_free_address(const struct hardware *hardware, xmlNode *disk, unsigned long index)
{
	struct drive_address free;
	xmlNode *address;

	do
		free = is_on_virtio_scsi(hardware, disk) ? (struct drive_address){ .unit = index }
							 : usual_address(disk, index);
	while (other_has_address(disk, free) && ++index);
	address = edit_need_child(disk, "address");
	dom_set_attr(address, "type", "drive");
	edit_set_number(address, "controller", free.controller);
	edit_set_number(address, "bus", free.bus);
	edit_set_number(address, "target", free.target);
	edit_set_number(address, "unit", free.unit);
}

/* The earlier disk keeps its name, because the running guest may have it. */
static bool earlier_has_name(const xmlNode *disk)
{
	for (const xmlNode *at = dom_child(disk->parent, "disk"); at != disk;
	     at = dom_next(at, "disk"))
		if (is_on(at, "virtio") && index_of(at) == index_of(disk) &&
		    !dom_child(at, "alias"))
			return true;
	return false;
}

bool domain_bus_settle(struct hardware *hardware)
{
	bool has_changed = false;

	for (xmlNode *at = dom_child(hardware->devices, "disk"); at; at = dom_next(at, "disk"))
		if (is_on(at, "virtio") && !dom_child(at, "alias") && earlier_has_name(at)) {
			_cleanup_(freep) char *name = mem_printf("ua-%s", target_of(at));

			dom_set_attr(edit_need_child(at, "alias"), "name", name);
			has_changed = true;
		}
	/* The later of two disks gives way, for the same reason. */
	for (xmlNode *at = hardware->devices->last; at; at = at->prev)
		if (dom_is(at, "disk") && text_list_has("sata,scsi,ide", bus_of_disk(at)) &&
		    !dom_child(at, "address") && other_has_address(at, address_of(at))) {
			take_free_address(hardware, at, 0);
			has_changed = true;
		}
	return has_changed;
}

/* ---------------------------------------------------------------- controllers */

static bool other_is_on_scsi(const xmlNode *disk)
{
	for (const xmlNode *at = dom_child(disk->parent, "disk"); at; at = dom_next(at, "disk"))
		if (at != disk && is_on(at, "scsi"))
			return true;
	return false;
}

static void give_controller(struct hardware *hardware, xmlNode *disk)
{
	/* Earlier disks without a controller are on libvirt's choice, and the guest knows that. */
	if (is_on(disk, "scsi") && !bus_controller(hardware, "scsi") && !other_is_on_scsi(disk)) {
		xmlNode *controller = edit_insert_device(hardware, "controller");

		dom_set_attr(controller, "type", "scsi");
		dom_set_attr(controller, "index", "0");
		dom_set_attr(controller, "model", BUS_SCSI_MODEL);
	}
	if (is_on_virtio_scsi(hardware, disk) && address_of(disk).controller)
		take_free_address(hardware, disk, index_of(disk));
	else if (!is_on(disk, "virtio") && ((is_on(disk, "ide") && address_of(disk).controller) ||
					    other_has_address(disk, address_of(disk))))
		take_free_address(hardware, disk, 0);
}

bool domain_bus_lacks_controller(const struct hardware *live, const struct hardware *added,
				 const char *target)
{
	const xmlNode *disk = edit_find_device(added, DISK, target);

	return disk && is_on(disk, "scsi") && !bus_controller(live, "scsi");
}

/* ---------------------------------------------------------------- another bus */

/*
 * <boot dev='hd'/> means the first disk of libvirt's list. That list groups the drives by bus, in
 * the order in which the buses appear, and sorts each group by index.
 */
static const xmlNode *first_hard_disk(const struct hardware *hardware, const xmlNode *except)
{
	const xmlNode *first = NULL;

	for (const xmlNode *group = dom_child(hardware->devices, "disk"); group && !first;
	     group = dom_next(group, "disk"))
		for (const xmlNode *at = group; at; at = dom_next(at, "disk"))
			if (at != except && group != except && is_on(at, bus_of_disk(group)) &&
			    text_list_has("disk,lun", dom_attr(at, "device") ?: "disk") &&
			    (!first || index_of(at) < index_of(first)))
				first = at;
	return first;
}

/* Kinds that the VM has no device of are left out, because an order of devices cannot name them. */
static void pin_boot_disk(struct hardware *hardware, const xmlNode *disk)
{
	_cleanup_(buf_free) struct buf kinds = { 0 }, order = { 0 };
	_cleanup_(freep) char *words = NULL;
	char why[DOMAIN_WHY_SIZE], *rest, *word;

	domain_boot_order_read(hardware, &kinds);
	if (kinds.len && !text_list_has(buf_str(&kinds), "disk"))
		return;
	words = mem_strdup(kinds.len ? buf_str(&kinds) : "disk");
	rest = words;
	while ((word = strsep(&rest, ","))) {
		size_t len = order.len;

		buf_printf(&order, "%s%s", len ? "," : "",
			   strcmp(word, "disk") == 0 ? target_of(disk) : word);
		if (domain_boot_order_set(hardware, buf_str(&order), why, sizeof(why)) < 0)
			buf_truncate(&order, len);
	}
}

const char *domain_bus_first_disk(const struct hardware *hardware)
{
	const xmlNode *first = first_hard_disk(hardware, NULL);

	return first ? target_of(first) : "";
}

void domain_bus_connect(struct hardware *hardware, const char *target)
{
	xmlNode *disk = edit_find_device(hardware, DISK, target);
	const xmlNode *boots = first_hard_disk(hardware, disk);

	give_controller(hardware, disk);
	/* A new vda before vdb on the same bus is meant to be the first disk. */
	if (boots && boots != first_hard_disk(hardware, NULL) &&
	    !(is_on(boots, bus_of_disk(disk)) && strncmp(target_of(boots), target, 2) == 0))
		pin_boot_disk(hardware, boots);
}

/* libvirt refuses each of these on another bus. */
static void drop_bus_parts(xmlNode *disk, const char *bus)
{
	static const char *const of_virtio[] = { "iothread", "queues", "queue_size", "ioeventfd",
						 "event_idx", "iommu", "ats", "packed" };
	xmlNode *driver = dom_child(disk, "driver"), *target = dom_child(disk, "target");

	for (size_t i = 0; driver && i < ARRAY_SIZE(of_virtio); i++)
		dom_drop_attr(driver, of_virtio[i]);
	edit_drop_node(dom_child(driver, "iothreads"));
	dom_drop_attr(disk, "model");
	dom_drop_attr(target, "removable");
	edit_drop_node(dom_child(disk, "vendor"));
	edit_drop_node(dom_child(disk, "product"));
	edit_drop_node(dom_child(disk, "address"));
	if (!text_list_has("scsi,ide", bus))
		edit_drop_node(dom_child(disk, "wwn"));
	if (strcmp(bus, "virtio") == 0)
		dom_drop_attr(target, "rotation_rate");
}

void domain_bus_set(struct hardware *hardware, const char *target, const char *bus)
{
	xmlNode *disk = edit_find_device(hardware, DISK, target);
	const xmlNode *boots = first_hard_disk(hardware, NULL);
	bool has_iothread = strcmp(bus, "virtio") == 0 && edit_disks_share_iothread(hardware);

	if (is_on(disk, bus))
		return;
	drop_bus_parts(disk, bus);
	dom_set_attr(dom_child(disk, "target"), "bus", bus);
	if (has_iothread && dom_child(disk, "driver"))
		dom_set_attr(dom_child(disk, "driver"), "iothread", "1");
	give_controller(hardware, disk);
	if (boots != first_hard_disk(hardware, NULL))
		pin_boot_disk(hardware, boots);
}
