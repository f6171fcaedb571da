/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/disk_policy.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/hardware_read.h"
#include "domain/volume_path.h"
#include "domain/xml_tree.h"

/* ---------------------------------------------------------------- disks */

/* The file or device that a disk is; NULL: it is a drive for media, or something else. */
static const char *disk_source_path(const xmlNode *disk)
{
	const xmlNode *source = dom_child(disk, "source");
	const char *device = dom_attr(disk, "device"), *type = dom_attr(disk, "type");

	if (device && strcmp(device, "disk") != 0)
		return NULL;
	if (!type || strcmp(type, "file") == 0)
		return dom_attr(source, "file");
	return strcmp(type, "block") == 0 ? dom_attr(source, "dev") : NULL;
}

static bool is_on_volume(const xmlNode *disk, const struct domain_rules *rules)
{
	const char *path = disk_source_path(disk);

	return path && domain_path_on_volume(path, rules->volumes, rules->volumes_n, NULL);
}

/* "default" is a choice, too: it asks for libvirt's default. */
static void set_absent(xmlNode *driver, const char *name, const char *value)
{
	if (!dom_attr(driver, name))
		dom_set_attr(driver, name, value);
}

static xmlNode *driver_of(xmlNode *disk)
{
	xmlNode *driver = dom_child(disk, "driver");

	if (driver)
		return driver;
	driver = dom_add_first(disk, "driver");
	dom_set_attr(driver, "name", "qemu");
	return driver;
}

static int check_errors(const xmlNode *disk, const char *name, struct buf *why)
{
	const char *policy = dom_of(disk, "driver", name);

	if (!policy || strcmp(policy, "stop") == 0)
		return 0;
	buf_reset(why);
	buf_printf(why,
		   "disk %.40s is on a volume and has %s='%.20s': the guest would get I/O errors "
		   "while the storage is unavailable or full, which would damage the guest's file "
		   "system; omit the attribute, or use 'stop', which pauses the guest and resumes "
		   "it automatically",
		   dom_of(disk, "target", "dev"), name, policy);
	return -EINVAL;
}

int disk_policy_disks(const xmlNode *domain, const struct domain_rules *rules, struct buf *why)
{
	static const char *const errors[] = { "error_policy", "rerror_policy" };

	for (xmlNode *disk = dom_child(dom_child(domain, "devices"), "disk"); disk;
	     disk = dom_next(disk, "disk")) {
		xmlNode *driver;

		/* libvirt has no such policies for SD cards. */
		if (!is_on_volume(disk, rules) ||
		    dom_attr_is(dom_child(disk, "target"), "bus", "sd"))
			continue;
		for (size_t i = 0; i < ARRAY_SIZE(errors); i++)
			if (check_errors(disk, errors[i], why) < 0)
				return -EINVAL;
		driver = driver_of(disk);
		set_absent(driver, "cache", "none");
		for (size_t i = 0; i < ARRAY_SIZE(errors); i++)
			set_absent(driver, errors[i], "stop");
	}
	return 0;
}

void disk_policy_io(xmlNode *domain)
{
	for (xmlNode *disk = dom_child(dom_child(domain, "devices"), "disk"); disk;
	     disk = dom_next(disk, "disk")) {
		xmlNode *driver = dom_child(disk, "driver");
		bool direct = dom_attr_is(driver, "cache", "none") ||
			      dom_attr_is(driver, "cache", "directsync");

		if (dom_attr_is(driver, "io", "io_uring"))
			dom_set_attr(driver, "io", direct ? "native" : "threads");
	}
}

void disk_policy_keep_cache(xmlNode *domain)
{
	for (xmlNode *disk = dom_child(dom_child(domain, "devices"), "disk"); disk;
	     disk = dom_next(disk, "disk"))
		if (disk_source_path(disk))
			set_absent(driver_of(disk), "cache", "default");
}

/* ---------------------------------------------------------------- firmware */

static const char *first_on_volume(const xmlNode *domain, const struct domain_rules *rules)
{
	for (const xmlNode *disk = dom_child(dom_child(domain, "devices"), "disk"); disk;
	     disk = dom_next(disk, "disk"))
		if (is_on_volume(disk, rules) && !dom_attr_is(disk, "type", "block"))
			return disk_source_path(disk);
	return NULL;
}

/* In a directory of the VM's own it needs no name of its own. */
static char *path_beside_disk(const char *disk, const char *name)
{
	_cleanup_(freep) char *directory = mem_strndup(disk, (size_t)(strrchr(disk, '/') - disk));
	const char *last = strrchr(directory, '/');

	if (last && strcmp(last + 1, name) == 0)
		return mem_printf("%s/nvram.raw", directory);
	return mem_printf("%s/%s.nvram.raw", directory, name);
}

void disk_policy_nvram(xmlNode *domain, const char *name, const struct domain_rules *rules)
{
	xmlNode *os = dom_child(domain, "os"), *nvram = dom_child(os, "nvram");
	const char *disk = first_on_volume(domain, rules), *unnamed = hardware_read_nvram(domain);
	_cleanup_(freep) char *path = NULL;

	if (!disk || !unnamed || *unnamed)
		return;
	path = path_beside_disk(disk, name);
	dom_set_text(nvram ? nvram : dom_add_after(dom_child(os, "type"), "nvram"), path);
}
