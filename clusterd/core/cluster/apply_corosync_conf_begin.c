/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * corosync.conf was written by administrators, and is clusterd's from now on (corosync_conf.h).
 * Corosync's running configuration is taken over as it is: so nothing changes for it, and no node
 * has to leave the ring.
 */
#include "clusterd/core/cluster/corosync_conf.h"

#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/state/apply_context.h"
#include "messages/cluster.h"

static const Wire__RingNode *find_ring_node(const Wire__RingBegin *begin, uint64_t id)
{
	for (size_t i = 0; i < begin->n_nodes; i++)
		if (begin->nodes[i]->id == id)
			return begin->nodes[i];
	return NULL;
}

static bool token_fits(struct apply *apply, const Wire__RingBegin *begin)
{
	if (begin->token_ms >= RING_TOKEN_MIN_MS && begin->token_ms <= RING_TOKEN_MAX_MS &&
	    begin->coefficient_ms <= RING_TOKEN_MAX_MS)
		return true;
	apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_COROSYNC_TOKEN_RANGE,
		     RING_TOKEN_MIN_MS, RING_TOKEN_MAX_MS, begin->token_ms);
	return false;
}

/* Each record has its node there, and each node its record. */
static bool nodes_fit(struct apply *apply, const Wire__RingBegin *begin)
{
	size_t n = state_count(apply->state, WIRE__TABLE__TABLE_NODE);

	for (size_t i = 0; i < n; i++) {
		const Wire__Node *node = state_at(apply->state, WIRE__TABLE__TABLE_NODE, i);

		if (find_ring_node(begin, node->id))
			continue;
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_COROSYNC_NODE_MISSING,
			     node->name, (unsigned)node->id, node->name);
		return false;
	}
	for (size_t i = 0; i < begin->n_nodes; i++)
		if (!state_node(apply->state, begin->nodes[i]->id) ||
		    find_ring_node(begin, begin->nodes[i]->id) != begin->nodes[i]) {
			apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_COROSYNC_NODE_UNKNOWN,
				     begin->nodes[i]->id);
			return false;
		}
	return true;
}

static bool links_fit(struct apply *apply, const Wire__RingBegin *begin,
		      const Wire__RingNode *node)
{
	const Wire__RingNode *first = begin->nodes[0];

	if (node->n_links == 0 || node->n_links > RING_LINKS_MAX ||
	    node->n_links != first->n_links) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_COROSYNC_LINKS_UNEVEN);
		return false;
	}
	for (size_t i = 0; i < node->n_links; i++)
		if (!ring_family(node->links[i]) ||
		    ring_family(node->links[i]) != ring_family(first->links[i])) {
			apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_COROSYNC_LINK_KIND,
				     node->links[i]);
			return false;
		}
	return true;
}

static void set_links(struct apply *apply, const Wire__RingNode *from)
{
	Wire__Node *node = apply_edit_node(apply, from->id);

	record_texts(&node->n_ring_links, &node->ring_links, from->links, from->n_links);
	apply_commit(apply, node);
}

static void begin_ring(struct apply *apply, const Wire__RingBegin *begin)
{
	Wire__Cluster *cluster = apply_edit_cluster(apply);
	Wire__Ring ring = WIRE__RING__INIT;

	ring.token_ms = begin->token_ms;
	ring.coefficient_ms = begin->coefficient_ms;
	/* No command changes them later, so a harmful number gives way to Corosync's default. */
	if (begin->idle_rounds >= RING_IDLE_ROUNDS_MIN &&
	    begin->idle_rounds <= RING_IDLE_ROUNDS_MAX)
		ring.idle_rounds = begin->idle_rounds;
	record_message((ProtobufCMessage **)&cluster->ring, &ring.base);
	apply_commit(apply, cluster);
}

void apply_ring_begin(struct apply *apply)
{
	const Wire__RingBegin *begin = apply->command->ring_begin;

	if (state_cluster(apply->state)->ring) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_COROSYNC_CONF_MANAGED);
		return;
	}
	if (!token_fits(apply, begin) || !nodes_fit(apply, begin))
		return;
	for (size_t i = 0; i < begin->n_nodes; i++)
		if (!links_fit(apply, begin, begin->nodes[i]))
			return;
	for (size_t i = 0; i < begin->n_nodes; i++)
		set_links(apply, begin->nodes[i]);
	begin_ring(apply, begin);
	apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster", MSG_COROSYNC_CONF_TAKEN_OVER,
		    apply->command->who);
}
