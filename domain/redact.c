/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/redact.h"

#include <string.h>

#include "base/cleanup.h"
#include "domain/definition.h"
#include "domain/xml_tree.h"

/* A serial number like "ds=nocloud;s=https://user:password@host/" tells cloud-init its source. */
static bool is_secret_entry(const xmlNode *entry)
{
	return dom_is(entry->parent, "sysinfo") || strstr(dom_text(entry), "://");
}

/* Ignition, cloud-init, kickstart and systemd get passwords and keys by most of these. */
static bool is_secret(const xmlNode *node)
{
	static const char *const names[] = { "cookies", "cmdline", "oemStrings", "initarg",
					     "initenv", "bootloader_args",
					     /* in QEMU's namespace */
					     "commandline", "override" };

	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		if (xmlStrEqual(node->name, BAD_CAST names[i]))
			return true;
	return dom_is(node, "entry") && is_secret_entry(node);
}

/* A source can stand in a disk, in each of its backing stores, in a mirror and in <nvram>. */
static void blank_below(xmlNode *parent)
{
	xmlNode *next;

	for (xmlNode *at = parent->children; at; at = next) {
		next = at->next;
		if (at->type != XML_ELEMENT_NODE)
			continue;
		if (is_secret(at)) {
			dom_drop(at);
			continue;
		}
		dom_drop_attr(at, "passwd");
		dom_drop_attr(at, "query");
		blank_below(at);
	}
}

int domain_blank(const char *xml, size_t size, struct buf *out)
{
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	int r = dom_read(xml, size, DOMAIN_XML_MAX, &doc, &why);
	xmlNode *root;

	if (r < 0)
		return r;
	root = xmlDocGetRootElement(doc);
	blank_below(root);
	dom_write(root, out);
	return 0;
}
