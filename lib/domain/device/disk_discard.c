/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/device/disk_discard.h"

#include "domain/edit_private.h"

bool domain_disk_discards(const struct hardware *hardware, const char *target)
{
	const xmlNode *disk = edit_find_device(hardware, WIRE__DOM_CHANGE__KIND__DISK, target);

	return dom_attr_is(dom_child(disk, "driver"), "discard", "unmap");
}

static bool discard_is_open(const xmlNode *disk)
{
	const xmlNode *driver = dom_child(disk, "driver");

	return driver && !dom_attr(driver, "discard") &&
	       (!dom_attr(disk, "device") || dom_attr_is(disk, "device", "disk")) &&
	       !dom_child(disk, "readonly") && !dom_child(disk, "encryption") &&
	       !dom_child(dom_child(disk, "source"), "encryption");
}

bool domain_disk_discard_offer(struct hardware *hardware,
			       bool (*is_new)(const char *path, const void *context),
			       const void *context)
{
	bool changed = false;

	for (xmlNode *disk = dom_child(hardware->devices, "disk"); disk;
	     disk = dom_next(disk, "disk")) {
		const char *path = dom_of(disk, "source", "file");

		if (!path || !discard_is_open(disk) || !is_new(path, context))
			continue;
		dom_set_attr(dom_child(disk, "driver"), "discard", "unmap");
		changed = true;
	}
	return changed;
}
