/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/differences.h"

#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/definition.h"
#include "domain/redact.h"
#include "domain/xml_tree.h"

struct differing {
	domain_difference_fn *found;	/* NULL: they are only counted */
	void *context;
	size_t count;
};

struct sibling {
	xmlNode *node;
	char *label, *line;
	bool is_paired;
};

struct siblings {
	struct sibling *items;
	size_t n;
};

static void tell_difference(struct differing *differing, const char *key, const char *before,
			    const char *after)
{
	if (strcmp(before, after) == 0 || strcmp(key, "name") == 0)
		return;
	differing->count++;
	if (differing->found)
		differing->found(differing->context, key, before, after);
}

/* The label tells a device from others of its kind. */
static char *label_of_element(const xmlNode *node)
{
	const char *name = (const char *)node->name;
	const char *id = dom_is(node, "disk")	     ? dom_of(node, "target", "dev")
			 : dom_is(node, "interface") ? dom_of(node, "mac", "address")
						     : dom_attr(node, "name");

	if (dom_is(node, "controller"))
		return mem_printf("%s %s %s", name, dom_attr(node, "type") ?: "",
				  dom_attr(node, "index") ?: "0");
	return id && !dom_is(node, "driver") ? mem_printf("%s %s", name, id) : mem_strdup(name);
}

static char *line_of_element(xmlNode *node)
{
	_cleanup_(buf_free) struct buf lines = { 0 };
	struct buf line = { 0 };

	dom_write(node, &lines);
	for (const char *at = buf_str(&lines); *(at += strspn(at, " \n"));) {
		buf_append(&line, at, strcspn(at, "\n"));
		at += strcspn(at, "\n");
	}
	return buf_steal_str(&line);
}

static struct siblings siblings_below(const xmlNode *parent)
{
	struct siblings all = { 0 };

	for (xmlNode *at = dom_element(parent); at; at = dom_element_next(at)) {
		all.items = mem_resize(all.items, all.n + 1, sizeof(*all.items));
		all.items[all.n++] = (struct sibling){ at, label_of_element(at),
						       line_of_element(at) };
	}
	return all;
}

static void siblings_free(struct siblings *all)
{
	for (size_t i = 0; i < all->n; i++) {
		free(all->items[i].label);
		free(all->items[i].line);
	}
	free(all->items);
}

/* Pairs one with the first free sibling that has its label, or its whole line; NULL: none has. */
static const struct sibling *pair_sibling(struct sibling *one, struct siblings *others,
					  bool by_line)
{
	for (size_t i = 0; !one->is_paired && i < others->n; i++) {
		struct sibling *other = &others->items[i];

		if (other->is_paired || strcmp(by_line ? one->line : one->label,
					       by_line ? other->line : other->label) != 0)
			continue;
		one->is_paired = other->is_paired = true;
		return other;
	}
	return NULL;
}

static void differ_in_attribute(struct differing *differing, const char *path, const char *name,
				const xmlNode *before, const xmlNode *after)
{
	_cleanup_(freep) char *key = mem_printf("%s %s", *path ? path : "domain", name);

	tell_difference(differing, key, dom_attr(before, name) ?: "", dom_attr(after, name) ?: "");
}

static char *text_with_unit(const xmlNode *node)
{
	const char *unit = *dom_text(node) ? dom_attr(node, "unit") : NULL;

	return mem_printf("%s%s%s", dom_text(node), unit ? " " : "", unit ?: "");
}

static void differ_in_values(struct differing *differing, const char *path, const xmlNode *before,
			     const xmlNode *after)
{
	_cleanup_(freep) char *old = text_with_unit(before), *now = text_with_unit(after);

	tell_difference(differing, path, old, now);
	for (const xmlAttr *at = before->properties; at; at = at->next)
		differ_in_attribute(differing, path, (const char *)at->name, before, after);
	for (const xmlAttr *at = after->properties; at; at = at->next)
		if (!dom_attr(before, (const char *)at->name))
			differ_in_attribute(differing, path, (const char *)at->name, before, after);
}

static char *path_below(const char *path, const struct sibling *child)
{
	if (!*path || strcmp(path, "devices") == 0)
		return mem_strdup(child->label);
	return mem_printf("%s/%s", path, child->label);
}

static void differ_in_element(struct differing *differing, const char *path, const xmlNode *before,
			      const xmlNode *after)
{
	_cleanup_(siblings_free) struct siblings old = siblings_below(before);
	_cleanup_(siblings_free) struct siblings now = siblings_below(after);

	differ_in_values(differing, path, before, after);
	/* Only the order of <boot> means something. */
	for (size_t i = 0; i < old.n; i++)
		if (!dom_is(old.items[i].node, "boot"))
			pair_sibling(&old.items[i], &now, true);
	for (size_t i = 0; i < old.n; i++) {
		_cleanup_(freep) char *below = path_below(path, &old.items[i]);
		const struct sibling *other = pair_sibling(&old.items[i], &now, false);

		if (other)
			differ_in_element(differing, below, old.items[i].node, other->node);
		else if (!old.items[i].is_paired)
			tell_difference(differing, below, old.items[i].line, "");
	}
	for (size_t i = 0; i < now.n; i++) {
		_cleanup_(freep) char *below = path_below(path, &now.items[i]);

		if (!now.items[i].is_paired)
			tell_difference(differing, below, "", now.items[i].line);
	}
}

static bool differ_in_text(struct differing *differing, const char *before, const char *after)
{
	_cleanup_(dom_freep) xmlDoc *old = NULL, *now = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };

	if (dom_read(before, strlen(before), DOMAIN_XML_MAX, &old, &why) < 0 ||
	    dom_read(after, strlen(after), DOMAIN_XML_MAX, &now, &why) < 0)
		return false;
	differ_in_element(differing, "", xmlDocGetRootElement(old), xmlDocGetRootElement(now));
	return true;
}

bool domain_differences(const char *before, const char *after, domain_difference_fn *found,
			void *context)
{
	_cleanup_(buf_free) struct buf old = { 0 }, now = { 0 };
	struct differing shown = { found, context }, all = { 0 };

	if (strcmp(before, after) == 0)
		return false;
	if (domain_blank_for_report(before, strlen(before), &old) < 0 ||
	    domain_blank_for_report(after, strlen(after), &now) < 0 ||
	    !differ_in_text(&shown, buf_str(&old), buf_str(&now)) ||
	    !differ_in_text(&all, before, after))
		return true;
	return all.count > shown.count;
}
