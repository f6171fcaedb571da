/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/host_devices.h"

#include <stdlib.h>
#include <string.h>

#include "domain/xml_tree.h"

bool host_devices_to_host(const xmlNode *device, struct buf *what)
{
	const xmlNode *source = dom_child(device, "source");
	const char *type = dom_attr(device, "type");

	if (dom_is(device, "hostdev"))
		buf_printf(what, "a %.20s device of the host (<hostdev>)", type ? type : "");
	else if (dom_is(device, "interface") && type &&
		 (strcmp(type, "hostdev") == 0 || strcmp(type, "vdpa") == 0))
		buf_printf(what, "a network device of the host (<interface type='%s'>)", type);
	else if (dom_is(device, "disk") && type &&
		 (strcmp(type, "nvme") == 0 || strncmp(type, "vhost", 5) == 0))
		buf_printf(what, "a disk controller or process of the host (<disk type='%.20s'>)",
			   type);
	else if (dom_is(device, "tpm") &&
		 dom_attr_is(dom_child(device, "backend"), "type", "passthrough"))
		buf_append_str(what, "the host's TPM (<tpm>)");
	else if (dom_is(device, "input") && type &&
		 (strcmp(type, "passthrough") == 0 || strcmp(type, "evdev") == 0))
		buf_printf(what, "an input device of the host (<input type='%s'>)", type);
	else if (dom_is(device, "smartcard") && !dom_attr_is(device, "mode", "passthrough"))
		buf_append_str(what, "a smartcard of the host (<smartcard>)");
	else if ((dom_is(device, "serial") || dom_is(device, "parallel")) && type &&
		 strcmp(type, "dev") == 0)
		buf_printf(what, "the host's port %.60s (<%s type='dev'>)",
			   dom_attr(source, "path") ? dom_attr(source, "path") : "",
			   (const char *)device->name);
	return what->len > 0;
}

/* "0x1f" or "31"; what is missing is 0, as libvirt has it. */
static bool address_read_number(const char *text, unsigned long max, unsigned long *ret)
{
	char *end = NULL;

	*ret = text ? strtoul(text, &end, 0) : 0;
	return !text || (end != text && !*end && *ret <= max);
}

static bool name_pci(const xmlNode *address, struct buf *name)
{
	unsigned long domain, bus, slot, function;

	if (!dom_attr(address, "bus") ||
	    !address_read_number(dom_attr(address, "domain"), 0xffff, &domain) ||
	    !address_read_number(dom_attr(address, "bus"), 0xff, &bus) ||
	    !address_read_number(dom_attr(address, "slot"), 0x1f, &slot) ||
	    !address_read_number(dom_attr(address, "function"), 7, &function))
		return false;
	buf_printf(name, "pci %04lx:%02lx:%02lx.%lx", domain, bus, slot, function);
	return true;
}

/* Its address is another one wherever it is plugged in. */
static bool name_usb(const xmlNode *source, struct buf *name)
{
	unsigned long vendor, product;

	if (!address_read_number(dom_of(source, "vendor", "id"), 0xffff, &vendor) ||
	    !address_read_number(dom_of(source, "product", "id"), 0xffff, &product) || !vendor)
		return false;
	buf_printf(name, "usb %04lx:%04lx", vendor, product);
	return true;
}

bool host_devices_name(const xmlNode *device, struct buf *name)
{
	const xmlNode *source = dom_child(device, "source");
	const xmlNode *address = dom_child(source, "address");
	const char *uuid = dom_attr(address, "uuid");

	if (dom_is(device, "interface"))
		return dom_attr_is(device, "type", "hostdev") && name_pci(address, name);
	if (!dom_is(device, "hostdev") || !dom_attr_is(device, "mode", "subsystem"))
		return false;
	if (dom_attr_is(device, "type", "usb"))
		return name_usb(source, name);
	if (dom_attr_is(device, "type", "pci"))
		return name_pci(address, name);
	if (!dom_attr_is(device, "type", "mdev") || !uuid || strlen(uuid) != 36 ||
	    uuid[strspn(uuid, "0123456789abcdefABCDEF-")])
		return false;
	buf_append_str(name, "mdev ");
	/* As the kernel writes it. */
	for (; *uuid; uuid++)
		buf_append_byte(name, (uint8_t)(*uuid >= 'A' && *uuid <= 'F' ? *uuid + 32 : *uuid));
	return true;
}
