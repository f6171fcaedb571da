/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Item facts: what programs read of an item in place of its text: a key, arguments and a link.
 *
 * The key of the problem gives some of them. The others are its details, which go through the log
 * as JSON text, so that a message says the same whenever and by whichever node it is sent.
 */
#ifndef AGENTS_NOTIFY_ITEM_FACTS_H
#define AGENTS_NOTIFY_ITEM_FACTS_H

#include <jansson.h>

/* Stores the details in a Told. The array that is their member `list` is shortened to fit. */
void item_facts_store(json_t *told, json_t *details, const char *list);

/* Adds "message", "args" and "url" to the item of a message that was made of this Told. */
void item_facts_add(json_t *item, const json_t *told, const json_t *outbox);

#endif
