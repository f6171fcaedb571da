/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/device/platform.h"

#include "domain/edit_private.h"
#include "domain/xml_tree.h"

bool domain_platform_is_uefi(const struct hardware *hardware)
{
	const xmlNode *os = dom_child(hardware->root, "os");

	return dom_attr_is(os, "firmware", "efi") ||
	       dom_attr_is(dom_child(os, "loader"), "type", "pflash");
}

bool domain_platform_has_tpm(const struct hardware *hardware)
{
	return dom_child(hardware->devices, "tpm");
}

void domain_platform_set_tpm(struct hardware *hardware, bool has_tpm)
{
	xmlNode *tpm, *backend;

	while (!has_tpm && domain_platform_has_tpm(hardware))
		dom_drop(dom_child(hardware->devices, "tpm"));
	if (has_tpm == domain_platform_has_tpm(hardware))
		return;
	tpm = edit_need_child(hardware->devices, "tpm");
	dom_set_attr(tpm, "model", "tpm-crb");
	backend = edit_need_child(tpm, "backend");
	dom_set_attr(backend, "type", "emulator");
	dom_set_attr(backend, "version", "2.0");
	dom_set_attr(backend, "persistent_state", "yes");
}

const char *domain_platform_bus(const struct hardware *hardware, const char *target)
{
	const xmlNode *disk = edit_find_device(hardware, WIRE__DOM_CHANGE__KIND__DISK, target);

	return dom_of(disk, "target", "bus") ?: "";
}

const char *domain_platform_card(const struct hardware *hardware, size_t position)
{
	for (const xmlNode *card = dom_child(hardware->devices, "interface"); card;
	     card = dom_next(card, "interface"))
		if (dom_of(card, "mac", "address") && position-- == 0)
			return dom_of(card, "mac", "address");
	return NULL;
}
