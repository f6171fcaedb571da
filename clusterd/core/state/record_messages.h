/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_STATE_RECORD_MESSAGES_H
#define CLUSTERD_CORE_STATE_RECORD_MESSAGES_H

/*
 * The messages (messages/message.h) in records and commands, as the cluster's feature level has
 * them: below FEATURE_MESSAGES the sentences of the first release, which all nodes keep alike; from
 * it on numbers and arguments.
 */

#include <stdbool.h>
#include <stdint.h>

#include <protobuf-c/protobuf-c.h>

/* A copy with each of them so, which the caller frees with wire_free(). NULL: it has none. */
void *record_keep_messages(const ProtobufCMessage *record, uint32_t level);
/* The same of one text, which the caller frees. */
char *record_keep_text(const char *text, uint32_t level);
/* Does the record's field hold that text? The field keeps less than WIRE_TEXT_MAX. */
bool record_keeps(const char *field, const char *text, uint32_t level);

#endif
