/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/device/boot_order.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/mem.h"
#include "base/text.h"
#include "domain/definition.h"
#include "domain/edit_private.h"

/* The kinds of devices, in our words and in those of <os><boot dev=>. */
static const struct {
	const char *word, *dev;
} boot_kinds[] = { { "disk", "hd" }, { "cdrom", "cdrom" }, { "network", "network" },
		   { "floppy", "fd" } };

static const char *boot_kind_of(const xmlNode *device)
{
	if (dom_is(device, "interface"))
		return "network";
	if (!dom_is(device, "disk"))
		return "";
	return dom_attr_is(device, "device", "cdrom")	 ? "cdrom"
	       : dom_attr_is(device, "device", "floppy") ? "floppy"
							 : "disk";
}

static const char *boot_name_of(const xmlNode *device)
{
	const char *name = dom_is(device, "disk") ? dom_of(device, "target", "dev")
						  : dom_of(device, "mac", "address");

	return name ? name : (const char *)device->name;
}

/* UINT64_MAX: the device has no place in the order. */
static uint64_t boot_place_of(const xmlNode *device)
{
	const char *text = dom_of(device, "boot", "order");
	uint64_t place;

	return text && text_parse_uint(text, 1, UINT32_MAX, &place) == 0 ? place : UINT64_MAX;
}

/* All devices: first those of the present order, then the others as they are written. */
static xmlNode **boot_list_devices(const struct hardware *hardware, size_t *ret_n)
{
	xmlNode **list = NULL;
	size_t n = 0;

	for (xmlNode *device = dom_element(hardware->devices); device;
	     device = dom_element_next(device)) {
		size_t at = n++;

		list = mem_resize(list, n, sizeof(*list));
		for (; at > 0 && boot_place_of(list[at - 1]) > boot_place_of(device); at--)
			list[at] = list[at - 1];
		list[at] = device;
	}
	*ret_n = n;
	return list;
}

static void boot_clear(struct hardware *hardware)
{
	xmlNode *os = dom_child(hardware->root, "os");

	while (dom_child(os, "boot"))
		dom_drop(dom_child(os, "boot"));
	for (xmlNode *at = dom_element(hardware->devices); at; at = dom_element_next(at))
		edit_drop_node(dom_child(at, "boot"));
}

static bool boot_word_names(const char *word, const xmlNode *device)
{
	return *boot_kind_of(device) && (strcmp(word, boot_kind_of(device)) == 0 ||
					 strcasecmp(word, boot_name_of(device)) == 0);
}

int domain_boot_order_set(struct hardware *hardware, const char *order, char *ret_why,
			  size_t why_size)
{
	size_t n, placed = 0;
	_cleanup_(freep) xmlNode **devices = boot_list_devices(hardware, &n);
	_cleanup_(freep) size_t *places = mem_new_array(size_t, n + 1);
	_cleanup_(freep) char *words = mem_strdup(order);
	char *rest = words, *word;

	while ((word = strsep(&rest, ","))) {
		bool found = false;

		for (size_t i = 0; i < n; i++) {
			if (!boot_word_names(word, devices[i]))
				continue;
			found = true;
			places[i] = places[i] ? places[i] : ++placed;
		}
		if (!found)
			return edit_refuse(ret_why, why_size,
					   "the VM has no '%.40s' to boot from: boot= accepts a "
					   "comma-separated list of disk, cdrom, network, targets "
					   "such as vda, and MAC addresses", word);
	}
	boot_clear(hardware);
	for (size_t i = 0; i < n; i++)
		if (places[i])
			edit_set_number(edit_need_child(devices[i], "boot"), "order", places[i]);
	return 0;
}

bool domain_boot_order_set_kinds(struct hardware *hardware, const char *order)
{
	_cleanup_(freep) char *words = mem_strdup(order);
	const char *devs[ARRAY_SIZE(boot_kinds)];
	char *rest = *words ? words : NULL, *word;
	xmlNode *last;
	size_t n = 0;

	while ((word = strsep(&rest, ","))) {
		size_t kind = 0;

		while (kind < ARRAY_SIZE(boot_kinds) && strcmp(boot_kinds[kind].word, word) != 0)
			kind++;
		if (kind == ARRAY_SIZE(boot_kinds) || n == ARRAY_SIZE(devs))
			return false;
		devs[n++] = boot_kinds[kind].dev;
	}
	boot_clear(hardware);
	last = edit_need_child(edit_need_child(hardware->root, "os"), "type");
	for (size_t i = 0; i < n; i++) {
		last = dom_add_after(last, "boot");
		dom_set_attr(last, "dev", devs[i]);
	}
	return true;
}

void domain_boot_order_read(const struct hardware *hardware, struct buf *out)
{
	size_t n, begin = out->len;
	_cleanup_(freep) xmlNode **devices = boot_list_devices(hardware, &n);

	for (size_t i = 0; i < n && boot_place_of(devices[i]) != UINT64_MAX; i++)
		buf_printf(out, "%s%s", i ? "," : "", boot_name_of(devices[i]));
	for (const xmlNode *boot = dom_child(dom_child(hardware->root, "os"), "boot"); boot;
	     boot = dom_next(boot, "boot"))
		for (size_t i = 0; i < ARRAY_SIZE(boot_kinds); i++)
			if (dom_attr_is(boot, "dev", boot_kinds[i].dev))
				buf_printf(out, "%s%s", out->len > begin ? "," : "",
					   boot_kinds[i].word);
}

bool domain_boots_kernel(const struct hardware *hardware)
{
	return dom_child(dom_child(hardware->root, "os"), "kernel");
}

static void boot_copy(struct hardware *to, const struct hardware *from)
{
	boot_clear(to);
	for (const xmlNode *boot = dom_child(dom_child(from->root, "os"), "boot"); boot;
	     boot = dom_next(boot, "boot"))
		dom_copy_into(edit_need_child(to->root, "os"), boot);
	for (const xmlNode *old = dom_element(from->devices); old; old = dom_element_next(old)) {
		xmlNode *device = dom_child(old, "boot") ? dom_element(to->devices) : NULL;

		while (device && strcasecmp(boot_name_of(device), boot_name_of(old)) != 0)
			device = dom_element_next(device);
		if (device && !dom_child(device, "boot"))
			dom_copy_into(device, dom_child(old, "boot"));
	}
}

char *domain_boot_order_kept(const char *running, const char *stored)
{
	_cleanup_(domain_edit_freep) struct hardware *is = NULL, *wanted = NULL;
	_cleanup_(buf_free) struct buf is_order = { 0 }, wanted_order = { 0 };
	char why[DOMAIN_WHY_SIZE];
	struct buf out = { 0 };

	if (!strstr(stored, "<boot ") ||
	    domain_edit_read(running, strlen(running), &is, why, sizeof(why)) < 0 ||
	    domain_edit_read(stored, strlen(stored), &wanted, why, sizeof(why)) < 0)
		return NULL;
	domain_boot_order_read(is, &is_order);
	domain_boot_order_read(wanted, &wanted_order);
	if (strcasecmp(buf_str(&is_order), buf_str(&wanted_order)) == 0)
		return NULL;
	boot_copy(is, wanted);
	domain_edit_write(is, &out);
	return buf_steal_str(&out);
}
