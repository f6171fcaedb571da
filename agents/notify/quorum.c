/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/notify/quorum.h"

#include "agents/notify/message.h"
#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"

enum {
	FORMS_MS = 15000, /* a cluster that only forms anew is back by then */
	BOOTS_MS = 120000, /* nodes that are switched on together */
};

json_t *quorum_message(struct quorum_memory *memory, const json_t *outbox, uint64_t now_ms,
		       json_int_t wall_ms)
{
	const char *node = field_text(outbox, "node");
	_cleanup_(freep) char *text = NULL, *key = mem_printf("quorum %s", node);
	bool open = field_true(outbox, "open");

	memory->was_open |= open;
	if (open) {
		memory->closed_ms = 0;
	} else if (!memory->closed_ms) {
		memory->closed_ms = now_ms;
		memory->since_ms = wall_ms;
	}
	if (memory->told != open)
		return NULL;
	if (!open && (!field_true(outbox, "is_first") || field_true(outbox, "halted") ||
		      now_ms - memory->closed_ms < (memory->was_open ? FORMS_MS : BOOTS_MS)))
		return NULL;
	memory->told = !open;
	text = open ? mem_printf("%s had no quorum", node)
		    : mem_printf("%s has no quorum\n%s", node, field_text(outbox, "why_not"));
	return message_of_node(outbox, "quorum", wall_ms,
			       message_item(open ? "ends" : "begins", key, true, text,
					    memory->since_ms));
}
