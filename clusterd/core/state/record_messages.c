/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/state/record_messages.h"

#include <stdbool.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/state/feature.h"
#include "messages/message.h"
#include "wire/message.h"

char *record_keep_text(const char *text, uint32_t level)
{
	struct buf out = { 0 };

	if (level < FEATURE_MESSAGES)
		message_released(text, &out);
	else
		message_pack(text, &out);
	return buf_steal_str(&out);
}

bool record_keeps(const char *field, const char *text, uint32_t level)
{
	_cleanup_(freep) char *kept = record_keep_text(text, level);

	return strcmp(field, kept) == 0;
}

static char *look_for(const char *text, void *context)
{
	*(bool *)context |= message_any(text, strlen(text));
	return NULL;
}

static char *map_message_text(const char *text, void *context)
{
	return message_any(text, strlen(text)) ? record_keep_text(text, *(uint32_t *)context)
					       : NULL;
}

void *record_keep_messages(const ProtobufCMessage *record, uint32_t level)
{
	ProtobufCMessage *copy;
	bool any = false;

	/* look_for() changes nothing. */
	wire_map_text((ProtobufCMessage *)record, look_for, &any);
	if (!any)
		return NULL;
	copy = wire_dup(record);
	wire_map_text(copy, map_message_text, &level);
	return copy;
}
