/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/sandbox.h"

#include <errno.h>
#include <string.h>

#include "base/mem.h"
#include "domain/allowed.h"
#include "domain/device/bus.h"
#include "domain/edit_private.h"
#include "domain/hardware.h"
#include "domain/xml_tree.h"
#include "wire/message.h"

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

/* ---------------------------------------------------------------- booting */

static int add_firmware(xmlNode *os, const xmlNode *from, const char *nvram_path, struct buf *why)
{
	const xmlNode *loader = dom_child(from, "loader"), *nvram = dom_child(from, "nvram");
	const char *path = loader ? dom_text(loader) : "", *template = dom_attr(nvram, "template");

	if (*path && !allowed_is_packaged(path)) {
		buf_printf(why, "the VM's firmware %s is not under /usr/share", path);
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
				    template && allowed_is_packaged(template) ? template : NULL,
				    NULL),
			     nvram_path);
	return 0;
}

/* The cluster names a CPU only at a start, and QEMU's default is too old for many a guest. */
static void add_cpu(xmlNode *domain)
{
	xmlNode *cpu = dom_child(domain, "cpu");

	if (!dom_attr_is(domain, "type", "kvm") || *dom_text(dom_child(cpu, "model")) ||
	    (dom_attr(cpu, "mode") && !dom_attr_is(cpu, "mode", "custom")))
		return;
	cpu = cpu ?: append(domain, "cpu", NULL);
	dom_set_attr(cpu, "mode", "host-model");
	dom_drop_attr(cpu, "match");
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
	allowed_copy_for_boot(disk, from);
	return socket != NULL;
}

static const xmlNode *emulated_tpm(const xmlNode *domain)
{
	const xmlNode *tpm = dom_child(dom_child(domain, "devices"), "tpm");

	return dom_attr_is(dom_child(tpm, "backend"), "type", "emulator") ? tpm : NULL;
}

static const char *video_of(const xmlNode *devices)
{
	static const char *const models[] = { "cirrus", "virtio", "bochs" };

	for (size_t i = 0; i < ARRAY_SIZE(models); i++)
		if (dom_attr_is(dom_child(dom_child(devices, "video"), "model"), "type", models[i]))
			return models[i];
	return "vga";
}

static int add_devices(xmlNode *devices, const xmlNode *domain, const struct sandbox_files *files,
		       struct buf *why)
{
	const xmlNode *from = dom_child(domain, "devices"), *tpm = emulated_tpm(domain);
	size_t disks_n = 0;

	for (const xmlNode *disk = dom_child(from, "disk"); disk; disk = dom_next(disk, "disk"))
		disks_n += add_disk(devices, disk, files);
	if (disks_n != files->disks_n) {
		buf_printf(why,
			   "the VM's definition lists %zu of its %zu disks",
			   disks_n, files->disks_n);
		return -EINVAL;
	}
	if (tpm)
		append(append(devices, "tpm", "model", dom_attr(tpm, "model"), NULL), "backend",
		       "type", "emulator", "version", dom_of(tpm, "backend", "version"), NULL);
	append(append(devices, "video", NULL), "model", "type", video_of(from), NULL);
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
	const xmlNode *os, *disk;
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
	disk = dom_child(dom_child(xmlDocGetRootElement(doc), "devices"), "disk");
	for (; disk; disk = dom_next(disk, "disk"))
		ret->disks_n += !dom_attr_is(disk, "device", "cdrom") &&
				!dom_child(disk, "readonly");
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
	allowed_copy_for_boot(domain, from);
	os = dom_child(domain, "os") ?: append(domain, "os", NULL);
	devices = dom_child(domain, "devices") ?: append(domain, "devices", NULL);
	add_cpu(domain);
	add_kernel(os, dom_child(from, "os"), files);
	if (add_firmware(os, dom_child(from, "os"), files->nvram, why) < 0 ||
	    add_devices(devices, from, files, why) < 0)
		return -EINVAL;
	/* The addresses and names that kept its disks apart were not copied. */
	domain_bus_settle(&(struct hardware){ doc, domain, devices });
	dom_write(domain, out);
	return 0;
}
