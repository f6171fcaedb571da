/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/adoption.h"

#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/hardware_read.h"
#include "domain/tuning.h"
#include "domain/xml_tree.h"
#include "wire/limits.h"
#include "wire/message.h"

static bool texts_equal(const char *a, const char *b)
{
	return a && b ? strcmp(a, b) == 0 : a == b;
}

/* Two elements stand for the same thing, as far as their siblings can be told apart. */
static bool is_same_thing(const xmlNode *a, const xmlNode *b)
{
	if (!xmlStrEqual(a->name, b->name) ||
	    !xmlStrEqual(a->ns ? a->ns->href : NULL, b->ns ? b->ns->href : NULL))
		return false;
	if (dom_is(a, "disk"))
		return texts_equal(dom_of(a, "target", "dev"), dom_of(b, "target", "dev"));
	if (dom_is(a, "interface"))
		return texts_equal(dom_of(a, "mac", "address"), dom_of(b, "mac", "address"));
	if (dom_is(a, "controller"))
		return texts_equal(dom_attr(a, "type"), dom_attr(b, "type")) &&
		       texts_equal(dom_attr(a, "index"), dom_attr(b, "index"));
	return texts_equal(dom_attr(a, "id"), dom_attr(b, "id"));
}

/* The child of parent that stands for the element; among equals the position decides. */
static xmlNode *counterpart(const xmlNode *parent, const xmlNode *element)
{
	size_t earlier = 0;

	for (const xmlNode *at = dom_element(element->parent); at != element;
	     at = dom_element_next(at))
		earlier += is_same_thing(at, element);
	for (xmlNode *at = parent ? dom_element(parent) : NULL; at; at = dom_element_next(at))
		if (is_same_thing(at, element) && earlier-- == 0)
			return at;
	return NULL;
}

static bool trees_equal(xmlNode *a, xmlNode *b)
{
	_cleanup_(buf_free) struct buf one = { 0 }, other = { 0 };

	dom_write(a, &one);
	dom_write(b, &other);
	return strcmp(buf_str(&one), buf_str(&other)) == 0;
}

static void adopt_attributes(const xmlNode *before, const xmlNode *running, xmlNode *stored)
{
	for (const xmlAttr *at = before ? before->properties : NULL; at; at = at->next)
		if (!at->ns && !dom_attr(running, (const char *)at->name))
			dom_drop_attr(stored, (const char *)at->name);
	for (const xmlAttr *at = running->properties; at; at = at->next) {
		const char *name = (const char *)at->name;

		if (!at->ns && !texts_equal(dom_attr(before, name), dom_attr(running, name)))
			dom_set_attr(stored, name, dom_attr(running, name));
	}
}

/* before is NULL for an element that the guest has gained, and that the definition has already. */
static void adopt_element(const xmlNode *before, const xmlNode *running, xmlNode *stored)
{
	xmlNode *own;

	/* A number goes together with its unit. */
	if (!dom_element(running) && strcmp(dom_text(before), dom_text(running)) != 0) {
		dom_copy_after(stored, running);
		dom_drop(stored);
		return;
	}
	adopt_attributes(before, running, stored);
	for (xmlNode *now = dom_element(running); now; now = dom_element_next(now)) {
		xmlNode *was = counterpart(before, now);

		if (was && trees_equal(was, now))
			continue;
		own = counterpart(stored, now);
		if (own)
			adopt_element(was, now, own);
		else
			dom_copy_into(stored, now);
	}
	/* From the last one on, so that the positions of the others hold. */
	for (const xmlNode *was = before ? before->last : NULL; was; was = was->prev) {
		own = was->type == XML_ELEMENT_NODE && !counterpart(running, was)
			      ? counterpart(stored, was)
			      : NULL;
		if (own)
			dom_drop(own);
	}
}

/* A controller that the definition has without an index gets the one that libvirt has chosen. */
static void pin_controller(const xmlNode *running, xmlNode *devices)
{
	for (xmlNode *at = dom_child(devices, "controller"); at; at = dom_next(at, "controller"))
		if (!dom_attr(at, "index") &&
		    texts_equal(dom_attr(at, "type"), dom_attr(running, "type")) &&
		    (!dom_attr(at, "model") ||
		     texts_equal(dom_attr(at, "model"), dom_attr(running, "model")))) {
			dom_set_attr(at, "index", dom_attr(running, "index"));
			return;
		}
	if (dom_attr_is(running, "type", "pci"))
		dom_copy_into(devices, running);
}

/* An edit of the bus or the model needs another kind of address. */
static bool takes_same_address(const xmlNode *running, const xmlNode *stored)
{
	const char *const wishes[][2] = {
		{ dom_of(stored, "target", "bus"), dom_of(running, "target", "bus") },
		{ dom_of(stored, "model", "type"), dom_of(running, "model", "type") },
		{ dom_attr(stored, "model"), dom_attr(running, "model") },
	};

	for (size_t i = 0; i < ARRAY_SIZE(wishes); i++)
		if (wishes[i][0] && !texts_equal(wishes[i][0], wishes[i][1]))
			return false;
	return true;
}

/*
 * Without its address, a device would move into the slot of a removed one at the next start, and
 * the guest would give it another name.
 */
static void pin_addresses(const xmlNode *running, xmlNode *stored)
{
	for (const xmlNode *at = dom_child(running, "controller"); at;
	     at = dom_next(at, "controller"))
		if (dom_attr(at, "index") && !counterpart(stored, at))
			pin_controller(at, stored);
	for (const xmlNode *device = dom_element(running); device;
	     device = dom_element_next(device)) {
		const xmlNode *address = dom_child(device, "address");
		xmlNode *own = counterpart(stored, device);

		if (dom_attr_is(address, "type", "pci") && own && !dom_child(own, "address") &&
		    takes_same_address(device, own))
			dom_copy_into(own, address);
	}
}

/* A hot-plug may take the slot that an edit has given to a controller. libvirt finds another. */
static void drop_repeated_addresses(const xmlNode *devices)
{
	for (xmlNode *device = dom_element(devices); device; device = dom_element_next(device)) {
		xmlNode *address = dom_child(device, "address");

		for (xmlNode *later = dom_element_next(device);
		     later && dom_attr_is(address, "type", "pci"); later = dom_element_next(later))
			if (dom_child(later, "address") &&
			    trees_equal(address, dom_child(later, "address")))
				dom_drop(dom_child(later, "address"));
	}
}

static bool lines_equal(char *const *a, size_t a_n, char *const *b, size_t b_n)
{
	for (size_t i = 0; i < a_n && i < b_n; i++)
		if (strcmp(a[i], b[i]) != 0)
			return false;
	return a_n == b_n;
}

static void lines_set(char ***lines, size_t *n, char *const *from, size_t from_n)
{
	while (*n > 0)
		free((*lines)[--*n]);
	for (size_t i = 0; i < from_n; i++)
		hardware_read_line(lines, n, from[i]);
}

static void keep_text(char **text, const char *running, const char *joined)
{
	if (strcmp(running, joined) != 0)
		wire_set(text, joined);
}

/* These are the parts of an essence that its digest leaves out, except the backing chains. */
static void keep_edited_essence(Wire__Essence *essence, const Wire__Essence *running,
				const Wire__Essence *joined, const Wire__Essence *stored)
{
	keep_text(&essence->cpu, running->cpu, joined->cpu);
	keep_text(&essence->machine, running->machine, joined->machine);
	keep_text(&essence->emulator, running->emulator, joined->emulator);
	keep_text(&essence->loader, running->loader, joined->loader);
	keep_text(&essence->nvram_template, running->nvram_template, joined->nvram_template);
	if (!tuning_equal(running, joined))
		tuning_copy(essence, joined);
	if (running->memory_now_mib != joined->memory_now_mib)
		essence->memory_now_mib = joined->memory_now_mib;
	if (running->vcpus_now != joined->vcpus_now)
		essence->vcpus_now = joined->vcpus_now;
	if (lines_equal(running->local_state, running->n_local_state, joined->local_state,
			joined->n_local_state))
		return;
	/* Only the stored essence was read with the cluster's volumes. */
	lines_set(&essence->state, &essence->n_state, stored->state, stored->n_state);
	lines_set(&essence->local_state, &essence->n_local_state, stored->local_state,
		  stored->n_local_state);
}

static xmlNode *read_root(const char *xml, xmlDoc **ret)
{
	_cleanup_(buf_free) struct buf why = { 0 };

	return dom_read(xml, strlen(xml), WIRE_XML_MAX, ret, &why) < 0 ? NULL
								       : xmlDocGetRootElement(*ret);
}

char *domain_adopt(const struct adoption *adoption, Wire__Essence *essence)
{
	_cleanup_(dom_freep) xmlDoc *before_doc = NULL, *running_doc = NULL, *stored_doc = NULL;
	_cleanup_(wire_freep) Wire__Essence *of_running = NULL, *of_joined = NULL;
	_cleanup_(buf_free) struct buf out = { 0 };
	xmlNode *before = read_root(adoption->before, &before_doc);
	xmlNode *running = read_root(adoption->running, &running_doc);
	xmlNode *stored = read_root(adoption->stored, &stored_doc);

	if (!before || !running || !stored || !dom_element(running))
		return NULL;
	adopt_element(before, running, stored);
	if (dom_child(stored, "devices"))
		pin_addresses(dom_child(running, "devices"), dom_child(stored, "devices"));
	drop_repeated_addresses(dom_child(stored, "devices"));
	dom_write(stored, &out);
	of_running = hardware_read_essence(running, NULL);
	of_joined = hardware_read_essence(stored, NULL);
	if (of_running->digest != of_joined->digest || out.len > WIRE_XML_MAX)
		return NULL;
	keep_edited_essence(essence, of_running, of_joined, adoption->stored_essence);
	return buf_steal_str(&out);
}
