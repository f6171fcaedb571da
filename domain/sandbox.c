/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/sandbox.h"

#include <errno.h>
#include <string.h>

#include "base/mem.h"
#include "domain/hardware.h"
#include "domain/xml_tree.h"
#include "wire/message.h"

#define ADDRESS "type domain bus slot function multifunction controller target unit port"

/* All that is taken over. A name that is '*' stands for any; an element needs its parent's row. */
static const struct rule {
	const char *parent, *name, *attributes;
	bool has_text;
} rules[] = {
	{ "domain", "vcpu", "current", true },
	{ "domain", "os", "firmware" },
	{ "os", "type", "arch machine", true },
	{ "os", "boot", "dev" },
	{ "os", "firmware", "" },
	{ "firmware", "feature", "enabled name" },
	{ "domain", "features", "" },
	{ "features", "acpi", "" },
	{ "features", "apic", "eoi" },
	{ "features", "pae", "" },
	{ "features", "smm", "state" },
	{ "features", "gic", "version" },
	{ "features", "ioapic", "driver" },
	{ "features", "vmport", "state" },
	{ "features", "hyperv", "mode" },
	{ "hyperv", "*", "state retries value" },
	{ "stimer", "direct", "state" },
	{ "domain", "cpu", "mode match check" },
	{ "cpu", "model", "fallback", true },
	{ "cpu", "vendor", "", true },
	{ "cpu", "topology", "sockets dies clusters cores threads" },
	{ "cpu", "feature", "policy name" },
	{ "domain", "clock", "offset timezone adjustment basis" },
	{ "clock", "timer", "name present tickpolicy" },
	{ "domain", "devices", "" },
	{ "devices", "controller", "type index model ports" },
	{ "controller", "target", "chassis chassisNr port busNr" },
	{ "controller", "master", "startport" },
	{ "controller", "address", ADDRESS },
	{ "disk", "target", "dev bus" },
	{ "disk", "boot", "order" },
	{ "disk", "serial", "", true },
	{ "disk", "wwn", "", true },
	{ "disk", "blockio", "logical_block_size physical_block_size" },
	{ "disk", "address", ADDRESS },
};

/* Whether a list of words with blanks between them has this one. */
static bool is_among(const char *words, const char *word)
{
	size_t len = word ? strlen(word) : 0;

	for (const char *at = words; len && *at; at += strspn(at, " ")) {
		size_t n = strcspn(at, " ");

		if (n == len && memcmp(at, word, n) == 0)
			return true;
		at += n;
	}
	return false;
}

static const struct rule *rule_of(const xmlNode *node)
{
	for (size_t i = 0; !node->ns && i < ARRAY_SIZE(rules); i++)
		if (dom_is(node->parent, rules[i].parent) &&
		    (rules[i].name[0] == '*' || dom_is(node, rules[i].name)))
			return &rules[i];
	return NULL;
}

/* A new last child. Attributes follow as names and values, up to a NULL name. */
static __attribute__((sentinel)) xmlNode *append(xmlNode *parent, const char *name, ...)
{
	xmlNode *last = xmlLastElementChild(parent);
	xmlNode *node = last ? dom_add_after(last, name) : dom_add_first(parent, name);
	const char *attribute;
	va_list args;

	va_start(args, name);
	while ((attribute = va_arg(args, const char *))) {
		const char *value = va_arg(args, const char *);

		if (value)
			dom_set_attr(node, attribute, value);
	}
	va_end(args);
	return node;
}

static void copy_allowed(xmlNode *to, const xmlNode *from)
{
	for (const xmlNode *node = dom_element(from); node; node = dom_element_next(node)) {
		const struct rule *rule = rule_of(node);
		xmlNode *copy;

		if (!rule)
			continue;
		copy = append(to, rule->name[0] == '*' ? (const char *)node->name : rule->name,
			      NULL);
		for (const xmlAttr *a = node->properties; a; a = a->next) {
			const char *name = (const char *)a->name;

			if (!a->ns && is_among(rule->attributes, name) && dom_attr(node, name))
				dom_set_attr(copy, name, dom_attr(node, name));
		}
		if (rule->has_text)
			dom_set_text(copy, dom_text(node));
		else
			copy_allowed(copy, node);
	}
}

/* ---------------------------------------------------------------- booting */

/* Packages put firmware there, and nothing secret. */
static bool is_packaged(const char *path)
{
	return strncmp(path, "/usr/share/", strlen("/usr/share/")) == 0 && !strstr(path, "..");
}

static int add_firmware(xmlNode *os, const xmlNode *from, const char *nvram_path, struct buf *why)
{
	const xmlNode *loader = dom_child(from, "loader"), *nvram = dom_child(from, "nvram");
	const char *path = loader ? dom_text(loader) : "", *template = dom_attr(nvram, "template");

	if (*path && !is_packaged(path)) {
		buf_printf(why, "its firmware %s is not below /usr/share", path);
		return -EINVAL;
	}
	if (*path)
		dom_set_text(append(os, "loader", "readonly", "yes", "type",
				    dom_attr(loader, "type"), "secure", dom_attr(loader, "secure"),
				    "format", dom_attr(loader, "format"), NULL),
			     path);
	else if (loader)
		append(os, "loader", "secure", dom_attr(loader, "secure"), NULL);
	/*
	 * Without a path, libvirt would keep one file for all sandboxes. NVRAM in qcow2 could name
	 * a backing file, so no format is taken over.
	 */
	if (nvram || dom_attr_is(from, "firmware", "efi") || dom_attr_is(loader, "type", "pflash"))
		dom_set_text(append(os, "nvram", "template",
				    template && is_packaged(template) ? template : NULL, NULL),
			     nvram_path);
	return 0;
}

static void add_kernel(xmlNode *os, const xmlNode *from, const struct sandbox_files *files)
{
	if (!dom_child(from, "kernel"))
		return;
	dom_set_text(append(os, "kernel", NULL), files->kernel);
	if (dom_child(from, "initrd"))
		dom_set_text(append(os, "initrd", NULL), files->initrd);
	if (dom_child(from, "cmdline"))
		dom_set_text(append(os, "cmdline", NULL), dom_text(dom_child(from, "cmdline")));
}

/* ---------------------------------------------------------------- devices */

static const char *socket_of(const struct sandbox_files *files, const xmlNode *disk)
{
	for (size_t i = 0; i < files->disks_n; i++)
		if (dom_attr_is(dom_child(disk, "target"), "dev", files->disks[i].target))
			return files->disks[i].socket;
	return NULL;
}

/* Returns whether the disk has content. */
static bool add_disk(xmlNode *devices, const xmlNode *from, const struct sandbox_files *files)
{
	const char *socket = socket_of(files, from);
	bool is_cd = dom_attr_is(from, "device", "cdrom");
	xmlNode *disk;

	if (!socket && !is_cd)
		return false;
	disk = append(devices, "disk", "type", socket ? "network" : "file", "device",
		      is_cd ? "cdrom" : "disk", NULL);
	/* A guest that stands still after an error is not judged by what it makes of the error. */
	append(disk, "driver", "name", "qemu", "type", "raw", "error_policy", "stop",
	       "rerror_policy", "stop", NULL);
	if (socket)
		append(append(disk, "source", "protocol", "nbd", NULL), "host", "transport", "unix",
		       "socket", socket, NULL);
	copy_allowed(disk, from);
	return socket != NULL;
}

static const xmlNode *emulated_tpm(const xmlNode *domain)
{
	const xmlNode *tpm = dom_child(dom_child(domain, "devices"), "tpm");

	return dom_attr_is(dom_child(tpm, "backend"), "type", "emulator") ? tpm : NULL;
}

static int add_devices(xmlNode *devices, const xmlNode *domain, const struct sandbox_files *files,
		       struct buf *why)
{
	const xmlNode *from = dom_child(domain, "devices"), *tpm = emulated_tpm(domain);
	const char *video = dom_of(dom_child(from, "video"), "model", "type");
	size_t disks_n = 0;

	for (const xmlNode *disk = dom_child(from, "disk"); disk; disk = dom_next(disk, "disk"))
		disks_n += add_disk(devices, disk, files);
	if (disks_n != files->disks_n) {
		buf_printf(why, "its definition has %zu of its %zu disks", disks_n, files->disks_n);
		return -EINVAL;
	}
	if (tpm)
		append(append(devices, "tpm", "model", dom_attr(tpm, "model"), NULL), "backend",
		       "type", "emulator", "version", dom_of(tpm, "backend", "version"), NULL);
	append(append(devices, "video", NULL), "model", "type",
	       is_among("cirrus virtio bochs", video) ? video : "vga", NULL);
	append(devices, "serial", "type", "null", NULL);
	/* libvirt makes the socket, in a directory of this domain. */
	append(append(devices, "channel", "type", "unix", NULL), "target", "type", "virtio", "name",
	       "org.qemu.guest_agent.0", NULL);
	append(devices, "memballoon", "model", "none", NULL);
	return 0;
}

/* ---------------------------------------------------------------- all of it */

static int read_source(const char *xml, size_t size, xmlDoc **ret, uint64_t *ret_memory_mib,
		       struct buf *why)
{
	_cleanup_(wire_freep) Wire__Essence *essence = NULL;
	char refusal[DOMAIN_WHY_SIZE];

	if (domain_essence_read(xml, size, NULL, &essence, refusal, sizeof(refusal)) < 0) {
		buf_append_str(why, refusal);
		return -EINVAL;
	}
	*ret_memory_mib = essence->memory_mib;
	return dom_read(xml, size, DOMAIN_XML_MAX, ret, why) < 0 ? -EINVAL : 0;
}

static char *copy_text(const xmlNode *node)
{
	return node ? mem_strdup(dom_text(node)) : NULL;
}

int sandbox_read_needs(const char *xml, size_t size, struct sandbox_needs *ret, struct buf *why)
{
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	const xmlNode *os;
	uint64_t memory_mib = 0;

	if (read_source(xml, size, &doc, &memory_mib, why) < 0)
		return -EINVAL;
	os = dom_child(xmlDocGetRootElement(doc), "os");
	*ret = (struct sandbox_needs){
		.memory_mib = memory_mib,
		.kernel = copy_text(dom_child(os, "kernel")),
		.initrd = dom_child(os, "kernel") ? copy_text(dom_child(os, "initrd")) : NULL,
		.has_tpm = emulated_tpm(xmlDocGetRootElement(doc)) != NULL,
	};
	return 0;
}

void sandbox_needs_free(struct sandbox_needs *needs)
{
	free(needs->kernel);
	free(needs->initrd);
	*needs = (struct sandbox_needs){ 0 };
}

int sandbox_write(const char *xml, size_t size, const struct sandbox_files *files, struct buf *out,
		  struct buf *why)
{
	static const char frame[] =
		"<domain><name>" SANDBOX_NAME "</name><uuid>" SANDBOX_UUID "</uuid>"
		"<on_poweroff>destroy</on_poweroff><on_reboot>restart</on_reboot>"
		"<on_crash>destroy</on_crash></domain>";
	_cleanup_(dom_freep) xmlDoc *source = NULL, *doc = NULL;
	_cleanup_(freep) char *memory = NULL;
	const xmlNode *from;
	uint64_t memory_mib = 0;
	xmlNode *domain, *os, *devices;

	if (read_source(xml, size, &source, &memory_mib, why) < 0 ||
	    dom_read(frame, strlen(frame), sizeof(frame), &doc, why) < 0)
		return -EINVAL;
	from = xmlDocGetRootElement(source);
	domain = xmlDocGetRootElement(doc);
	dom_set_attr(domain, "type", dom_attr_is(from, "type", "qemu") ? "qemu" : "kvm");
	memory = mem_printf("%llu", (unsigned long long)memory_mib);
	dom_set_text(append(domain, "memory", "unit", "MiB", NULL), memory);
	if (dom_child(from, "genid"))
		append(domain, "genid", NULL);
	copy_allowed(domain, from);
	os = dom_child(domain, "os") ?: append(domain, "os", NULL);
	devices = dom_child(domain, "devices") ?: append(domain, "devices", NULL);
	add_kernel(os, dom_child(from, "os"), files);
	if (add_firmware(os, dom_child(from, "os"), files->nvram, why) < 0 ||
	    add_devices(devices, from, files, why) < 0)
		return -EINVAL;
	dom_write(domain, out);
	return 0;
}
