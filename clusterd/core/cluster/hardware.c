/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/cluster/hardware.h"

#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/state/apply_context.h"
#include "messages/survive.h"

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

static bool has_fault_of(const Wire__NodeFacts *facts, const char *part)
{
	for (size_t i = 0; facts && i < facts->n_hardware; i++)
		if (strcmp(facts->hardware[i]->part, part) == 0)
			return true;
	return false;
}

void apply_hardware_note(struct apply *apply, const Wire__Node *node, const Wire__NodeFacts *facts)
{
	for (size_t i = 0; i < facts->n_hardware; i++) {
		const Wire__HardwareFault *fault = facts->hardware[i];

		if (!is_ignored(node, fault->part) && !has_fault_of(node->facts, fault->part))
			apply_event_node(apply, WIRE__EVENT__SEVERITY__WARNING, (uint32_t)node->id,
					 MSG_HARDWARE_FAILS, fault->text);
	}
	for (size_t i = 0; node->facts && i < node->facts->n_hardware; i++) {
		const char *part = node->facts->hardware[i]->part;

		if (!is_ignored(node, part) && !has_fault_of(facts, part))
			apply_event_node(apply, WIRE__EVENT__SEVERITY__INFO, (uint32_t)node->id,
					 MSG_HARDWARE_RECOVERED, part);
	}
}

bool apply_hardware_ignore(struct apply *apply, Wire__Node *node, const char *parts)
{
	static const char *const words[] = { "memory", "disk", "temperature", "power" };
	_cleanup_(freep) char *copy = mem_strdup(parts);
	char *rest = *parts && strcmp(parts, "none") != 0 ? copy : NULL, *part;

	while (node->n_ignore_hardware)
		free(node->ignore_hardware[--node->n_ignore_hardware]);
	node->ignore_hardware =
		mem_resize(node->ignore_hardware, ARRAY_SIZE(words), sizeof(char *));
	while ((part = strsep(&rest, ","))) {
		size_t i = 0;

		while (i < ARRAY_SIZE(words) && strcmp(words[i], part) != 0)
			i++;
		if (i == ARRAY_SIZE(words)) {
			apply_refuse_word(apply, "ignore_hardware", part, words, ARRAY_SIZE(words));
			return false;
		}
		if (!is_ignored(node, part))
			node->ignore_hardware[node->n_ignore_hardware++] = mem_strdup(part);
	}
	return true;
}
