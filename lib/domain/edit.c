/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/edit.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "domain/definition.h"
#include "domain/device/choice.h"
#include "domain/device/platform.h"
#include "domain/device/vlans.h"
#include "domain/edit_private.h"
#include "domain/hardware_read.h"
#include "domain/refusal.h"

enum {
	MODULE_MIB = 128,	/* Linux takes memory in blocks of this size */
	SPARE_PORTS = 14,	/* as virt-install gives; libvirt adds more if these do not do */
};

int domain_edit_read(const char *xml, size_t size, struct hardware **ret, char *ret_why,
		     size_t why_size)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = mem_new(struct hardware);
	_cleanup_(buf_free) struct buf why = { 0 };

	if (dom_read(xml, size, DOMAIN_XML_MAX, &hardware->doc, &why) < 0)
		return refusal_give(&why, ret_why, why_size);
	hardware->root = xmlDocGetRootElement(hardware->doc);
	hardware->devices = dom_child(hardware->root, "devices");
	if (!hardware->devices)
		hardware->devices = dom_add_first(hardware->root, "devices");
	*ret = steal_ptr(hardware);
	return 0;
}

void domain_edit_free(struct hardware *hardware)
{
	if (hardware)
		dom_free(hardware->doc);
	free(hardware);
}

void domain_edit_write(const struct hardware *hardware, struct buf *out)
{
	dom_write(hardware->root, out);
}

int edit_refuse(char *ret_why, size_t why_size, const char *format, ...)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	va_list args;

	va_start(args, format);
	buf_vprintf(&why, format, args);
	va_end(args);
	return refusal_give(&why, ret_why, why_size);
}

void edit_drop_node(xmlNode *node)
{
	if (node)
		dom_drop(node);
}

void edit_set_number(xmlNode *node, const char *attribute, uint64_t number)
{
	char text[24];

	snprintf(text, sizeof(text), "%" PRIu64, number);
	if (attribute)
		dom_set_attr(node, attribute, text);
	else
		dom_set_text(node, text);
}

xmlNode *edit_need_child(xmlNode *parent, const char *name)
{
	xmlNode *child = dom_child(parent, name), *last = dom_element(parent);

	while (last && dom_element_next(last))
		last = dom_element_next(last);
	if (!child)
		child = last ? dom_add_after(last, name) : dom_add_first(parent, name);
	return child;
}

void domain_edit_set_name(struct hardware *hardware, const char *name)
{
	dom_set_text(edit_need_child(hardware->root, "name"), name);
}

/* The only cell, or NULL; *ret_n says how many there are. */
static xmlNode *numa_cell(const struct hardware *hardware, unsigned *ret_n)
{
	xmlNode *first = dom_child(dom_child(dom_child(hardware->root, "cpu"), "numa"), "cell");

	*ret_n = 0;
	for (const xmlNode *cell = first; cell; cell = dom_next(cell, "cell"))
		++*ret_n;
	return *ret_n == 1 ? first : NULL;
}

/* ---------------------------------------------------------------- memory */

static void set_mib(xmlNode *node, uint64_t mib)
{
	dom_set_attr(node, "unit", "KiB");
	edit_set_number(node, NULL, mib * 1024);
}

static uint64_t edit_memory_mib(const struct hardware *hardware, const char *name)
{
	uint64_t mib = 0;

	hardware_read_memory_mib(dom_child(hardware->root, name), &mib);
	return mib;
}

/* Memory that was added as modules is a part of the whole. */
static uint64_t in_modules(const struct hardware *hardware, unsigned *ret_n)
{
	uint64_t mib, sum = 0;

	*ret_n = 0;
	for (const xmlNode *at = dom_child(hardware->devices, "memory"); at;
	     at = dom_next(at, "memory")) {
		++*ret_n;
		if (hardware_read_memory_mib(dom_child(dom_child(at, "target"), "size"), &mib) == 0)
			sum += mib;
	}
	return sum;
}

static int set_max(struct hardware *hardware, uint64_t mib, char *ret_why, size_t why_size)
{
	uint64_t limit = edit_memory_mib(hardware, "maxMemory");
	unsigned cells, modules;
	uint64_t added = in_modules(hardware, &modules);
	xmlNode *cell = numa_cell(hardware, &cells);

	if (limit && mib > limit)
		return edit_refuse(ret_why, why_size,
				   "the VM's definition allows at most %" PRIu64 " MiB "
				   "(<maxMemory>): raise that limit first (clusterctl vm edit)",
				   limit);
	if (cells > 1 || mib <= added)
		return edit_refuse(
			ret_why, why_size,
			cells > 1
				? "the VM's memory is divided among several NUMA cells: change the "
				  "cells in its definition (clusterctl vm edit)"
				: "too much of the VM's memory is in added memory modules "
				  "(<memory> in <devices>): remove some of them first (clusterctl "
				  "vm edit)");
	set_mib(dom_child(hardware->root, "memory"), mib);
	if (cell) {
		edit_set_number(cell, "memory", (mib - added) * 1024);
		dom_set_attr(cell, "unit", "KiB");
	}
	return 0;
}

int domain_edit_set_memory(struct hardware *hardware, uint64_t max_mib, uint64_t now_mib,
			   char *ret_why, size_t why_size)
{
	xmlNode *now = dom_child(hardware->root, "currentMemory");
	xmlNode *max = dom_child(hardware->root, "memory");
	int r = 0;

	assert(max && now_mib && now_mib <= max_mib);
	if (max_mib != edit_memory_mib(hardware, "memory"))
		r = set_max(hardware, max_mib, ret_why, why_size);
	if (r < 0)
		return r;
	if (now_mib == max_mib) {
		edit_drop_node(now);
		return 0;
	}
	if (!now)
		now = dom_add_after(max, "currentMemory");
	set_mib(now, now_mib);
	return 0;
}

bool domain_edit_has_slot(const struct hardware *hardware, uint64_t mib)
{
	const xmlNode *limit = dom_child(hardware->root, "maxMemory");
	const char *text = dom_attr(limit, "slots");
	unsigned cells, modules;
	uint64_t slots;

	in_modules(hardware, &modules);
	numa_cell(hardware, &cells);
	return text && text_parse_uint(text, 1, UINT32_MAX, &slots) == 0 && modules < slots &&
	       cells > 0 && mib > 0 && mib % MODULE_MIB == 0 &&
	       edit_memory_mib(hardware, "memory") + mib <= edit_memory_mib(hardware, "maxMemory");
}

void domain_edit_add_memory(struct hardware *hardware, uint64_t mib)
{
	xmlNode *last = dom_child(hardware->devices, "memory"), *module, *target, *size;

	/* It comes last, as in libvirt's definition: modules are told apart by their position. */
	while (last && dom_next(last, "memory"))
		last = dom_next(last, "memory");
	module = last ? dom_add_after(last, "memory") : dom_add_first(hardware->devices, "memory");
	target = dom_add_first(module, "target");
	dom_set_attr(module, "model", "dimm");
	dom_set_text(dom_add_first(target, "node"), "0");
	size = dom_add_first(target, "size");
	set_mib(size, mib);
	set_mib(dom_child(hardware->root, "memory"), edit_memory_mib(hardware, "memory") + mib);
	edit_drop_node(dom_child(hardware->root, "currentMemory"));
}

/* ---------------------------------------------------------------- vCPUs */

/* libvirt wants the product of all of them to be their number. */
static int set_topology(struct hardware *hardware, uint32_t vcpus, char *ret_why, size_t why_size)
{
	static const char *const others[] = { "sockets", "dies", "threads" };
	xmlNode *topology = dom_child(dom_child(hardware->root, "cpu"), "topology");
	uint64_t product = 1, number;

	for (size_t i = 0; topology && i < ARRAY_SIZE(others); i++) {
		const char *text = dom_attr(topology, others[i]);

		if (text && text_parse_uint(text, 1, UINT16_MAX, &number) == 0)
			product *= number;
	}
	if (vcpus % product)
		return edit_refuse(ret_why, why_size,
				   "the VM's sockets and threads (<topology>) require a multiple "
				   "of %" PRIu64 " vCPUs: choose such a number, or change the "
				   "topology (clusterctl vm edit)", product);
	if (topology)
		edit_set_number(topology, "cores", vcpus / product);
	return 0;
}

/* Interrupts reach further vCPUs only through an IOMMU, and libvirt 9 adds none by itself. */
static void remap_interrupts(struct hardware *hardware)
{
	xmlNode *iommu = edit_need_child(hardware->devices, "iommu");
	xmlNode *driver = edit_need_child(iommu, "driver");

	dom_set_attr(iommu, "model", "intel");
	dom_set_attr(driver, "intremap", "on");
	dom_set_attr(driver, "eim", "on");
	dom_set_attr(edit_need_child(edit_need_child(hardware->root, "features"), "ioapic"),
		     "driver", "qemu");
}

int domain_edit_set_vcpus(struct hardware *hardware, uint32_t max, uint32_t now, char *ret_why,
			  size_t why_size)
{
	xmlNode *vcpu = dom_child(hardware->root, "vcpu");
	uint32_t before = 1;
	const char *arch = dom_of(dom_child(hardware->root, "os"), "type", "arch");
	bool needs_iommu = max > HARDWARE_PLAIN_VCPUS && (!arch || strcmp(arch, "x86_64") == 0);
	char all[24];
	unsigned cells;
	xmlNode *cell = numa_cell(hardware, &cells);

	assert(now && now <= max);
	hardware_read_vcpus(hardware->root, &before);
	if (max != before && cells > 1)
		return edit_refuse(ret_why, why_size,
				   "the VM's vCPUs are divided among several NUMA cells: change "
				   "the cells in its definition (clusterctl vm edit)");
	if (needs_iommu && !domain_platform_is(hardware, "q35"))
		return edit_refuse(ret_why, why_size,
				   "the VM's machine type supports at most %d vCPUs: use fewer, or "
				   "change the machine type to q35 (clusterctl vm set)",
				   HARDWARE_PLAIN_VCPUS);
	if (max != before && set_topology(hardware, max, ret_why, why_size) < 0)
		return -EINVAL;
	if (max != before && cell && dom_attr(cell, "cpus")) {
		snprintf(all, sizeof(all), "0-%" PRIu32, max - 1);
		dom_set_attr(cell, "cpus", all);
	}
	if (needs_iommu)
		remap_interrupts(hardware);
	if (!vcpu)
		vcpu = dom_add_after(dom_child(hardware->root, "memory"), "vcpu");
	edit_set_number(vcpu, NULL, max);
	dom_drop_attr(vcpu, "current");
	if (now < max)
		edit_set_number(vcpu, "current", now);
	/* Which of them are there: that follows from their number. */
	edit_drop_node(dom_child(hardware->root, "vcpus"));
	return 0;
}

/* ---------------------------------------------------------------- devices */

static const struct {
	const char *element, *child, *attribute;
} kinds[] = {
	[WIRE__DOM_CHANGE__KIND__DISK] = { "disk", "target", "dev" },
	[WIRE__DOM_CHANGE__KIND__NIC] = { "interface", "mac", "address" },
};

xmlNode *edit_find_device(const struct hardware *hardware, hardware_kind kind, const char *name)
{
	xmlNode *at;

	assert(kind == WIRE__DOM_CHANGE__KIND__DISK || kind == WIRE__DOM_CHANGE__KIND__NIC);
	for (at = dom_child(hardware->devices, kinds[kind].element); at;
	     at = dom_next(at, kinds[kind].element)) {
		const char *found = dom_of(at, kinds[kind].child, kinds[kind].attribute);

		if (found && strcasecmp(found, name) == 0)
			break;
	}
	return at;
}

bool domain_edit_find(const struct hardware *hardware, hardware_kind kind, const char *name,
		      struct buf *out)
{
	xmlNode *device = edit_find_device(hardware, kind, name);

	if (device && out)
		dom_write(device, out);
	return device;
}

static void device_describe_source(const xmlNode *device, hardware_kind kind, struct buf *out)
{
	const char *type = dom_attr(device, "type"), *source;

	if (kind == WIRE__DOM_CHANGE__KIND__DISK) {
		hardware_read_disk_source(dom_child(device, "source"), type ? type : "file", out);
		return;
	}
	source = type ? dom_of(device, "source", type) : NULL;
	buf_printf(out, "%s %s", type ? type : "", source ? source : "");
}

bool domain_edit_same(const struct hardware *a, const struct hardware *b, hardware_kind kind,
		      const char *name)
{
	const xmlNode *x = edit_find_device(a, kind, name), *y = edit_find_device(b, kind, name);
	_cleanup_(buf_free) struct buf x_source = { 0 }, y_source = { 0 };

	if (!x || !y)
		return false;
	device_describe_source(x, kind, &x_source);
	device_describe_source(y, kind, &y_source);
	return strcmp(buf_str(&x_source), buf_str(&y_source)) == 0;
}

void domain_edit_remove(struct hardware *hardware, hardware_kind kind, const char *name)
{
	if (kind == WIRE__DOM_CHANGE__KIND__NIC)
		vlans_set(hardware->root, name, 0);
	edit_drop_node(edit_find_device(hardware, kind, name));
	if (kind == WIRE__DOM_CHANGE__KIND__NIC)
		nets_set(hardware->root, name, NULL);
}

xmlNode *edit_insert_device(struct hardware *hardware, const char *element)
{
	xmlNode *last = NULL;

	for (xmlNode *at = dom_child(hardware->devices, element); at; at = dom_next(at, element))
		last = at;
	return last ? dom_add_after(last, element) : dom_add_first(hardware->devices, element);
}

bool domain_edit_next_target(char target[HARDWARE_TARGET_SIZE])
{
	char *last = target + strlen(target) - 1;

	if (strcmp(target, "hdd") == 0 || strcmp(target + 2, "zz") == 0)
		return false;
	if (*last < 'z') {
		++*last;
	} else if (last == target + 2) {
		memcpy(last, "aa", sizeof("aa"));
	} else {
		last[-1]++;
		*last = 'a';
	}
	return true;
}

bool edit_disks_share_iothread(const struct hardware *hardware)
{
	for (const xmlNode *at = dom_child(hardware->devices, "disk"); at;
	     at = dom_next(at, "disk"))
		if (dom_attr_is(dom_child(at, "target"), "bus", "virtio") &&
		    !dom_attr_is(dom_child(at, "driver"), "iothread", "1"))
			return false;
	return strcmp(dom_text(dom_child(hardware->root, "iothreads")), "1") == 0 &&
	       !dom_child(hardware->root, "iothreadids");
}

void domain_edit_add_disk(struct hardware *hardware, const struct edit_disk *disk)
{
	const char *bus = disk->bus ? disk->bus : choice_bus(hardware, disk->target);
	bool block = disk->is_device || strncmp(disk->path, "/dev/", 5) == 0;
	bool has_iothread = strcmp(bus, "virtio") == 0 && edit_disks_share_iothread(hardware);
	xmlNode *device = edit_insert_device(hardware, "disk"), *part;

	dom_set_attr(device, "type", block ? "block" : "file");
	dom_set_attr(device, "device", "disk");
	if (disk->readonly)
		dom_add_first(device, "readonly");
	part = dom_add_first(device, "target");
	dom_set_attr(part, "dev", disk->target);
	dom_set_attr(part, "bus", bus);
	dom_set_attr(dom_add_first(device, "source"), block ? "dev" : "file", disk->path);
	part = dom_add_first(device, "driver");
	dom_set_attr(part, "name", "qemu");
	dom_set_attr(part, "type", disk->format);
	/* A disk that uses a node's page cache cannot be moved live. */
	dom_set_attr(part, "cache", "none");
	/* Such writes would wait for room to be found, and what is set aside is not given back. */
	if (disk->room == HARDWARE_ROOM_FULL)
		dom_set_attr(part, "io", "native");
	if (disk->room == HARDWARE_ROOM_THIN)
		dom_set_attr(part, "discard", "unmap");
	if (has_iothread)
		dom_set_attr(part, "iothread", "1");
}

static bool take_from_pool(xmlNode *disk, const char *from, const char *to)
{
	_cleanup_(buf_free) struct buf name = { 0 };
	bool block = strncmp(to, "/dev/", strlen("/dev/")) == 0;
	xmlNode *source = dom_child(disk, "source");

	if (!dom_attr_is(disk, "type", "volume") || !dom_of(disk, "driver", "type"))
		return false;
	hardware_read_disk_source(source, "volume", &name);
	if (strcmp(buf_str(&name), from) != 0)
		return false;
	dom_drop_attr(source, "pool");
	dom_drop_attr(source, "volume");
	dom_drop_attr(source, "mode");
	dom_set_attr(disk, "type", block ? "block" : "file");
	dom_set_attr(source, block ? "dev" : "file", to);
	return true;
}

bool domain_edit_rename_disk(struct hardware *hardware, const char *from, const char *to)
{
	static const char *const paths[] = { "dev", "file" };
	bool renamed = false;

	for (xmlNode *disk = dom_child(hardware->devices, "disk"); disk;
	     disk = dom_next(disk, "disk")) {
		xmlNode *source = dom_child(disk, "source");

		renamed |= take_from_pool(disk, from, to);
		for (size_t i = 0; i < ARRAY_SIZE(paths); i++) {
			if (!dom_attr_is(source, paths[i], from))
				continue;
			dom_set_attr(source, paths[i], to);
			renamed = true;
		}
	}
	return renamed;
}

void domain_edit_add_nic(struct hardware *hardware, const struct edit_nic *nic)
{
	xmlNode *device = edit_insert_device(hardware, "interface");

	dom_set_attr(device, "type", nic->kind);
	if (nic->queues)
		edit_set_number(dom_add_first(device, "driver"), "queues", nic->queues);
	dom_set_attr(dom_add_first(device, "model"), "type", nic->model);
	dom_set_attr(dom_add_first(device, "source"), nic->kind, nic->source);
	if (nic->mac)
		dom_set_attr(dom_add_first(device, "mac"), "address", nic->mac);
}

void domain_edit_spare_ports(struct hardware *hardware)
{
	if (!domain_platform_is(hardware, "q35"))
		return;
	for (const xmlNode *at = dom_element(hardware->devices); at; at = dom_element_next(at))
		if (dom_attr_is(dom_child(at, "address"), "type", "pci") ||
		    (dom_is(at, "controller") && dom_attr_is(at, "type", "pci") &&
		     !dom_attr_is(at, "model", "pcie-root")))
			return;
	/* The root, which libvirt adds, has the index 0. */
	for (unsigned i = 1; i <= SPARE_PORTS; i++) {
		xmlNode *port = edit_insert_device(hardware, "controller");

		dom_set_attr(port, "type", "pci");
		edit_set_number(port, "index", i);
		dom_set_attr(port, "model", "pcie-root-port");
	}
}

bool domain_edit_is_target(const char *text)
{
	size_t len = strlen(text);

	return (strncmp(text, "vd", 2) == 0 || strncmp(text, "sd", 2) == 0 ||
		strncmp(text, "hd", 2) == 0) &&
	       len >= 3 && len <= 4 &&
	       strspn(text + 2, "abcdefghijklmnopqrstuvwxyz") == len - 2;
}
