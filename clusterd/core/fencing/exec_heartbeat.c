/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reports which nodes still write to a volume after they have left the ring (isolation.h). */
#include "clusterd/core/executor_private.h"

enum { REPEAT_MS = 1000 };

/* The first volume on which this node sees that node's heartbeat move; 0: there is none. */
static uint64_t find_pulse(const struct core *core, uint32_t node)
{
	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(core->state, WIRE__TABLE__TABLE_VOLUME, i);
		const struct volume_task *task = idmap_get(&core->executor->volumes, volume->id);

		if (task && task->news && (task->news->beating & vm_phase_bit(node)))
			return volume->id;
	}
	return 0;
}

bool exec_sees_heartbeat(const struct core *core, uint32_t node)
{
	return find_pulse(core, node) != 0;
}

static bool heartbeat_reported_lately(struct core *core, struct update *update)
{
	struct executor *executor = core->executor;

	if (executor->pulse_epoch == core->standing.epoch &&
	    core->now_ms < executor->pulse_ms + REPEAT_MS) {
		update_wake(update, executor->pulse_ms + REPEAT_MS);
		return true;
	}
	executor->pulse_epoch = core->standing.epoch;
	executor->pulse_ms = core->now_ms;
	return false;
}

static void heartbeat_report_send(struct core *core, const Wire__Node *node, uint64_t volume,
				  struct update *update)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodePulse pulse = WIRE__NODE_PULSE__INIT;

	pulse.node = (uint32_t)node->id;
	pulse.incarnation = node->incarnation;
	pulse.volume = volume;
	command.body_case = WIRE__COMMAND__BODY_NODE_PULSE;
	command.node_pulse = &pulse;
	core_propose(core, &command, update);
}

/*
 * A lost node that is back in the ring was only isolated, and is spared until it speaks: what was
 * reported of it stays.
 */
static bool may_have_pulse(const struct core *core, const Wire__Node *node, bool in_ring)
{
	return node->id != core->node && node->state != WIRE__NODE__STATE__OFF &&
	       node->state != WIRE__NODE__STATE__NEW &&
	       !(in_ring && node->state == WIRE__NODE__STATE__LOST);
}

void exec_tell_heartbeats(struct core *core, struct update *update)
{
	bool is_first = true;

	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(core->state, WIRE__TABLE__TABLE_NODE, i);
		bool in_ring = core_in_ring(core, (uint32_t)node->id);
		uint64_t volume = in_ring ? 0 : find_pulse(core, (uint32_t)node->id);
		bool is_known = node->pulse & vm_phase_bit(core->node);

		if (is_known == (volume != 0) || !may_have_pulse(core, node, in_ring))
			continue;
		/* All are reported at once: a whole rack may be isolated. */
		if (is_first && heartbeat_reported_lately(core, update))
			return;
		is_first = false;
		heartbeat_report_send(core, node, volume, update);
	}
}
