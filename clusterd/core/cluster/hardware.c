/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/cluster/hardware.h"

#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/state/apply_context.h"
#include "messages/survive.h"

const char *const hardware_parts[HARDWARE_PARTS] = { "memory", "disk", "temperature", "power" };

static bool is_ignored(const Wire__Node *node, const char *part)
{
	for (size_t i = 0; i < node->n_ignore_hardware; i++)
		if (strcmp(node->ignore_hardware[i], part) == 0)
			return true;
	return false;
}

bool node_is_degraded(const Wire__Node *node, struct buf *text)
{
	bool any = false;

	for (size_t i = 0; node->facts && i < node->facts->n_hardware; i++) {
		if (is_ignored(node, node->facts->hardware[i]->part))
			continue;
		if (text)
			buf_printf(text, "%s%s", any ? "; " : "", node->facts->hardware[i]->text);
		any = true;
	}
	return any;
}

static const char *fault_of(const Wire__NodeFacts *facts, const char *part)
{
	for (size_t i = 0; facts && i < facts->n_hardware; i++)
		if (strcmp(facts->hardware[i]->part, part) == 0)
			return facts->hardware[i]->text;
	return NULL;
}

const char *hardware_state(const Wire__Node *node, const char *part, const char **ret_reason)
{
	const Wire__NodeFacts *facts = node->facts;

	*ret_reason = fault_of(facts, part);
	if (*ret_reason)
		return "bad";
	for (size_t i = 0; facts && i < facts->n_hardware_parts; i++)
		if (strcmp(facts->hardware_parts[i]->part, part) == 0) {
			*ret_reason = facts->hardware_parts[i]->reason;
			return facts->hardware_parts[i]->watched ? "good" : "not-watched";
		}
	return NULL;
}

void apply_hardware_note(struct apply *apply, const Wire__Node *node, const Wire__NodeFacts *facts)
{
	for (size_t i = 0; i < facts->n_hardware; i++) {
		const Wire__HardwareFault *fault = facts->hardware[i];

		if (!is_ignored(node, fault->part) && !fault_of(node->facts, fault->part))
			apply_event_node(apply, WIRE__EVENT__SEVERITY__WARNING, (uint32_t)node->id,
					 MSG_HARDWARE_FAILS, fault->text);
	}
	for (size_t i = 0; node->facts && i < node->facts->n_hardware; i++) {
		const char *part = node->facts->hardware[i]->part;

		if (!is_ignored(node, part) && !fault_of(facts, part))
			apply_event_node(apply, WIRE__EVENT__SEVERITY__INFO, (uint32_t)node->id,
					 MSG_HARDWARE_RECOVERED, part);
	}
}

bool apply_hardware_ignore(struct apply *apply, Wire__Node *node, const char *parts)
{
	const char *const *words = hardware_parts;
	_cleanup_(freep) char *copy = mem_strdup(parts);
	char *rest = *parts && strcmp(parts, "none") != 0 ? copy : NULL, *part;

	while (node->n_ignore_hardware)
		free(node->ignore_hardware[--node->n_ignore_hardware]);
	node->ignore_hardware =
		mem_resize(node->ignore_hardware, HARDWARE_PARTS, sizeof(char *));
	while ((part = strsep(&rest, ","))) {
		size_t i = 0;

		while (i < HARDWARE_PARTS && strcmp(words[i], part) != 0)
			i++;
		if (i == HARDWARE_PARTS) {
			apply_refuse_word(apply, "ignore_hardware", part, words, HARDWARE_PARTS);
			return false;
		}
		if (!is_ignored(node, part))
			node->ignore_hardware[node->n_ignore_hardware++] = mem_strdup(part);
	}
	return true;
}
