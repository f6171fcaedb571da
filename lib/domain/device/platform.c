/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/device/platform.h"

#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "domain/device/bus.h"
#include "domain/edit_private.h"
#include "domain/hardware_read.h"
#include "domain/xml_tree.h"

/* ---------------------------------------------------------------- the machine type */

char *domain_platform_machine(const struct hardware *hardware)
{
	char family[COLLECT_FAMILY_SIZE];

	return mem_strdup(hardware_read_machine_family(
		dom_of(dom_child(hardware->root, "os"), "type", "machine") ?: "", family));
}

bool domain_platform_is(const struct hardware *hardware, const char *machine)
{
	_cleanup_(freep) char *own = domain_platform_machine(hardware);

	return strcmp(own, machine) == 0;
}

/* Returns the feature for which the VM needs q35, or NULL. */
static const char *platform_part_of_q35(const struct hardware *hardware)
{
	const xmlNode *os = dom_child(hardware->root, "os");
	bool is_secure = dom_attr_is(dom_child(os, "loader"), "secure", "yes");

	for (const xmlNode *at = dom_child(dom_child(os, "firmware"), "feature"); at;
	     at = dom_next(at, "feature"))
		is_secure |= dom_attr_is(at, "name", "secure-boot") &&
			     dom_attr_is(at, "enabled", "yes");
	if (is_secure)
		return "Secure Boot";
	return dom_child(hardware->devices, "iommu") ? "an IOMMU" : NULL;
}

/* libvirt adds the other chipset's devices by itself. */
static bool platform_is_of_chipset(const xmlNode *device)
{
	if (dom_is(device, "watchdog"))
		return dom_attr_is(device, "model", "itco");
	return dom_is(device, "controller") &&
	       (text_list_has("pci,ide,sata", dom_attr(device, "type") ?: "") ||
		dom_attr_is(device, "model", "piix3-uhci"));
}

int domain_platform_set_machine(struct hardware *hardware, const char *machine, char *ret_why,
				size_t why_size)
{
	_cleanup_(freep) char *old = domain_platform_machine(hardware);
	bool is_q35 = strcmp(machine, "q35") == 0;
	xmlNode *next;

	if (!text_list_has("q35,pc", old))
		return edit_refuse(ret_why, why_size, "only q35 and pc can be exchanged, but the "
				   "machine type is %.40s: use clusterctl vm edit", old);
	if (!is_q35 && platform_part_of_q35(hardware))
		return edit_refuse(ret_why, why_size, "the VM has %s, which the machine type pc "
				   "lacks: keep q35", platform_part_of_q35(hardware));
	dom_set_attr(edit_need_child(edit_need_child(hardware->root, "os"), "type"), "machine",
		     machine);
	for (xmlNode *at = dom_element(hardware->devices); at; at = next) {
		next = dom_element_next(at);
		if (platform_is_of_chipset(at))
			dom_drop(at);
		else if (dom_attr_is(dom_child(at, "address"), "type", "pci"))
			dom_drop(dom_child(at, "address"));
	}
	for (xmlNode *at = dom_child(hardware->devices, "disk"); at; at = dom_next(at, "disk"))
		if (is_q35 && strcmp(bus_of_disk(at), "ide") == 0 && dom_of(at, "target", "dev"))
			domain_bus_set(hardware, dom_of(at, "target", "dev"), "sata");
	domain_edit_spare_ports(hardware);
	return 0;
}

/* ---------------------------------------------------------------- the firmware */

void domain_platform_set_bios(struct hardware *hardware)
{
	static const char *const parts[] = { "firmware", "loader", "nvram" };
	xmlNode *os = edit_need_child(hardware->root, "os");

	dom_drop_attr(os, "firmware");
	for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
		edit_drop_node(dom_child(os, parts[i]));
}

void domain_platform_set_uefi(struct hardware *hardware, const char *variables)
{
	xmlNode *os = edit_need_child(hardware->root, "os"), *firmware, *feature;

	domain_platform_set_bios(hardware);
	dom_set_attr(os, "firmware", "efi");
	firmware = dom_add_after(edit_need_child(os, "type"), "firmware");
	feature = dom_add_first(firmware, "feature");
	dom_set_attr(feature, "enabled", "no");
	dom_set_attr(feature, "name", "secure-boot");
	if (variables)
		dom_set_text(dom_add_after(firmware, "nvram"), variables);
	/* libvirt refuses UEFI without it. */
	edit_need_child(edit_need_child(hardware->root, "features"), "acpi");
}

bool domain_platform_is_uefi(const struct hardware *hardware)
{
	const xmlNode *os = dom_child(hardware->root, "os");

	return dom_attr_is(os, "firmware", "efi") ||
	       dom_attr_is(dom_child(os, "loader"), "type", "pflash");
}

/* ---------------------------------------------------------------- devices */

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

	return disk ? bus_of_disk(disk) : "";
}

const char *domain_platform_card(const struct hardware *hardware, size_t position)
{
	for (const xmlNode *card = dom_child(hardware->devices, "interface"); card;
	     card = dom_next(card, "interface"))
		if (dom_of(card, "mac", "address") && position-- == 0)
			return dom_of(card, "mac", "address");
	return NULL;
}
