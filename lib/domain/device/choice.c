/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/device/choice.h"

#include <string.h>

#include "base/text.h"
#include "domain/edit_private.h"

static bool choice_is_taken(const struct hardware *hardware, const struct choice *choice,
			    hardware_kind kind, const char *name)
{
	return (hardware && edit_find_device(hardware, kind, name)) ||
	       (choice->is_taken && choice->is_taken(choice->context, name));
}

static bool choice_is_disk(const xmlNode *disk)
{
	return !dom_attr(disk, "device") || dom_attr_is(disk, "device", "disk");
}

/* A later virtio disk proves nothing: administrators add one to make Windows ask for its driver. */
static bool choice_lacks_virtio(const xmlNode *devices, const struct choice *choice)
{
	const xmlNode *disk = dom_child(devices, "disk");

	while (disk && !choice_is_disk(disk))
		disk = dom_next(disk, "disk");
	return choice->lacks_virtio ||
	       (text_list_has("sata,ide", dom_of(disk, "target", "bus") ?: "virtio") &&
		!dom_child(devices, "rng"));
}

const char *choice_nic_model(const struct hardware *hardware, const struct choice *choice,
			     const struct nic_settings *settings)
{
	const xmlNode *devices = hardware ? hardware->devices : NULL;
	const char *model = dom_of(dom_child(devices, "interface"), "model", "type");

	if (!model)
		model = choice_lacks_virtio(devices, choice) ? "e1000e" : "virtio";
	/* No other model has these settings. */
	if (settings && (settings->queues || settings->mtu) && !choice->lacks_virtio &&
	    strncmp(model, "virtio", strlen("virtio")) != 0)
		return "virtio";
	return model;
}

void choice_mac(const struct hardware *hardware, const struct choice *choice, const char *seed,
		uint64_t position, char ret[DOMAIN_MAC_SIZE])
{
	do
		domain_mac(seed, position++, ret);
	while (choice_is_taken(hardware, choice, WIRE__DOM_CHANGE__KIND__NIC, ret));
}

/* "sda" is on SATA where others of its kind are: the guest has a driver for that. */
const char *choice_bus(const struct hardware *hardware, const char *target)
{
	for (const xmlNode *at = dom_child(hardware->devices, "disk"); at;
	     at = dom_next(at, "disk")) {
		const char *other = dom_of(at, "target", "dev"), *bus = dom_of(at, "target", "bus");

		/* A disk that was moved off virtio has kept its name, and sets no example. */
		if (other && bus && strncmp(other, target, 2) == 0 && *target != 'v')
			return bus;
	}
	return strncmp(target, "vd", 2) == 0 ? "virtio" : strncmp(target, "hd", 2) == 0 ? "ide"
											: "scsi";
}

/* Targets sort by their bus first, and vdz comes before vdaa. */
static bool target_is_later(const char *one, const char *other)
{
	return (*one - *other ?: (int)strlen(one) - (int)strlen(other) ?: strcmp(one, other)) > 0;
}

static const char *choice_first_target(const struct choice *choice)
{
	const char *bus = choice->bus ?: choice->lacks_virtio ? "sata" : "virtio";

	return strcmp(bus, "virtio") == 0 ? "vda" : strcmp(bus, "ide") == 0 ? "hda" : "sda";
}

static const char *choice_last_target(const struct hardware *hardware)
{
	const char *last = "";

	for (const xmlNode *at = dom_child(hardware->devices, "disk"); at;
	     at = dom_next(at, "disk")) {
		const char *its = dom_of(at, "target", "dev") ?: "";

		if (choice_is_disk(at) && domain_edit_is_target(its) && target_is_later(its, last))
			last = its;
	}
	return last;
}

const char *choice_last_bus(const struct hardware *hardware)
{
	return dom_of(edit_find_device(hardware, WIRE__DOM_CHANGE__KIND__DISK,
				       choice_last_target(hardware)), "target", "bus");
}

void choice_target(const struct hardware *hardware, const struct choice *choice,
		   char ret[HARDWARE_TARGET_SIZE])
{
	const char *last = choice->follows_disks ? choice_last_target(hardware) : "";

	text_copy(ret, HARDWARE_TARGET_SIZE, *last ? last : choice_first_target(choice));
	while (choice_is_taken(hardware, choice, WIRE__DOM_CHANGE__KIND__DISK, ret) &&
	       domain_edit_next_target(ret))
		continue;
}
