/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A merge of three trees: `own` is the record, `bare` is the record without what cannot travel, and
 * `back` is the definition that has come back.
 */
#include "domain/homecoming.h"

#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/allowed.h"
#include "domain/canonical.h"
#include "domain/definition.h"
#include "domain/device/vlans.h"
#include "domain/part.h"
#include "domain/xml_tree.h"

/* ---------------------------------------------------------------- what cannot travel */

/* A restore point has a copy of each other disk. */
static bool stays_at_home(const xmlNode *disk)
{
	return dom_attr_is(disk, "device", "cdrom") || dom_attr_is(disk, "device", "floppy") ||
	       dom_child(disk, "readonly") || dom_child(disk, "shareable");
}

static bool travels(void *context, enum allowed_use use, const char *path)
{
	return use == ALLOWED_DISK || use == ALLOWED_VARIABLES || use == ALLOWED_SERVER ||
	       use == ALLOWED_DATA || use == ALLOWED_DATAGRAMS;
}

static xmlDoc *make_bare(const struct homecoming *homecoming)
{
	const struct import_target *home = homecoming->home;
	const struct allowed_terms terms = { home->volumes, home->volumes_n, travels };
	_cleanup_(domain_import_freep) struct foreign *foreign = NULL;
	_cleanup_(buf_free) struct buf said = { 0 }, text = { 0 };
	char why[DOMAIN_WHY_SIZE];
	xmlNode *devices;
	xmlDoc *doc;

	if (domain_import_read(homecoming->own, strlen(homecoming->own), &foreign, why,
			       sizeof(why)) < 0)
		return NULL;
	domain_import_adapt(foreign, home, &said);
	domain_import_write(foreign, &text);
	buf_reset(&said);
	if (dom_read(buf_str(&text), text.len, DOMAIN_XML_MAX, &doc, &said) < 0)
		return NULL;
	allowed_filter_tree(xmlDocGetRootElement(doc), &terms, &said);
	devices = dom_child(xmlDocGetRootElement(doc), "devices");
	for (xmlNode *at = dom_child(devices, "graphics"); at; at = dom_next(at, "graphics")) {
		dom_drop_attr(at, "passwd");
		dom_drop_attr(at, "passwdValidTo");
	}
	return doc;
}

/* ---------------------------------------------------------------- putting it back */

static bool is_same_text(const char *one, const char *other)
{
	return one && other ? strcmp(one, other) == 0 : one == other;
}

static bool is_same_number(const char *one, const char *other)
{
	return strtoul(one ?: "", NULL, 0) == strtoul(other ?: "", NULL, 0);
}

static bool is_same_place(const xmlNode *one, const xmlNode *other)
{
	static const char *const numbers[] = { "order", "domain", "bus", "slot", "function",
					       "controller", "target", "unit", "port" };

	for (size_t i = 0; i < ARRAY_SIZE(numbers); i++)
		if (!is_same_number(dom_attr(one, numbers[i]), dom_attr(other, numbers[i])))
			return false;
	return is_same_text(dom_attr(one, "type"), dom_attr(other, "type")) &&
	       (!dom_attr_is(one, "type", "drive") ||
		is_same_text(dom_of(one->parent, "target", "bus"),
			     dom_of(other->parent, "target", "bus")));
}

/* Another device may have got its address or its place in the boot order meanwhile. */
static void give_way(xmlNode *device, const char *name)
{
	xmlNode *own = dom_child(device, name);

	for (xmlNode *at = dom_element(device->parent); own && at; at = dom_element_next(at))
		if (at != device && dom_child(at, name) && is_same_place(own, dom_child(at, name)))
			dom_drop(steal_ptr(own));
}

static void put_back(const xmlNode *own, xmlNode *parent, xmlNode *behind)
{
	const xmlNode *domain = xmlDocGetRootElement(own->doc);
	xmlNode *copy = behind ? dom_copy_after(behind, own) : dom_copy_into(parent, own);
	const char *mac = dom_of(own, "mac", "address");

	if (!dom_is(parent, "devices"))
		return;
	give_way(copy, "address");
	give_way(copy, "boot");
	/* libvirt takes no order of devices beside one of kinds. */
	if (dom_child(copy, "boot") && dom_child(dom_child(parent->parent, "os"), "boot"))
		dom_drop(dom_child(copy, "boot"));
	if (mac)
		vlans_set(parent->parent, mac, vlans_of_card(domain, mac));
}

/* A disk is taken whole, so that nothing from outside changes how its image is opened. */
static void merge_disk(const struct homecoming *homecoming, const xmlNode *own, xmlNode *devices)
{
	const char *path = dom_of(own, "source", "file") ?: dom_of(own, "source", "dev");
	xmlNode *back = dom_child(devices, "disk"), *last = NULL;

	if (!stays_at_home(own) || !dom_child(own, "source") ||
	    (path && !homecoming->is_there(path)))
		return;
	for (; back && !part_may_correspond(own, back, true); back = dom_next(back, "disk"))
		last = back;
	if (back && dom_child(back, "source"))
		return;
	if (back)
		dom_drop(back);
	put_back(own, devices, last);
}

static void merge_attribute(const xmlNode *own, const xmlNode *bare, xmlNode *back,
			    const char *name)
{
	if (is_same_text(dom_attr(own, name), dom_attr(bare, name)))
		return;
	if (dom_attr(own, name))
		dom_set_attr(back, name, dom_attr(own, name));
	else
		dom_drop_attr(back, name);
}

static bool has_unpaired(const struct part_pairs *returned, const xmlNode *back, const xmlNode *own)
{
	for (const xmlNode *at = dom_element(back); at; at = dom_element_next(at))
		if (part_may_correspond(own, at, true) && !part_one_of(returned, at))
			return true;
	return false;
}

static void merge_parts(const struct homecoming *homecoming, const xmlNode *own,
			const xmlNode *bare, xmlNode *back);

static void merge_children(const struct homecoming *homecoming, const xmlNode *own,
			   const xmlNode *bare, xmlNode *back)
{
	_cleanup_(part_pairs_free) struct part_pairs kept = { 0 }, returned = { 0 };
	_cleanup_(freep) bool *is_missing = NULL;

	part_pair(own, bare, true, &kept);
	part_pair(bare, back, true, &returned);
	is_missing = mem_new_array(bool, kept.n + 1);
	for (size_t i = 0; i < kept.n; i++)
		is_missing[i] = !kept.others[i] && !has_unpaired(&returned, back, kept.ones[i]);
	for (size_t i = 0; i < kept.n; i++) {
		xmlNode *counterpart = kept.others[i] ? part_other_of(&returned, kept.others[i])
						      : NULL;

		if (dom_is(kept.ones[i], "disk") || dom_is(kept.ones[i], "metadata") ||
		    dom_is(kept.ones[i], "nvram"))
			continue;
		if (is_missing[i])
			put_back(kept.ones[i], back, NULL);
		else if (counterpart)
			merge_parts(homecoming, kept.ones[i], kept.others[i], counterpart);
	}
	/* A substitute that a part got on its way is removed again. */
	for (size_t i = 0; i < returned.n; i++)
		if (returned.others[i] && !part_one_of(&kept, returned.ones[i]) &&
		    !dom_is(returned.ones[i], "metadata"))
			dom_drop(returned.others[i]);
	for (size_t i = 0; i < kept.n; i++)
		if (dom_is(kept.ones[i], "disk"))
			merge_disk(homecoming, kept.ones[i], back);
}

/* A part that has become one of another type elsewhere has no use for what the old one had. */
static void merge_parts(const struct homecoming *homecoming, const xmlNode *own,
			const xmlNode *bare, xmlNode *back)
{
	if (!dom_is(own, "domain") && !is_same_text(dom_attr(bare, "type"), dom_attr(back, "type")))
		return;
	for (const xmlAttr *at = own->properties; at; at = at->next)
		merge_attribute(own, bare, back, (const char *)at->name);
	for (const xmlAttr *at = bare->properties; at; at = at->next)
		merge_attribute(own, bare, back, (const char *)at->name);
	if (strcmp(dom_text(own), dom_text(bare)) != 0)
		dom_set_text(back, dom_text(own));
	merge_children(homecoming, own, bare, back);
}

bool homecoming_merge(const struct homecoming *homecoming, const char *xml, struct buf *out)
{
	_cleanup_(dom_freep) xmlDoc *own = NULL, *bare = make_bare(homecoming), *back = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };

	if (!bare ||
	    dom_read(homecoming->own, strlen(homecoming->own), DOMAIN_XML_MAX, &own, &why) < 0 ||
	    dom_read(xml, strlen(xml), DOMAIN_XML_MAX, &back, &why) < 0)
		return false;
	canonical_clean(xmlDocGetRootElement(own));
	merge_parts(homecoming, xmlDocGetRootElement(own), xmlDocGetRootElement(bare),
		    xmlDocGetRootElement(back));
	dom_write(xmlDocGetRootElement(back), out);
	return true;
}
