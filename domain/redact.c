/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/redact.h"

#include "domain/definition.h"
#include "domain/xml_tree.h"

static void drop_children(xmlNode *parent, const char *name)
{
	xmlNode *child;

	while ((child = dom_child(parent, name)))
		dom_drop(child);
}

/* Ignition, cloud-init, kickstart and systemd get passwords and keys by these. */
static void drop_guest_input(xmlNode *root)
{
	xmlNode *next;

	drop_children(dom_child(root, "os"), "cmdline");
	for (xmlNode *at = dom_child(root, "sysinfo"); at; at = dom_next(at, "sysinfo")) {
		drop_children(at, "entry");
		drop_children(at, "oemStrings");
	}
	/* It is in QEMU's namespace. */
	for (xmlNode *at = root->children; at; at = next) {
		next = at->next;
		if (at->type == XML_ELEMENT_NODE && xmlStrEqual(at->name, BAD_CAST "commandline"))
			dom_drop(at);
	}
}

int domain_blank(const char *xml, size_t size, struct buf *out)
{
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	int r = dom_read(xml, size, DOMAIN_XML_MAX, &doc, &why);
	xmlNode *root, *devices;

	if (r < 0)
		return r;
	root = xmlDocGetRootElement(doc);
	devices = dom_child(root, "devices");
	for (xmlNode *at = dom_child(devices, "graphics"); at; at = dom_next(at, "graphics"))
		dom_drop_attr(at, "passwd");
	for (xmlNode *at = dom_child(devices, "disk"); at; at = dom_next(at, "disk")) {
		xmlNode *cookies = dom_child(dom_child(at, "source"), "cookies");

		if (cookies)
			dom_drop(cookies);
	}
	drop_guest_input(root);
	dom_write(root, out);
	return 0;
}
