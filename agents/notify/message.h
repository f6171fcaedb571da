/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Message: a notice as programs get it (doc/monitoring.md). All other forms are made of this. */
#ifndef AGENTS_NOTIFY_MESSAGE_H
#define AGENTS_NOTIFY_MESSAGE_H

#include <jansson.h>
#include <stdbool.h>

/* A Told of the schema. Its text is cleaned, and cut to fit. */
json_t *message_item(const char *what, const char *key, bool critical, const char *text,
		     json_int_t since_ms);

json_t *message_of_notice(const json_t *outbox, const json_t *notice);
/* A message that is not in the log, and has the number 0. Takes the item over. */
json_t *message_of_node(const json_t *outbox, const char *kind, json_int_t wall_ms, json_t *item);

/* A clean copy of at most max bytes, which ends with "..." if it was cut. The caller frees it. */
char *message_cut(const char *text, size_t max);

#endif
