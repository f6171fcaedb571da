/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/part.h"

#include <string.h>
#include <strings.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/mem.h"
#include "domain/xml_tree.h"

enum {
	VALUE_MAX = 255,	/* bytes of one value that are shown */
	SHOWN_MAX = 400,	/* bytes of a description after which no further child is shown */
	WEIGHED_MAX = 128,	/* changed children of an element whose likeness is worked out */
	MAC_WEIGHT = 1000,
};

static const char *name_of(const xmlNode *node)
{
	return (const char *)node->name;
}

static const char *value_of(const xmlAttr *attribute)
{
	return attribute->children && attribute->children->content
		       ? (const char *)attribute->children->content
		       : "";
}

/* The value that tells it from others of its name; NULL: there is none. */
static const char *identity_of(const xmlNode *node)
{
	if (dom_is(node, "disk"))
		return dom_of(node, "target", "dev");
	if (dom_is(node, "interface"))
		return dom_of(node, "mac", "address");
	if (dom_is(node, "channel") && dom_child(node, "target"))
		return dom_of(node, "target", "name");
	if (dom_is(node, "controller"))
		return dom_attr(node, "type");
	return dom_is(node, "driver") ? NULL : dom_attr(node, "name");
}

/* ---------------------------------------------------------------- describing */

/* attribute NULL: its text. Only libvirt's own elements are known to hold no secret. */
static bool may_be_secret(const xmlNode *node, const char *attribute)
{
	static const char *const attributes[] = { "passwd", "query", "value" };
	static const char *const texts[] = { "entry", "cookie", "cmdline", "initarg", "initenv",
					     "session", "description", "bootloader_args" };

	for (size_t i = 0; attribute && i < ARRAY_SIZE(attributes); i++)
		if (strcmp(attribute, attributes[i]) == 0)
			return true;
	for (size_t i = 0; !attribute && i < ARRAY_SIZE(texts); i++)
		if (dom_is(node, texts[i]))
			return true;
	return !attribute && node->ns;
}

static void put_text(const char *text, struct buf *out)
{
	size_t n = strnlen(text, VALUE_MAX);

	while (n > 0 && (text[n] & 0xc0) == 0x80)
		n--;
	for (size_t i = 0; i < n; i++)
		buf_append_byte(out, (uint8_t)text[i] < ' ' ? ' ' : (uint8_t)text[i]);
	if (text[n])
		buf_append_str(out, "...");
}

static void put_name(const xmlNs *space, const xmlChar *name, struct buf *out)
{
	if (space && space->prefix) {
		put_text((const char *)space->prefix, out);
		buf_append_byte(out, ':');
	}
	put_text((const char *)name, out);
}

static void put_attribute(const xmlAttr *attribute, struct buf *out)
{
	put_name(attribute->ns, attribute->name, out);
	buf_append_str(out, "='");
	put_text(may_be_secret(attribute->parent, (const char *)attribute->name)
			 ? "..."
			 : value_of(attribute),
		 out);
	buf_append_byte(out, '\'');
}

/* Where a device is plugged in tells a reader nothing. */
static bool is_worth_showing(const xmlNode *node)
{
	return !dom_is(node, "alias") && (!dom_is(node, "address") || !dom_attr(node, "type"));
}

static void put_element(const xmlNode *node, size_t end, struct buf *out)
{
	buf_append_byte(out, '<');
	put_name(node->ns, node->name, out);
	for (const xmlAttr *at = node->properties; at && out->len < end; at = at->next) {
		buf_append_byte(out, ' ');
		put_attribute(at, out);
	}
	buf_append_str(out, node->children ? ">" : "/>");
	if (!node->children)
		return;
	if (*dom_text(node))
		put_text(may_be_secret(node, NULL) ? "..." : dom_text(node), out);
	for (const xmlNode *at = dom_element(node); at; at = dom_element_next(at)) {
		if (out->len >= end) {
			buf_append_str(out, "...");
			break;
		}
		if (is_worth_showing(at))
			put_element(at, end, out);
	}
	buf_append_str(out, "</");
	put_name(node->ns, node->name, out);
	buf_append_byte(out, '>');
}

static void put_parents(const xmlNode *node, struct buf *out)
{
	const xmlNode *parent = node->parent;

	if (parent->type != XML_ELEMENT_NODE || dom_is(parent, "domain") ||
	    dom_is(parent, "devices"))
		return;
	buf_append_str(out, " of ");
	part_describe_place(parent, out);
}

void part_describe_place(const xmlNode *node, struct buf *out)
{
	buf_append_byte(out, '<');
	put_name(node->ns, node->name, out);
	buf_append_byte(out, '>');
	if (identity_of(node)) {
		buf_append_byte(out, ' ');
		put_text(identity_of(node), out);
	}
	put_parents(node, out);
}

void part_describe(const xmlNode *node, struct buf *out)
{
	put_element(node, out->len + SHOWN_MAX, out);
	put_parents(node, out);
}

void part_describe_attribute(const xmlAttr *attribute, struct buf *out)
{
	put_attribute(attribute, out);
	buf_append_str(out, " of ");
	part_describe_place(attribute->parent, out);
}

void part_describe_value(const xmlNode *node, const char *name, struct buf *out)
{
	buf_append_byte(out, '\'');
	put_text(may_be_secret(node, name) ? "..." : name ? dom_attr(node, name) : dom_text(node),
		 out);
	buf_append_byte(out, '\'');
}

/* ---------------------------------------------------------------- pairing */

static uint64_t add_text(uint64_t digest, const char *text)
{
	return digest_add(digest, text, strlen(text) + 1);
}

static uint64_t digest_of(const xmlNode *node)
{
	uint64_t digest = add_text(add_text(digest_start(), name_of(node)), dom_text(node));
	uint64_t members = 0;

	for (const xmlAttr *at = node->properties; at; at = at->next)
		members += digest_finish(
			add_text(add_text(digest_start(), (const char *)at->name), value_of(at)));
	for (const xmlNode *at = dom_element(node); at; at = dom_element_next(at))
		members += digest_of(at);
	if (node->ns && node->ns->href)
		digest = add_text(digest, (const char *)node->ns->href);
	return digest_finish(digest_add_u64(digest, members));
}

bool part_is_same(const xmlNode *one, const xmlNode *other)
{
	return digest_of(one) == digest_of(other);
}

static bool has_same_name(const xmlNode *one, const xmlNode *other)
{
	return xmlStrEqual(one->name, other->name) &&
	       xmlStrEqual(one->ns ? one->ns->href : NULL, other->ns ? other->ns->href : NULL);
}

bool part_may_correspond(const xmlNode *one, const xmlNode *other, bool same_macs)
{
	if (!has_same_name(one, other))
		return false;
	return (!same_macs && dom_is(one, "interface")) ||
	       strcasecmp(identity_of(one) ?: "", identity_of(other) ?: "") == 0;
}

static unsigned equal_values(const xmlNode *one, const xmlNode *other)
{
	unsigned n = 0;

	for (const xmlAttr *at = one->properties; other && at; at = at->next)
		n += dom_attr_is(other, (const char *)at->name, value_of(at));
	return n + (other && *dom_text(one) && strcmp(dom_text(one), dom_text(other)) == 0);
}

/* 0: they do not correspond. */
static unsigned likeness(const xmlNode *one, const xmlNode *other, bool same_macs)
{
	unsigned n, looked = 0;

	if (!part_may_correspond(one, other, same_macs))
		return 0;
	n = 1 + equal_values(one, other);
	if (identity_of(one) && part_may_correspond(one, other, true))
		n += MAC_WEIGHT;
	for (const xmlNode *at = dom_element(one); at && looked++ < WEIGHED_MAX;
	     at = dom_element_next(at))
		n += equal_values(at, dom_child(other, name_of(at)));
	return n;
}

static xmlNode **children_of(const xmlNode *parent, size_t *ret_n)
{
	xmlNode **children = mem_new_array(xmlNode *, xmlChildElementCount((xmlNode *)parent) + 1);
	size_t n = 0;

	for (xmlNode *at = dom_element(parent); at; at = dom_element_next(at))
		children[n++] = at;
	*ret_n = n;
	return children;
}

/* Most children are unchanged and in their order, so the search goes on where it has ended. */
static void pair_unchanged(struct part_pairs *pairs, xmlNode **rest, size_t n)
{
	_cleanup_(freep) uint64_t *digests = mem_new_array(uint64_t, n + 1);
	size_t from = 0;

	for (size_t k = 0; k < n; k++)
		digests[k] = digest_of(rest[k]);
	for (size_t i = 0; i < pairs->n; i++) {
		const uint64_t digest = digest_of(pairs->ones[i]);

		for (size_t step = 0, k = from; step < n && !pairs->others[i]; step++) {
			if (rest[k] && digests[k] == digest) {
				pairs->others[i] = steal_ptr(rest[k]);
				from = (k + 1) % n;
			}
			k = k + 1 < n ? k + 1 : 0;
		}
	}
}

/* The most alike first. Those beyond WEIGHED_MAX stay without a counterpart, and count as lost. */
static void pair_changed(struct part_pairs *pairs, xmlNode **rest, size_t n, bool same_macs)
{
	size_t rows[WEIGHED_MAX], columns[WEIGHED_MAX], rows_n = 0, columns_n = 0;
	_cleanup_(freep) unsigned *weights = NULL;

	for (size_t i = 0; i < pairs->n && rows_n < WEIGHED_MAX; i++)
		if (!pairs->others[i])
			rows[rows_n++] = i;
	for (size_t k = 0; k < n && columns_n < WEIGHED_MAX; k++)
		if (rest[k])
			columns[columns_n++] = k;
	if (!rows_n || !columns_n)
		return;
	weights = mem_new_array(unsigned, rows_n * columns_n);
	for (size_t w = 0; w < rows_n * columns_n; w++)
		weights[w] = likeness(pairs->ones[rows[w / columns_n]],
				      rest[columns[w % columns_n]], same_macs);
	for (;;) {
		size_t best = 0;

		for (size_t w = 0; w < rows_n * columns_n; w++) {
			if (pairs->others[rows[w / columns_n]] || !rest[columns[w % columns_n]])
				weights[w] = 0;
			if (weights[w] > weights[best])
				best = w;
		}
		if (!weights[best])
			return;
		pairs->others[rows[best / columns_n]] = rest[columns[best % columns_n]];
		rest[columns[best % columns_n]] = NULL;
	}
}

void part_pair(const xmlNode *one, const xmlNode *other, bool same_macs, struct part_pairs *ret)
{
	size_t n;
	_cleanup_(freep) xmlNode **rest = children_of(other, &n);

	ret->ones = children_of(one, &ret->n);
	ret->others = mem_new_array(xmlNode *, ret->n + 1);
	pair_unchanged(ret, rest, n);
	pair_changed(ret, rest, n, same_macs);
}

xmlNode *part_other_of(const struct part_pairs *pairs, const xmlNode *one)
{
	for (size_t i = 0; i < pairs->n; i++)
		if (pairs->ones[i] == one)
			return pairs->others[i];
	return NULL;
}

xmlNode *part_one_of(const struct part_pairs *pairs, const xmlNode *other)
{
	for (size_t i = 0; i < pairs->n; i++)
		if (pairs->others[i] == other)
			return pairs->ones[i];
	return NULL;
}

void part_pairs_free(struct part_pairs *pairs)
{
	free(pairs->ones);
	free(pairs->others);
}
