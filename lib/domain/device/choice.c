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

/* A later virtio disk proves nothing: administrators add one to make Windows ask for its driver. */
static bool choice_lacks_virtio(const xmlNode *devices, const struct choice *choice)
{
	const xmlNode *disk = dom_child(devices, "disk");

	while (disk && dom_attr(disk, "device") && !dom_attr_is(disk, "device", "disk"))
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
