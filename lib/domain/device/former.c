/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/device/former.h"

#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "domain/allowed.h"
#include "domain/definition.h"
#include "domain/device/boot_order.h"
#include "domain/device/bus.h"
#include "domain/device/platform.h"
#include "domain/edit_private.h"
#include "domain/hardware_read.h"
#include "domain/part.h"

#define DISK WIRE__DOM_CHANGE__KIND__DISK
#define NIC WIRE__DOM_CHANGE__KIND__NIC

static const char *machine_family(const struct hardware *hardware, char ret[COLLECT_FAMILY_SIZE])
{
	return hardware_read_machine_family(
		dom_of(dom_child(hardware->root, "os"), "type", "machine") ?: "", ret);
}

/* NULL: the disk is on another bus, or libvirt chooses the controller. */
static const xmlNode *scsi_controller_of(const struct hardware *hardware, const xmlNode *disk)
{
	const char *index = dom_of(disk, "address", "controller") ?: "0";

	if (strcmp(bus_of_disk(disk), "scsi") != 0)
		return NULL;
	for (const xmlNode *at = dom_child(hardware->devices, "controller"); at;
	     at = dom_next(at, "controller"))
		if (dom_attr_is(at, "type", "scsi") &&
		    strcmp(dom_attr(at, "index") ?: "0", index) == 0)
			return at;
	return NULL;
}

/* ---------------------------------------------------------------- a disk returns */

/* No path of the former definition is ever taken over. */
static bool may_name(void *context, enum allowed_use use, const char *path)
{
	return true;
}

/* NULL: it is no definition. */
static struct hardware *read_allowed_parts(const char *xml)
{
	const struct allowed_terms terms = { .may_use = may_name };
	_cleanup_(buf_free) struct buf refused = { 0 };
	struct hardware *former = NULL;
	char why[DOMAIN_WHY_SIZE];

	if (domain_edit_read(xml, strlen(xml), &former, why, sizeof(why)) < 0)
		return NULL;
	allowed_filter_tree(former->root, &terms, &refused);
	former->devices = dom_child(former->root, "devices");
	return former;
}

static void copy_attributes(xmlNode *to, const xmlNode *from, const char *names)
{
	for (const xmlAttr *at = from ? from->properties : NULL; at; at = at->next)
		if (text_list_has(names, (const char *)at->name))
			dom_set_attr(to, (const char *)at->name,
				     dom_attr(from, (const char *)at->name));
}

static bool address_is_taken(const struct hardware *hardware, const xmlNode *old)
{
	for (const xmlNode *at = dom_child(hardware->devices, "disk"); at;
	     at = dom_next(at, "disk"))
		if (strcmp(bus_of_disk(at), bus_of_disk(old)) == 0 && dom_child(at, "address") &&
		    part_is_same(dom_child(at, "address"), dom_child(old, "address")))
			return true;
	return false;
}

/* libvirt refuses an order twice, and a mixture with <os>. A lone order would bar all others. */
static bool boot_order_fits(const struct hardware *hardware, const char *order)
{
	bool has_any = false;

	for (const xmlNode *at = dom_element(hardware->devices); at; at = dom_element_next(at)) {
		if (dom_attr_is(dom_child(at, "boot"), "order", order))
			return false;
		has_any |= dom_child(at, "boot") != NULL;
	}
	return has_any ||
	       (strcmp(order, "1") == 0 && !dom_child(dom_child(hardware->root, "os"), "boot"));
}

static void return_to_bus(struct hardware *hardware, const struct hardware *former, xmlNode *disk,
			  const xmlNode *old, bool has_its_target)
{
	xmlNode *target = dom_child(disk, "target");
	const xmlNode *address = dom_child(old, "address"), *controller;
	char family[COLLECT_FAMILY_SIZE];

	if (strcmp(bus_of_disk(old), "virtio") != 0)
		dom_drop_attr(dom_child(disk, "driver"), "iothread");
	/* A q35 machine has no IDE, and would not start. */
	if (strcmp(bus_of_disk(old), "ide") == 0 &&
	    strcmp(machine_family(hardware, family), "q35") == 0) {
		dom_set_attr(target, "bus", "sata");
		return;
	}
	dom_set_attr(target, "bus", bus_of_disk(old));
	copy_attributes(target, dom_child(old, "target"), "removable,rotation_rate");
	/* An address on PCI may lie on a bus that is gone, so libvirt chooses that anew. */
	if (has_its_target && dom_attr_is(address, "type", "drive") &&
	    !address_is_taken(hardware, old))
		dom_copy_into(disk, address);
	controller = scsi_controller_of(former, old);
	if (controller && !scsi_controller_of(hardware, disk)) {
		xmlNode *last = xmlLastElementChild(hardware->devices);
		xmlNode *added = dom_add_after(last, "controller");

		copy_attributes(added, controller, "type,model");
		dom_set_attr(added, "index", dom_of(disk, "address", "controller") ?: "0");
	}
}

void domain_former_return_disk(struct hardware *hardware, const char *former_xml,
			       struct former_disk disk)
{
	_cleanup_(domain_edit_freep) struct hardware *former = read_allowed_parts(former_xml);
	const xmlNode *old = former ? edit_find_device(former, DISK, disk.then) : NULL;
	xmlNode *added = edit_find_device(hardware, DISK, disk.now);
	const char *order = dom_of(old, "boot", "order");

	if (!old || !added)
		return;
	copy_attributes(dom_child(added, "driver"), dom_child(old, "driver"),
			"cache,io,discard,detect_zeroes");
	for (const xmlNode *at = dom_element(old); at; at = dom_element_next(at))
		if (text_list_has("serial,wwn,vendor,product,blockio,geometry,iotune",
				  (const char *)at->name))
			dom_copy_into(added, at);
	if (order && boot_order_fits(hardware, order))
		dom_copy_into(added, dom_child(old, "boot"));
	return_to_bus(hardware, former, added, old, strcmp(disk.then, disk.now) == 0);
}

/* ---------------------------------------------------------------- what differs */

/*
 * Returns whether they differ. A value that is NULL or empty reads as `none`, which is libvirt's
 * default where it has one: a definition gets these written out when its VM first runs.
 */
static bool compare_value(struct buf *lines, const char *what, const char *then, const char *now,
			  const char *none, const char *effect)
{
	then = then && *then ? then : none;
	now = now && *now ? now : none;
	if (strcmp(then, now) == 0)
		return false;
	buf_printf(lines, "%s was %s at the time of the backup, and is now %s: %s.\n", what,
		   then, now, effect);
	return true;
}

static const char *firmware_of(const struct hardware *hardware)
{
	return domain_platform_is_uefi(hardware) ? "UEFI" : "BIOS";
}

/* NULL: libvirt chooses. */
static const char *secure_boot_of(const struct hardware *hardware)
{
	const xmlNode *os = dom_child(hardware->root, "os");
	const char *wanted = dom_of(os, "loader", "secure");

	for (const xmlNode *at = dom_child(dom_child(os, "firmware"), "feature"); at;
	     at = dom_next(at, "feature"))
		if (dom_attr_is(at, "name", "secure-boot"))
			wanted = dom_attr(at, "enabled");
	return !wanted ? NULL : strcmp(wanted, "yes") == 0 ? "on" : "off";
}

static const char *loader_of(const struct hardware *hardware)
{
	const xmlNode *loader = dom_child(dom_child(hardware->root, "os"), "loader");

	return loader ? dom_text(loader) : "";
}

static void compare_firmware(const struct hardware *former, const struct hardware *hardware,
			     struct buf *lines)
{
	if (compare_value(lines, "The firmware", firmware_of(former), firmware_of(hardware), "",
			  "a guest that was installed for one does not boot with the other") ||
	    !domain_platform_is_uefi(hardware))
		return;
	if (secure_boot_of(former) && secure_boot_of(hardware))
		compare_value(lines, "Secure Boot", secure_boot_of(former),
			      secure_boot_of(hardware), "",
			      "the guest may not boot, or may ask for a recovery key");
	if (*loader_of(former) && *loader_of(hardware))
		compare_value(lines, "The file of the firmware", loader_of(former),
			      loader_of(hardware), "",
			      "the UEFI variables of that time may not fit it");
}

static void compare_cards(const struct hardware *former, const struct hardware *hardware,
			  struct buf *lines)
{
	const char *mac;

	for (size_t i = 0; (mac = domain_platform_card(former, i)); i++) {
		_cleanup_(freep) char *what = mem_printf("The model of network card %s", mac);
		const xmlNode *card = edit_find_device(hardware, NIC, mac);

		if (card)
			compare_value(lines, what,
				      dom_of(edit_find_device(former, NIC, mac), "model", "type"),
				      dom_of(card, "model", "type"), "rtl8139",
				      "the guest may lack its driver");
		else
			buf_printf(lines,
				   "The VM no longer has the network card %s: the guest's "
				   "network settings may be tied to that address.\n", mac);
	}
}

void domain_former_compare_machine(const struct hardware *former, const struct hardware *hardware,
				   struct buf *lines)
{
	_cleanup_(buf_free) struct buf order_then = { 0 }, order = { 0 };
	char family_then[COLLECT_FAMILY_SIZE], family[COLLECT_FAMILY_SIZE];

	compare_firmware(former, hardware, lines);
	compare_value(lines, "The machine type", machine_family(former, family_then),
		      machine_family(hardware, family), "",
		      "the guest may find its disks and network cards under other names");
	if (domain_platform_has_tpm(former) && !domain_platform_has_tpm(hardware))
		buf_append_str(lines, "The VM had a TPM at the time of the backup, and has none "
			       "now: a guest with encrypted disks may ask for its recovery key.\n");
	domain_boot_order_read(former, &order_then);
	domain_boot_order_read(hardware, &order);
	compare_value(lines, "The boot order", buf_str(&order_then), buf_str(&order), "disk",
		      "the guest may boot from another device");
	compare_cards(former, hardware, lines);
}

static const char *text_of(const xmlNode *disk, const char *child)
{
	return dom_child(disk, child) ? dom_text(dom_child(disk, child)) : NULL;
}

void domain_former_compare_disk(const struct hardware *former, const struct hardware *hardware,
				struct former_disk disk, struct buf *lines)
{
	static const char no_driver[] = "the guest may lack the driver, and not find the disk";
	static const char other_id[] = "the disk has another name in /dev/disk/by-id";
	const xmlNode *old = edit_find_device(former, DISK, disk.then);
	const xmlNode *now = edit_find_device(hardware, DISK, disk.now);
	const bool same_bus = strcmp(bus_of_disk(old), bus_of_disk(now)) == 0;
	const struct {
		const char *what, *then, *now, *none, *effect;
	} traits[] = {
		{ "bus", bus_of_disk(old), bus_of_disk(now), "", no_driver },
		{ "SCSI controller",
		  same_bus ? dom_attr(scsi_controller_of(former, old), "model") : NULL,
		  same_bus ? dom_attr(scsi_controller_of(hardware, now), "model") : NULL,
		  "lsilogic", no_driver },
		{ "serial number", text_of(old, "serial"), text_of(now, "serial"), "not set",
		  other_id },
		{ "WWN", text_of(old, "wwn"), text_of(now, "wwn"), "not set", other_id },
		{ "sector size", dom_of(old, "blockio", "logical_block_size"),
		  dom_of(now, "blockio", "logical_block_size"), "512",
		  "the guest may not find its partitions" },
		{ "mode", dom_child(old, "readonly") ? "read-only" : NULL,
		  dom_child(now, "readonly") ? "read-only" : NULL, "writable",
		  "the guest may not be able to mount it as before" },
	};

	for (size_t i = 0; old && now && i < ARRAY_SIZE(traits); i++) {
		_cleanup_(freep) char *what =
			mem_printf("The %s of disk %s", traits[i].what, disk.now);

		compare_value(lines, what, traits[i].then, traits[i].now, traits[i].none,
			      traits[i].effect);
	}
}
