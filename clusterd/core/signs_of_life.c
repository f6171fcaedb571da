/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/signs_of_life.h"

#include "clusterd/core/core_private.h"
#include "clusterd/core/state/record.h"

void signs_of_life_send(struct core *core, struct update *update)
{
	Wire__Progress sign = WIRE__PROGRESS__INIT;
	struct frame_header header;
	struct buf frame = { 0 };

	if (core_frame_header(core, FRAME_PROGRESS, &header) &&
	    frame_encode(&header, &sign.base, &frame) == 0) {
		update_frame(update, &frame);
		core->signs.undelivered++;
	} else {
		buf_free(&frame);
	}
}

bool signs_of_life_are_stalled(const struct core *core)
{
	return core->standing.open && core->signs.undelivered >= SIGNS_UNDELIVERED_MAX;
}

static void count_silence(struct core *core, struct update *update)
{
	struct signs_of_life *signs = &core->signs;
	bool is_one_missed = false;

	for (uint32_t node = 1; node <= REPLICA_NODE_MAX; node++) {
		bool is_expected = node != core->node && signs->boot_id[node] &&
				   (core->standing.epoch_nodes & vm_phase_bit(node)) &&
				   signs->boot_id[node] == replica_boot_id(core->replica, node);

		signs->missed[node] = is_expected ? signs->missed[node] + 1 : 0;
		if (signs->missed[node] >= SIGNS_MISSED_MAX) {
			signs->missed[node] = 0;
			is_one_missed = true;
		}
	}
	if (is_one_missed)
		replica_start_round(core->replica, update);
}

bool signs_of_life_hear(struct core *core, const struct event_frame *frame, struct update *update)
{
	const Wire__Progress *progress = (const Wire__Progress *)(const void *)frame->body;

	if (frame->sender == core->node)
		core->signs.undelivered = 0;
	if (frame->header->type != FRAME_PROGRESS || progress->domain || progress->operation)
		return false;
	if (frame->sender < 1 || frame->sender > REPLICA_NODE_MAX ||
	    !core_is_from_member(core, frame))
		return true;
	core->signs.boot_id[frame->sender] = frame->header->boot_id;
	core->signs.missed[frame->sender] = 0;
	if (frame->sender == core->node)
		count_silence(core, update);
	return true;
}
