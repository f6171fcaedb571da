/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/trial.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "domain/canonical.h"
#include "domain/edit_private.h"
#include "domain/pinned_cpus.h"

#define NO_FILE "/nonexistent/clusterd-trial"

static bool is_one_of(const xmlNode *node, const char *names)
{
	return text_words_have(names, (const char *)node->name);
}

static void drop_children(xmlNode *parent, const char *names)
{
	for (xmlNode *at = dom_element(parent), *next; at; at = next) {
		next = dom_element_next(at);
		if (is_one_of(at, names))
			dom_drop(at);
	}
}

/* ---------------------------------------------------------------- devices */

static void detach_disk(xmlNode *disk)
{
	bool has_source = dom_child(disk, "source");
	/* libvirt takes only a block device for a LUN. */
	bool is_block = dom_attr_is(disk, "type", "block") || dom_attr_is(disk, "device", "lun");

	if (dom_attr_is(disk, "type", "dir") || dom_attr_is(disk, "type", "vhostuser"))
		drop_children(disk, "driver");
	drop_children(disk, "source backingStore auth encryption mirror");
	dom_set_attr(disk, "type", is_block ? "block" : "file");
	if (has_source)
		dom_set_attr(dom_add_first(disk, "source"), is_block ? "dev" : "file", NO_FILE);
}

static void detach_port(xmlNode *port)
{
	drop_children(port, "source protocol log");
	dom_set_attr(port, "type", "null");
}

static void detach_screen(xmlNode *graphics)
{
	drop_children(graphics, "listen gl");
	dom_drop_attr(graphics, "listen");
	dom_drop_attr(graphics, "socket");
}

/* False: libvirt might open something for it, or start a helper. */
static bool make_harmless(xmlNode *device)
{
	if (dom_is(device, "disk"))
		detach_disk(device);
	else if (is_one_of(device, "serial parallel console"))
		detach_port(device);
	else if (dom_is(device, "channel") &&
		 dom_attr_is(dom_child(device, "target"), "type", "virtio"))
		detach_port(device);
	else if (dom_is(device, "graphics") &&
		 text_words_have("vnc spice", dom_attr(device, "type") ?: ""))
		detach_screen(device);
	else if (dom_is(device, "input"))
		return !dom_child(device, "source");
	else if (dom_is(device, "video"))
		return !dom_attr_is(dom_child(device, "driver"), "name", "vhostuser") &&
		       !dom_child(dom_child(device, "model"), "acceleration");
	else if (dom_is(device, "rng"))
		return !dom_attr_is(dom_child(device, "backend"), "model", "egd");
	else
		return is_one_of(device, "emulator controller sound audio memballoon watchdog "
					 "panic hub iommu memory");
	return true;
}

/* Two cards with one address, or with one place in the boot order, are a common slip. */
static void add_stand_in(xmlNode *device, unsigned number)
{
	const xmlNode *address = dom_child(device, "address"), *boot = dom_child(device, "boot");
	bool has_slot = dom_attr_is(address, "type", "pci");
	char name[HARDWARE_TARGET_SIZE];
	xmlNode *disk, *target;

	if (!has_slot && !boot)
		return;
	disk = dom_add_after(device, "disk");
	dom_set_attr(disk, "type", "file");
	dom_set_attr(dom_add_first(disk, "source"), "file", NO_FILE);
	snprintf(name, sizeof(name), "vdz%c%c", 'a' + number / 26 % 26, 'a' + number % 26);
	target = dom_add_first(disk, "target");
	dom_set_attr(target, "dev", name);
	dom_set_attr(target, "bus", "virtio");
	if (has_slot)
		dom_copy_into(disk, address);
	if (boot)
		dom_copy_into(disk, boot);
}

static void keep_harmless_devices(xmlNode *devices)
{
	unsigned number = 0;

	for (xmlNode *at = dom_element(devices), *next; at; at = next) {
		next = dom_element_next(at);
		if (make_harmless(at))
			continue;
		add_stand_in(at, number++);
		dom_drop(at);
	}
}

/* ---------------------------------------------------------------- the two forms */

/* A node's facts answer for processors and huge pages, and each start sets the model anew. */
static void keep_guest_side(xmlNode *root)
{
	static const char *const of_model[] = { "mode", "match", "check", "migratable" };
	xmlNode *cpu = dom_child(root, "cpu"), *nvram = dom_child(dom_child(root, "os"), "nvram");

	drop_children(root, "seclabel launchSecurity metadata numatune");
	drop_children(dom_child(root, "memoryBacking"), "hugepages");
	/* libvirt would miss the advice of numad, which it asks only for a real start. */
	if (dom_child(root, "vcpu"))
		dom_drop_attr(dom_child(root, "vcpu"), "placement");
	drop_children(cpu, "model vendor feature cache maxphysaddr");
	for (size_t i = 0; cpu && i < ARRAY_SIZE(of_model); i++)
		dom_drop_attr(cpu, of_model[i]);
	if (dom_child(nvram, "source"))
		dom_drop(nvram);
}

/* Unlike QEMU's driver, the test driver adds no USB controller, and has a domain named "test". */
static void suit_test_driver(xmlNode *root)
{
	xmlNode *devices = dom_child(root, "devices"), *usb = dom_child(devices, "controller");

	dom_set_text(edit_need_child(root, "name"), "trial");
	while (usb && !dom_attr_is(usb, "type", "usb"))
		usb = dom_next(usb, "controller");
	if (devices && !usb)
		dom_set_attr(dom_add_first(devices, "controller"), "type", "usb");
}

static void write_form(const struct hardware *definition, bool is_whole, bool for_parser,
		       struct buf *out)
{
	_cleanup_(dom_freep) xmlDoc *doc = xmlCopyDoc(definition->doc, 1);
	xmlNode *root = xmlDocGetRootElement(doc);

	canonical_settle_firmware(root);
	if (!is_whole) {
		keep_guest_side(root);
		keep_harmless_devices(dom_child(root, "devices"));
	}
	if (for_parser)
		suit_test_driver(root);
	dom_write(root, out);
}

void domain_trial_whole(const struct hardware *definition, struct buf *out)
{
	write_form(definition, true, true, out);
}

void domain_trial_harmless(const struct hardware *definition, bool for_parser, struct buf *out)
{
	write_form(definition, false, for_parser, out);
}

const char *domain_trial_next_model(const struct hardware *definition, size_t *at)
{
	size_t place = 0;

	for (const xmlNode *card = dom_child(definition->devices, "interface"); card;
	     card = dom_next(card, "interface")) {
		const char *model = dom_of(card, "model", "type");

		if (place++ < *at || !model || dom_attr_is(card, "type", "hostdev") ||
		    text_words_have("virtio virtio-transitional virtio-non-transitional", model))
			continue;
		*at = place;
		return model;
	}
	return NULL;
}

/* ---------------------------------------------------------------- pins */

/* The lowest member of a set that the host lacks, or -1; all: only if it lacks each of them. */
static int first_lacked(const char *wanted, const char *present, bool all)
{
	uint64_t wants[PINNED_WORDS] = { 0 }, has[PINNED_WORDS] = { 0 };
	int first = -1;

	if (!wanted || !*present)
		return -1;
	pinned_cpus_add(wanted, wants);
	pinned_cpus_add(present, has);
	for (int i = PINNED_WORDS - 1; i >= 0; i--) {
		if (all && (wants[i] & has[i]))
			return -1;
		if (wants[i] & ~has[i])
			first = 64 * i + __builtin_ctzll(wants[i] & ~has[i]);
	}
	return first;
}

/* A cgroup takes CPUs that are offline, and a thread needs only one that is online. */
static bool lacks_cpu(const xmlNode *pin, const struct trial_host *host, struct buf *out)
{
	const char *set = dom_attr(pin, "cpuset");
	int cpu = first_lacked(set, host->possible_cpus, false);

	if (cpu < 0)
		cpu = first_lacked(set, host->online_cpus, true);
	if (cpu >= 0)
		buf_printf(out, "it is pinned to CPU %d, but the node has only the CPUs %.100s",
			   cpu, host->online_cpus);
	return cpu >= 0;
}

static bool lacks_numa_node(const xmlNode *pin, const struct trial_host *host, struct buf *out)
{
	int node = first_lacked(dom_attr(pin, "nodeset"), host->numa_nodes, false);

	if (node >= 0)
		buf_printf(out, "its memory is bound to NUMA node %d, but the node has only the "
			   "NUMA nodes %.100s", node, host->numa_nodes);
	return node >= 0;
}

bool domain_trial_host_lacks(const struct hardware *definition, const struct trial_host *host,
			     struct buf *out)
{
	const xmlNode *root = definition->root, *vcpu = dom_child(root, "vcpu");

	if (!dom_attr_is(vcpu, "placement", "auto") && lacks_cpu(vcpu, host, out))
		return true;
	for (const xmlNode *at = dom_element(dom_child(root, "cputune")); at;
	     at = dom_element_next(at))
		if (lacks_cpu(at, host, out))
			return true;
	for (const xmlNode *at = dom_element(dom_child(root, "numatune")); at;
	     at = dom_element_next(at))
		if (lacks_numa_node(at, host, out))
			return true;
	return false;
}
