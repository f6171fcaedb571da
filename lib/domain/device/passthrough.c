/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/device/passthrough.h"

#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "domain/edit_private.h"
#include "domain/host_devices.h"
#include "domain/xml_tree.h"

void domain_passthrough_read(const struct hardware *hardware, struct buf *out)
{
	for (const xmlNode *device = dom_child(hardware->devices, "hostdev"); device;
	     device = dom_next(device, "hostdev")) {
		_cleanup_(buf_free) struct buf name = { 0 };

		if (host_devices_name(device, &name))
			buf_printf(out, "%s%s", out->len ? "," : "", buf_str(&name));
	}
}

/* Moves the next number of an address such as 0000:81:00.0 into an attribute. */
static void passthrough_take(char **rest, xmlNode *source, const char *child, const char *key)
{
	_cleanup_(freep) char *number = mem_printf("0x%s", strsep(rest, ":.") ?: "");

	dom_set_attr(edit_need_child(source, child), key, number);
}

/* The name is valid if the element that is made from it has the same name again. */
static bool passthrough_fill(xmlNode *device, const char *name)
{
	_cleanup_(buf_free) struct buf again = { 0 };
	_cleanup_(freep) char *copy = mem_strdup(name);
	xmlNode *source = edit_need_child(device, "source");
	char *rest = copy;
	const char *type = strsep(&rest, " ");

	dom_set_attr(device, "mode", "subsystem");
	dom_set_attr(device, "type", type);
	/* A PCI device is reserved by its driver, which libvirt must not give back to the node. */
	dom_set_attr(device, "managed", "no");
	if (strcmp(type, "usb") == 0) {
		passthrough_take(&rest, source, "vendor", "id");
		passthrough_take(&rest, source, "product", "id");
	} else if (strcmp(type, "pci") == 0) {
		passthrough_take(&rest, source, "address", "domain");
		passthrough_take(&rest, source, "address", "bus");
		passthrough_take(&rest, source, "address", "slot");
		passthrough_take(&rest, source, "address", "function");
	} else {
		dom_set_attr(device, "model", "vfio-pci");
		dom_set_attr(edit_need_child(source, "address"), "uuid", rest ?: "");
	}
	return host_devices_name(device, &again) && strcmp(buf_str(&again), name) == 0;
}

static bool passthrough_lacks_usb(const struct hardware *hardware)
{
	for (const xmlNode *at = dom_child(hardware->devices, "controller"); at;
	     at = dom_next(at, "controller"))
		if (dom_attr_is(at, "type", "usb") && dom_attr_is(at, "model", "none"))
			return true;
	return false;
}

/* Returns the last device that stays, or NULL. */
static xmlNode *passthrough_keep_only(struct hardware *hardware, const char *names)
{
	xmlNode *last = NULL, *next;

	for (xmlNode *device = dom_child(hardware->devices, "hostdev"); device; device = next) {
		_cleanup_(buf_free) struct buf name = { 0 };

		next = dom_next(device, "hostdev");
		if (host_devices_name(device, &name) && !text_list_has(names, buf_str(&name)))
			dom_drop(device);
		else
			last = device;
	}
	return last;
}

int domain_passthrough_set(struct hardware *hardware, const char *names, char *ret_why,
			   size_t why_size)
{
	xmlNode *last = passthrough_keep_only(hardware, names);
	_cleanup_(freep) char *copy = mem_strdup(names);

	for (char *rest = *copy ? copy : NULL, *name; (name = strsep(&rest, ","));) {
		_cleanup_(buf_free) struct buf present = { 0 };

		domain_passthrough_read(hardware, &present);
		if (text_list_has(buf_str(&present), name))
			continue;
		last = last ? dom_add_after(last, "hostdev")
			    : edit_need_child(hardware->devices, "hostdev");
		if (!passthrough_fill(last, name))
			return edit_refuse(ret_why, why_size,
					   "'%.64s' does not name a host device: write it in lower "
					   "case, like pci 0000:81:00.0, usb 046d:c52b or "
					   "mdev UUID", name);
		if (dom_attr_is(last, "type", "usb") && passthrough_lacks_usb(hardware))
			return edit_refuse(ret_why, why_size,
					   "the VM has no USB controller for %s: add one with "
					   "clusterctl vm edit", name);
	}
	return 0;
}
