/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/boot_medium.h"

#include <string.h>

#include "base/cleanup.h"
#include "domain/definition.h"
#include "domain/hardware_read.h"
#include "domain/xml_tree.h"

bool boot_medium_is_seed(const char *path)
{
	const char *file = strrchr(path, '/');
	size_t len = strlen("/cloud-init");

	if (!file || strncmp(file, "/cloud-init", len) != 0)
		return false;
	if (file[len] == '-' && file[len + 1] != '.')
		len += 1 + strspn(file + len + 1, "0123456789");
	return strcmp(file + len, ".iso") == 0;
}

/* The place of "hd", "cdrom", "fd" or "network" among <boot dev>, from 1; 0: it is not there. */
static int boot_place(const xmlNode *os, const char *kind)
{
	int place = 1;

	for (const xmlNode *boot = dom_child(os, "boot"); boot; boot = dom_next(boot, "boot")) {
		if (dom_attr_is(boot, "dev", kind))
			return place;
		place++;
	}
	return 0;
}

static bool has_boot_order(const xmlNode *devices)
{
	for (const xmlNode *at = dom_element(devices); at; at = dom_element_next(at))
		if (dom_child(at, "boot"))
			return true;
	return false;
}

static bool drive_is_tried(const xmlNode *os, const xmlNode *disk, bool by_order)
{
	const char *kind = dom_attr_is(disk, "device", "cdrom")	   ? "cdrom"
			   : dom_attr_is(disk, "device", "floppy") ? "fd"
								   : "hd";

	if (by_order)
		return dom_child(disk, "boot");
	/* libvirt's default is the hard disk. */
	return dom_child(os, "boot") ? boot_place(os, kind) > 0 : strcmp(kind, "hd") == 0;
}

static bool boots_otherwise(const xmlNode *os, const xmlNode *device, bool by_order,
			    const char *path)
{
	const xmlNode *source = dom_child(device, "source");
	const char *file = dom_attr(source, "file");

	if (dom_is(device, "disk"))
		return source && source->properties && drive_is_tried(os, device, by_order) &&
		       (!file || (strcmp(file, path) != 0 && !boot_medium_is_seed(file)));
	if (dom_is(device, "interface") && !by_order)
		return boot_place(os, "network") &&
		       (!boot_place(os, "cdrom") ||
			boot_place(os, "network") < boot_place(os, "cdrom"));
	return dom_child(device, "boot");
}

bool boot_medium_is_only(const char *xml, const char *path)
{
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	const xmlNode *os, *devices;
	bool by_order;

	if (boot_medium_is_seed(path) || dom_read(xml, strlen(xml), DOMAIN_XML_MAX, &doc, &why) < 0)
		return false;
	os = dom_child(xmlDocGetRootElement(doc), "os");
	devices = dom_child(xmlDocGetRootElement(doc), "devices");
	by_order = has_boot_order(devices);
	for (const xmlNode *at = dom_element(devices); at; at = dom_element_next(at))
		if (boots_otherwise(os, at, by_order, path))
			return false;
	return !dom_child(os, "kernel");
}

bool boot_medium_is_variables(const char *xml, const char *path)
{
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	const char *nvram;

	if (dom_read(xml, strlen(xml), DOMAIN_XML_MAX, &doc, &why) < 0)
		return false;
	nvram = hardware_read_nvram(xmlDocGetRootElement(doc));
	return nvram && strcmp(nvram, path) == 0;
}
