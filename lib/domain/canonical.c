/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/canonical.h"

#include <string.h>

#include "base/cleanup.h"
#include "domain/cpu.h"
#include "domain/device/genid.h"
#include "domain/device/medium.h"
#include "domain/image_owner.h"
#include "domain/metadata.h"
#include "domain/xml_tree.h"

static bool text_begins_with(const char *text, const char *with)
{
	return text && strncmp(text, with, strlen(with)) == 0;
}

/* Every child of that name, should there be several where one is meant. */
static void canonical_drop_children(xmlNode *parent, const char *name)
{
	xmlNode *child;

	while ((child = dom_child(parent, name)))
		dom_drop(child);
}

static void drop_marks(xmlNode *domain, xmlNode *metadata)
{
	xmlNode *next;

	for (xmlNode *node = dom_element(metadata); node; node = next) {
		next = dom_element_next(node);
		if (!node->ns || !node->ns->href ||
		    (strcmp((const char *)node->ns->href, DOMAIN_METADATA_NAMESPACE) != 0 &&
		     strcmp((const char *)node->ns->href, DOMAIN_OWED_NAMESPACE) != 0))
			continue;
		cpu_take_back(domain, node);
		image_owner_take_back(domain, node);
		dom_drop(node);
	}
	if (!metadata->children)
		dom_drop(metadata);
}

/* libvirt knows one such element, and takes a definition with more. */
void canonical_drop_mark(xmlNode *domain)
{
	xmlNode *next;

	image_owner_take_back_later(domain);
	for (xmlNode *node = dom_child(domain, "metadata"); node; node = next) {
		/* Other elements may go with the mark. */
		next = dom_next(node, "metadata");
		drop_marks(domain, node);
	}
}

/* A label that libvirt chose shows the result; one that was asked for shows the wish. */
static void clean_labels(xmlNode *domain)
{
	xmlNode *next;

	for (xmlNode *label = dom_child(domain, "seclabel"); label; label = next) {
		next = dom_next(label, "seclabel");
		if (!dom_attr_is(label, "type", "dynamic") ||
		    (!dom_child(label, "label") && !dom_child(label, "imagelabel")))
			continue;
		canonical_drop_children(label, "label");
		canonical_drop_children(label, "imagelabel");
		if (!label->children)
			dom_drop(label);
	}
}

/*
 * libvirt writes down which firmware it chose, without the wish for one, and leaves what was wanted
 * of it: that it does not take back.
 */
static void clean_firmware(xmlNode *domain)
{
	xmlNode *os = dom_child(domain, "os");

	if (dom_child(os, "loader") && !dom_attr(os, "firmware"))
		canonical_drop_children(os, "firmware");
}

void canonical_settle_firmware(xmlNode *domain)
{
	xmlNode *os = dom_child(domain, "os");
	const xmlNode *loader = dom_child(os, "loader");

	/* Without a type libvirt has not chosen yet, and would take the file for a ROM. */
	if (!*dom_text(loader) || !dom_attr(loader, "type"))
		return;
	dom_drop_attr(os, "firmware");
	canonical_drop_children(os, "firmware");
}

/* libvirt's own default, filled in when the domain starts. */
static void clean_resource(xmlNode *domain)
{
	xmlNode *resource = dom_child(domain, "resource");
	xmlNode *partition = dom_child(resource, "partition");

	if (!partition || strcmp(dom_text(partition), "/machine") != 0)
		return;
	canonical_drop_children(resource, "partition");
	if (!resource->children)
		dom_drop(resource);
}

/* Aliases that begin with ua- were chosen by a user; all others only number the devices. */
static void clean_alias(xmlNode *device)
{
	xmlNode *next;

	for (xmlNode *alias = dom_child(device, "alias"); alias; alias = next) {
		next = dom_next(alias, "alias");
		if (!text_begins_with(dom_attr(alias, "name"), "ua-"))
			dom_drop(alias);
	}
}

static void clean_disk(xmlNode *disk)
{
	xmlNode *source = dom_child(disk, "source");
	xmlNode *target = dom_child(disk, "target");

	canonical_drop_children(disk, "mirror");
	if (source)
		dom_drop_attr(source, "index");
	if (target)
		dom_drop_attr(target, "tray");
	/*
	 * A running domain shows the chain it found. Written into a definition it would hold
	 * for ever, whatever became of the images in the meantime.
	 */
	if (dom_attr(xmlDocGetRootElement(disk->doc), "id"))
		canonical_drop_children(disk, "backingStore");
}

static bool is_tap_of_a_run(const char *name)
{
	static const char *const given[] = { "vnet", "macvtap", "macvlan", "vif" };

	for (size_t i = 0; i < ARRAY_SIZE(given); i++)
		if (text_begins_with(name, given[i]))
			return true;
	return false;
}

static void clean_interface(xmlNode *interface)
{
	xmlNode *source = dom_child(interface, "source");
	xmlNode *next;

	for (xmlNode *target = dom_child(interface, "target"); target; target = next) {
		next = dom_next(target, "target");
		if (is_tap_of_a_run(dom_attr(target, "dev")))
			dom_drop(target);
	}
	if (source && dom_attr_is(interface, "type", "network")) {
		dom_drop_attr(source, "portid");
		dom_drop_attr(source, "bridge");
	}
}

/*
 * The socket that libvirt makes has the number of one run in its path: channel/target/domain-5-web1
 * on Debian 12, channel/5-web1 on 13.
 */
static bool is_socket_of_a_run(const char *path)
{
	static const char *const before[] = { "/qemu/channel/", "/qemu/channel/target/" };

	for (size_t i = 0; i < ARRAY_SIZE(before); i++) {
		const char *at = strstr(path, before[i]);
		const char *run = at ? at + strlen(before[i]) : "";
		size_t digits = strspn(run, "0123456789");

		if (digits && run[digits] == '-' && strchr(run, '/'))
			return true;
	}
	return strstr(path, "/channel/target/domain-");
}

static bool is_end_of_a_run(const xmlNode *device, const xmlNode *source)
{
	const char *path = dom_attr(source, "path");

	return path && (dom_attr_is(device, "type", "pty") ||
			(dom_is(device, "channel") && is_socket_of_a_run(path)));
}

/* serial, parallel, console, channel */
static void clean_character(xmlNode *device)
{
	xmlNode *target = dom_child(device, "target");
	xmlNode *next;

	dom_drop_attr(device, "tty");
	if (target)
		dom_drop_attr(target, "state");
	for (xmlNode *source = dom_child(device, "source"); source; source = next) {
		next = dom_next(source, "source");
		if (is_end_of_a_run(device, source))
			dom_drop(source);
	}
}

static void clean_graphics(xmlNode *graphics)
{
	if (!dom_attr_is(graphics, "autoport", "yes"))
		return;
	dom_drop_attr(graphics, "port");
	dom_drop_attr(graphics, "tlsPort");
	dom_drop_attr(graphics, "websocketGenerated");
}

static const struct {
	const char *device;
	void (*clean)(xmlNode *device);
} cleaners[] = {
	{ "disk", clean_disk },
	{ "interface", clean_interface },
	{ "serial", clean_character },
	{ "parallel", clean_character },
	{ "console", clean_character },
	{ "channel", clean_character },
	{ "graphics", clean_graphics },
};

void canonical_clean(xmlNode *domain)
{
	xmlNode *devices = dom_child(domain, "devices");

	canonical_drop_mark(domain);
	genid_unpin(domain);
	medium_drop_notes(domain);
	clean_labels(domain);
	clean_firmware(domain);
	clean_resource(domain);
	for (xmlNode *device = dom_element(devices); device; device = dom_element_next(device)) {
		clean_alias(device);
		for (size_t i = 0; i < ARRAY_SIZE(cleaners); i++)
			if (dom_is(device, cleaners[i].device))
				cleaners[i].clean(device);
	}
	dom_drop_attr(domain, "id");	/* last: the cleaners ask for it */
	dom_tidy(domain);
}
