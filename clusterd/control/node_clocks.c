/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/node_clocks.h"

#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "messages/surroundings.h"
#include "validate/clocks.h"

enum {
	STALE_MS = 35000,
	/* A few seconds harm nothing, and validate reports them. */
	OFF_MS = CLOCKS_FAIL_MS,
	/* A clock at the limit must not have its warning come and go. */
	MENDED_MS = OFF_MS * 3 / 4,
};

static uint64_t distance_ms(int64_t ahead_ms)
{
	return ahead_ms > 0 ? (uint64_t)ahead_ms : -(uint64_t)ahead_ms;
}

static bool clock_is_known(const struct node_clock *clock, uint64_t now_ms)
{
	return clock->n == NODE_CLOCKS_SAMPLES && now_ms < clock->heard_ms + STALE_MS;
}

/* A message that was held up makes a clock seem late, so the quickest one counts. */
static uint64_t clock_reads_ms(const struct node_clock *clock, uint64_t now_ms)
{
	int64_t lead_ms = clock->leads_ms[0];

	for (size_t i = 1; i < NODE_CLOCKS_SAMPLES; i++)
		lead_ms = clock->leads_ms[i] > lead_ms ? clock->leads_ms[i] : lead_ms;
	return now_ms + (uint64_t)lead_ms;
}

static void compare_clocks(struct node_clocks *clocks, uint64_t now_ms)
{
	uint64_t all_ms[JUDGE_NODES];
	size_t n = 0;

	for (size_t i = 0; i < JUDGE_NODES; i++)
		if (clock_is_known(&clocks->nodes[i], now_ms))
			all_ms[n++] = clock_reads_ms(&clocks->nodes[i], now_ms);
	for (size_t i = 0; i < JUDGE_NODES; i++) {
		struct node_clock *clock = &clocks->nodes[i];
		uint64_t limit_ms = clock->ahead_ms ? MENDED_MS : OFF_MS;
		int64_t ahead_ms = 0;

		if (clock_is_known(clock, now_ms))
			ahead_ms = clocks_ahead_ms(all_ms, n, clock_reads_ms(clock, now_ms));
		clock->ahead_ms = distance_ms(ahead_ms) >= limit_ms ? ahead_ms : 0;
	}
}

void node_clocks_hear(struct node_clocks *clocks, uint32_t node, uint64_t wall_ms, uint64_t now_ms)
{
	struct node_clock *clock;

	if (node < 1 || node > JUDGE_NODES)
		return;
	clock = &clocks->nodes[node - 1];
	if (now_ms >= clock->heard_ms + STALE_MS)
		clock->n = 0;
	memmove(clock->leads_ms + 1, clock->leads_ms,
		sizeof(clock->leads_ms) - sizeof(*clock->leads_ms));
	clock->leads_ms[0] = (int64_t)(wall_ms - now_ms);
	clock->n += clock->n < NODE_CLOCKS_SAMPLES;
	clock->heard_ms = now_ms;
	compare_clocks(clocks, now_ms);
}

json_t *node_clocks_problems(const struct view *view)
{
	const struct view_source *source = view->source;
	json_t *list = json_array();

	for (uint32_t id = 1; source->clocks && source->standing.open && id <= JUDGE_NODES; id++) {
		int64_t ahead_ms = source->clocks->nodes[id - 1].ahead_ms;
		const Wire__Node *node = ahead_ms ? state_node(source->state, id) : NULL;
		_cleanup_(freep) char *reason = NULL;
		char time[TEXT_QUANTITY_SIZE];

		if (!node || !derived_node_here(source, node))
			continue;
		/* Whole seconds keep the text the same from one sample to the next. */
		text_format_ms(time, (distance_ms(ahead_ms) + 500) / 1000 * 1000);
		reason = mem_printf(ahead_ms > 0 ? MSG_NODE_CLOCK_AHEAD : MSG_NODE_CLOCK_BEHIND,
				    node->name, time);
		json_array_append_new(list, json_pack("{s:s,s:o}", "name", node->name, "reason",
						      view_text(reason)));
	}
	return list;
}
