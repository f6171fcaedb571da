/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Begins and ends the quarantine of a node that fails repeatedly. */
#include "clusterd/core/fencing/quarantine.h"

#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/feature.h"
#include "messages/fence.h"
#include "messages/half_dead.h"

bool node_takes_vms(const Wire__Node *node)
{
	return !node->witness && !node->drained && !node->quarantine;
}

uint64_t quarantine_left_ms(const Wire__Node *node, uint64_t clock_ms)
{
	const Wire__Quarantine *quarantine = node->quarantine;

	return quarantine && quarantine->until_ms > clock_ms ? quarantine->until_ms - clock_ms : 0;
}

/* How often it was cut off lately, and ran on. */
static unsigned count_isolations(const struct apply *apply, const Wire__Node *node)
{
	unsigned n = 0;

	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_INCIDENT); i++) {
		const Wire__Incident *incident =
			state_at(apply->state, WIRE__TABLE__TABLE_INCIDENT, i);
		uint64_t end_ms = incident->clock_ms + incident->end_ms;

		n += incident->node == node->id && !incident->excused &&
		     incident->kind == WIRE__INCIDENT__KIND__LOST &&
		     incident->end == WIRE__INCIDENT__END__RETURNED && end_ms > node->trusted_ms &&
		     end_ms + QUARANTINE_WITHIN_MS > apply->clock_ms;
	}
	return n;
}

/* With this node, would half of the nodes that run VMs be in quarantine? */
static bool would_be_half(const struct state *state)
{
	size_t hosts = 0, there = 1;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		hosts += !node->witness;
		there += node->quarantine != NULL;
	}
	return 2 * there >= hosts;
}

static void begin_quarantine(struct apply *apply, Wire__Node *node, unsigned times, bool crashes)
{
	Wire__Quarantine quarantine = WIRE__QUARANTINE__INIT;

	if (would_be_half(apply->state)) {
		apply_event_node(apply, WIRE__EVENT__SEVERITY__WARNING, (uint32_t)node->id,
				 crashes ? MSG_HALF_CRASHES_NO_ROOM : MSG_QUARANTINE_NO_ROOM,
				 times);
		return;
	}
	quarantine.until_ms = apply->clock_ms + QUARANTINE_MS;
	quarantine.since_ms = apply->command->time_ms;
	quarantine.crashes = crashes;
	record_message((ProtobufCMessage **)&node->quarantine, &quarantine.base);
	apply_event_node(apply, WIRE__EVENT__SEVERITY__ERROR, (uint32_t)node->id,
			 crashes ? MSG_HALF_CRASHES_BEGUN : MSG_QUARANTINE_BEGUN, times,
			 node->name);
}

void apply_quarantine_judge(struct apply *apply, Wire__Node *node)
{
	uint64_t most = state_setting_number(apply->state, SET_NODE_ISOLATIONS);
	unsigned times = count_isolations(apply, node);

	if (!node->witness && !node->quarantine && most && times >= most)
		begin_quarantine(apply, node, times, false);
}

void apply_quarantine_count_crash(struct apply *apply, Wire__Node *node)
{
	uint64_t most = state_setting_number(apply->state, SET_NODE_CRASHES);
	bool is_in_a_row = apply->clock_ms < node->fault_ms + QUARANTINE_CRASH_GAP_MS;

	if (!apply_has(apply, FEATURE_HALF_DEAD) || node->witness || node->quarantine || !most)
		return;
	node->faults = is_in_a_row ? node->faults + 1 : 1;
	node->fault_ms = apply->clock_ms;
	if (node->faults < most)
		return;
	begin_quarantine(apply, node, node->faults, true);
	node->faults = 0;
}

void apply_quarantine_over(struct apply *apply, Wire__Node *node)
{
	if (!node->quarantine)
		return;
	record_message((ProtobufCMessage **)&node->quarantine, NULL);
	node->trusted_ms = apply->clock_ms;
}

void apply_quarantine_end(struct apply *apply)
{
	const Wire__QuarantineEnd *end = apply->command->quarantine_end;
	Wire__Node *node = state_open(apply->state, WIRE__TABLE__TABLE_NODE, end->node);

	if (!node || !node->quarantine || quarantine_left_ms(node, apply->clock_ms)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_QUARANTINE_NOT_OVER);
		record_free(node);
		return;
	}
	apply_quarantine_over(apply, node);
	apply_event_node(apply, WIRE__EVENT__SEVERITY__INFO, end->node,
			 node->drained ? MSG_QUARANTINE_OVER_DRAINED : MSG_QUARANTINE_OVER);
	state_put(apply->state, WIRE__TABLE__TABLE_NODE, node->id, &node->base, apply->update);
	record_free(node);
}
