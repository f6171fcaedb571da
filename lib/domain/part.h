/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_PART_H
#define DOMAIN_PART_H

/*
 * A part is any element of a definition, whatever it means: how it is shown to people, and which
 * one corresponds to it in another definition of the VM. For use inside of domain/ only.
 */

#include <libxml/tree.h>
#include <stdbool.h>

#include "base/buf.h"

/* "<vlan><tag id='10'/></vlan> of <interface> 52:54:00:12:34:56": one line, without secrets. */
void part_describe(const xmlNode *node, struct buf *out);
/* "cache='writeback' of <driver> of <disk> vda" */
void part_describe_attribute(const xmlAttr *attribute, struct buf *out);
/* "<driver> of <disk> vda" */
void part_describe_place(const xmlNode *node, struct buf *out);
/* The value of that attribute in quotes; name NULL: the element's text. */
void part_describe_value(const xmlNode *node, const char *name, struct buf *out);

/* Whether both have the same name, and the same target, index or name if they have one. */
bool part_may_correspond(const xmlNode *one, const xmlNode *other, bool same_macs);

/* The children of one element, each with the child of another that corresponds to it, or NULL. */
struct part_pairs {
	xmlNode **ones, **others;
	size_t n;
};
/* same_macs: a card with another address is another card. */
void part_pair(const xmlNode *one, const xmlNode *other, bool same_macs, struct part_pairs *ret);
/* Both give NULL if the child has no counterpart. */
xmlNode *part_other_of(const struct part_pairs *pairs, const xmlNode *one);
xmlNode *part_one_of(const struct part_pairs *pairs, const xmlNode *other);
void part_pairs_free(struct part_pairs *pairs);

/* The same name, attributes, text and children, in any order. */
bool part_is_same(const xmlNode *one, const xmlNode *other);

#endif
