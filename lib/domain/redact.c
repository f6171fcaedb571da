/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/redact.h"

#include <string.h>

#include "base/cleanup.h"
#include "base/secret_text.h"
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

/* first: the first child of an element, or of an attribute. */
static void clean_texts(xmlNode *first)
{
	for (xmlNode *at = first; at; at = at->next) {
		_cleanup_(buf_free) struct buf clean = { 0 };

		if (at->type == XML_ELEMENT_NODE) {
			for (xmlAttr *attribute = at->properties; attribute;
			     attribute = attribute->next)
				clean_texts(attribute->children);
			clean_texts(at->children);
		} else if (at->content) {
			secret_text_remove_value((const char *)at->content, &clean);
			xmlNodeSetContent(at, BAD_CAST buf_str(&clean));
		}
	}
}

static void blank_free_text(xmlNode *root)
{
	xmlNode *node;

	while ((node = dom_child(root, "description")) || (node = dom_child(root, "metadata")))
		dom_drop(node);
	clean_texts(root->children);
}

static int write_blanked(const char *xml, size_t size, bool is_for_report, struct buf *out)
{
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	int r = dom_read(xml, size, DOMAIN_XML_MAX, &doc, &why);
	xmlNode *root;

	if (r < 0)
		return r;
	root = xmlDocGetRootElement(doc);
	blank_below(root);
	if (is_for_report)
		blank_free_text(root);
	dom_write(root, out);
	return 0;
}

int domain_blank(const char *xml, size_t size, struct buf *out)
{
	return write_blanked(xml, size, false, out);
}

int domain_blank_for_report(const char *xml, size_t size, struct buf *out)
{
	return write_blanked(xml, size, true, out);
}
