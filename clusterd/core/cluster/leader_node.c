/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The leader watches the nodes, and proposes that an absent one is lost or has left. */
#include "clusterd/core/leader_private.h"

#include <string.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "clusterd/core/fencing/incident.h"
#include "clusterd/core/fencing/quarantine.h"
#include "clusterd/core/state/record.h"
#include "messages/cluster.h"

/* The longest that a node whose power was cut is still taken for a member of the ring. */
enum { STALE_MEMBER_MS = 60000 };

void leader_watch_node(struct core *core, const Wire__Node *node)
{
	struct watched_node *watched = &core->leader->nodes[node->id];
	bool in_ring = core_in_ring(core, (uint32_t)node->id);
	bool ready = core_is_ready(core, (uint32_t)node->id);

	if (watched->state != node->state || watched->state_ms != node->since_ms) {
		watched->attempts = watched->retry_ms = 0;
		watched->was_out = false;
	}
	watched->was_out |= !in_ring;
	watched->was_back |= in_ring && watched->was_out;
	watched->was_back &= node->state == WIRE__NODE__STATE__LOST ||
			     node->state == WIRE__NODE__STATE__DAEMON_DOWN;
	/* A proof that came while this node did not lead has an unknown age. */
	if (watched->proven != node->proven)
		watched->proven_ms = core->leader->watching && watched->since_ms ? core->now_ms : 0;
	watched->proven = node->proven;
	if (!watched->since_ms || watched->state != node->state ||
	    watched->state_ms != node->since_ms || watched->in_ring != in_ring ||
	    watched->ready != ready) {
		watched->state = node->state;
		watched->state_ms = node->since_ms;
		watched->in_ring = in_ring;
		watched->ready = ready;
		watched->since_ms = core->now_ms;
		watched->proposed_ms = 0;
	}
	if (watched->incarnation != node->incarnation) {
		watched->incarnation = node->incarnation;
		watched->attempts = 0;
		watched->retry_ms = 0;
	}
}

static void propose_verdict(struct core *core, const Wire__Node *node, struct watched_node *watched,
			    Wire__Node__State state, const char *reason, struct update *update)
{
	leader_verdict(core, node, watched, state, reason, "", "", update);
}

/*
 * When power comes back everywhere, nodes are not equally fast. One that this leader has not seen
 * yet is given time to boot: cutting its power in the middle would not help.
 */
static bool joined_or_late(struct core *core, uint32_t node, struct update *update)
{
	return (core->seen_ring & vm_phase_bit(node)) ||
	       leader_lasted(core, core->grace_ms, 0, update);
}

/* The node came into the ring after its power was cut, and is not only on its way out of it. */
static bool is_on_again(struct core *core, const struct watched_node *watched,
			struct update *update)
{
	return watched->was_out || leader_lasted(core, watched->since_ms, STALE_MEMBER_MS, update);
}

static bool is_left_out(const struct core *core, const Wire__Node *node)
{
	return (core->standing.left_out & vm_phase_bit((uint32_t)node->id)) != 0;
}

static bool is_foreign(const struct core *core, const Wire__Node *node)
{
	return (core->standing.foreign & vm_phase_bit((uint32_t)node->id)) != 0;
}

/* A daemon that runs and cannot take part is on record with the reason, as long as it is so. */
static void note_left_out(struct core *core, const Wire__Node *node, struct watched_node *watched,
			  struct update *update)
{
	_cleanup_(buf_free) struct buf why = { 0 };

	if (node->state == WIRE__NODE__STATE__UP)
		return;
	if (is_left_out(core, node))
		replica_say_left_out(core->replica, (uint32_t)node->id, &why);
	if (!message_same(node->left_out, buf_str(&why)))
		leader_verdict(core, node, watched, node->state, node->reason, node->held_back,
			       buf_str(&why), update);
}

void leader_quarantine(struct core *core, const Wire__Node *node, struct watched_node *watched,
		       struct update *update)
{
	uint64_t left_ms = quarantine_left_ms(node, core_clock_ms(core));
	Wire__QuarantineEnd end = WIRE__QUARANTINE_END__INIT;

	if (left_ms)
		update_wake(update, core->now_ms + left_ms);
	if (!node->quarantine || left_ms ||
	    leader_proposed_lately(core, &watched->proposed_ms, update))
		return;
	end.node = (uint32_t)node->id;
	core_propose_body(core, &end.base, update);
}

/* Reports a daemon that has been down for long. Shorter outages only cause events. */
static void note_down(struct core *core, const Wire__Node *node, struct watched_node *watched,
		      struct update *update)
{
	Wire__NodeDown down = WIRE__NODE_DOWN__INIT;

	if (!incident_of_down_is_due(core->state, node) ||
	    !leader_lasted(core, watched->since_ms, INCIDENT_DOWN_MS, update) ||
	    leader_proposed_lately(core, &watched->proposed_ms, update))
		return;
	down.node = (uint32_t)node->id;
	down.incarnation = node->incarnation;
	down.down_ms = core->now_ms - watched->since_ms;
	core_propose_body(core, &down.base, update);
}

/*
 * Suspected is a node that left the totem ring, and that only now, in an open epoch without
 * it. One in the ring whose daemon is gone is daemon-down; one that left cleanly is left
 * alone while its freeze lasts.
 */
void leader_node(struct core *core, const Wire__Node *node, struct watched_node *watched,
		 struct update *update)
{
	uint64_t grace_ms = state_setting_number(core->state, SET_DAEMON_GRACE_MS);
	bool in_ring = watched->in_ring;

	switch (node->state) {
	case WIRE__NODE__STATE__UP:
		if (!in_ring && joined_or_late(core, (uint32_t)node->id, update))
			propose_verdict(core, node, watched, WIRE__NODE__STATE__LOST,
					MSG_NODE_LEFT_RING, update);
		else if (!in_ring)
			break;
		else if (leader_lasted(core, watched->since_ms, grace_ms, update))
			propose_verdict(core, node, watched, WIRE__NODE__STATE__DAEMON_DOWN,
					is_foreign(core, node)    ? MSG_NODE_FOREIGN
					: is_left_out(core, node) ? MSG_NODE_OTHER_VERSION
								  : MSG_NODE_NO_CLUSTERD,
					update);
		break;
	case WIRE__NODE__STATE__DAEMON_DOWN:
		if (!in_ring)
			propose_verdict(core, node, watched, WIRE__NODE__STATE__LOST,
					MSG_NODE_LEFT_RING, update);
		else
			note_down(core, node, watched, update);
		break;
	case WIRE__NODE__STATE__LEFT:
		/*
		 * A node in a power test (clusterd/core/fencing/power_test.h) has gone as soon as
		 * it is not there.
		 */
		if ((in_ring || !node->rehearsal) &&
		    !leader_lasted(core, watched->since_ms, node->freeze_ms, update))
			break;
		propose_verdict(core, node, watched,
				in_ring ? WIRE__NODE__STATE__DAEMON_DOWN : WIRE__NODE__STATE__LOST,
				MSG_NODE_NOT_BACK, update);
		break;
	case WIRE__NODE__STATE__LOST:
		if (in_ring)
			propose_verdict(core, node, watched, WIRE__NODE__STATE__DAEMON_DOWN,
					MSG_NODE_BACK_IN_RING, update);
		break;
	case WIRE__NODE__STATE__OFF:
		if (in_ring && is_on_again(core, watched, update) &&
		    leader_lasted(core, watched->since_ms, grace_ms, update))
			propose_verdict(core, node, watched, WIRE__NODE__STATE__DAEMON_DOWN,
					MSG_NODE_ON_AGAIN, update);
		break;
	default:
		break;
	}
	note_left_out(core, node, watched, update);
}
