/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/device/genid.h"

#include <string.h>

#include "base/cleanup.h"
#include "domain/metadata.h"

#define QEMU_NAMESPACE "http://libvirt.org/schemas/domain/qemu/1.0"
#define GENID_ALIAS "vmgenid0"

/* The first child of libvirt's namespace for QEMU with that name, and that attribute if given. */
static xmlNode *qemu_child(const xmlNode *parent, const char *name, const char *key,
			   const char *value)
{
	for (xmlNode *at = dom_element(parent); at; at = dom_element_next(at))
		if (at->ns && xmlStrEqual(at->ns->href, BAD_CAST QEMU_NAMESPACE) &&
		    xmlStrEqual(at->name, BAD_CAST name) && (!key || dom_attr_is(at, key, value)))
			return at;
	return NULL;
}

static xmlNode *find_pin(const xmlNode *domain)
{
	xmlNode *override = qemu_child(domain, "override", NULL, NULL);
	xmlNode *device = qemu_child(override, "device", "alias", GENID_ALIAS);

	return qemu_child(qemu_child(device, "frontend", NULL, NULL), "property", "name", "guid");
}

void genid_fill(xmlNode *domain, const char *uuid)
{
	xmlNode *genid = dom_child(domain, "genid");

	if (genid && !*dom_text(genid))
		dom_set_text(genid, uuid);
}

void genid_renew(xmlNode *domain, const char *uuid)
{
	if (dom_child(domain, "genid"))
		dom_set_text(dom_child(domain, "genid"), uuid);
	if (find_pin(domain))
		dom_set_attr(find_pin(domain), "value", uuid);
}

void genid_unpin(xmlNode *domain)
{
	xmlNode *at = find_pin(domain), *genid = dom_child(domain, "genid");

	if (!genid || !dom_attr(at, "value"))
		return;
	dom_set_text(genid, dom_attr(at, "value"));
	do {
		xmlNode *parent = at->parent;

		dom_drop(at);
		at = parent;
	} while (at != domain && !dom_element(at));
}

static xmlNode *need_qemu_child(xmlNode *parent, const char *name, const char *key,
				const char *value)
{
	xmlNode *child = qemu_child(parent, name, key, value);

	if (child)
		return child;
	child = dom_add_first(parent, name);
	xmlSetNs(child, xmlSearchNsByHref(parent->doc, parent, BAD_CAST QEMU_NAMESPACE));
	if (key)
		dom_set_attr(child, key, value);
	return child;
}

/* uuid NULL: the one that the guest had. */
static char *pin_genid(const char *xml, const char *uuid)
{
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	struct buf out = { 0 };
	xmlNode *root, *at;

	if (dom_read(xml, strlen(xml), DOMAIN_HOOK_MAX, &doc, &why) < 0)
		return NULL;
	root = xmlDocGetRootElement(doc);
	if (!*dom_text(dom_child(root, "genid")) || (!uuid && find_pin(root)))
		return NULL;
	if (!xmlSearchNsByHref(doc, root, BAD_CAST QEMU_NAMESPACE))
		xmlNewNs(root, BAD_CAST QEMU_NAMESPACE, BAD_CAST "qemu");
	at = need_qemu_child(root, "override", NULL, NULL);
	at = need_qemu_child(at, "device", "alias", GENID_ALIAS);
	at = need_qemu_child(at, "frontend", NULL, NULL);
	at = need_qemu_child(at, "property", "name", "guid");
	dom_set_attr(at, "type", "string");
	dom_set_attr(at, "value", uuid ? uuid : dom_text(dom_child(root, "genid")));
	dom_write(root, &out);
	return buf_steal_str(&out);
}

char *genid_pinned(const char *xml)
{
	return pin_genid(xml, NULL);
}

char *genid_pinned_as(const char *xml, const char *definition)
{
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	const char *uuid;

	if (dom_read(definition, strlen(definition), DOMAIN_HOOK_MAX, &doc, &why) < 0)
		return NULL;
	uuid = dom_text(dom_child(xmlDocGetRootElement(doc), "genid"));
	return *uuid ? pin_genid(xml, uuid) : NULL;
}
