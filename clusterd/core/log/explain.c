/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <inttypes.h>
#include <stdio.h>

#include "base/cleanup.h"
#include "clusterd/core/log/view_change.h"
#include "messages/cluster.h"
#include "wire/utf8.h"

/* Why nothing is open here, in words for an administrator. */

static const char *replica_node_name(const struct replica *replica, uint32_t node)
{
	return replica->config.ops->name(replica->config.above, node);
}

/* "n1, n2 and n5" */
static void say_nodes(const struct replica *replica, uint64_t nodes, struct buf *text)
{
	if (!nodes)
		buf_append_str(text, "none");
	for (uint64_t left = nodes; left; left &= left - 1) {
		const char *before = left == nodes ? "" : left & (left - 1) ? ", " : " and ";

		buf_printf(text, "%s%s", before, replica_node_name(replica, nodes_lowest(left)));
	}
}

static char *name_nodes(const struct replica *replica, uint64_t nodes)
{
	struct buf text = { 0 };

	say_nodes(replica, nodes, &text);
	return buf_steal_str(&text);
}

/* Voters whose disk is not known yet. */
static uint64_t new_voters(const struct voters *voters)
{
	uint64_t nodes = 0;

	for (size_t i = 0; i < voters->n; i++)
		if (voters->disks[i] == 0)
			nodes |= node_bit(voters->nodes[i]);
	return nodes;
}

void view_change_say_left_out(const struct view_change *round, uint32_t node, const char *there,
			      struct buf *text)
{
	const struct hello *hello = &round->hello[node - 1];
	const struct compatible_members *able = &round->able;
	_cleanup_(buf_free) struct buf version = { 0 };

	if (*hello->version)
		buf_printf(&version, " (%s)", hello->version);
	if (hello->feature_max < able->level)
		buf_printf(text, MSG_QUORUM_LEVEL_OLD, there, buf_str(&version), hello->feature_max,
			   able->level, there);
	else
		buf_printf(text, MSG_QUORUM_PROTOCOL, there, buf_str(&version), hello->proto_min,
			   hello->proto_max, able->protocol, there);
}

/* Names nodes that are here, but of no use together with the others. */
static void say_unable(const struct replica *replica, struct buf *text)
{
	const struct view_change *round = &replica->round;

	for (uint64_t left = round->heard & ~round->able.nodes; left; left &= left - 1) {
		buf_printf(text, MSG_QUORUM_UNABLE, replica_node_name(replica, nodes_lowest(left)));
		view_change_say_left_out(round, nodes_lowest(left), "there", text);
	}
}

/* Says what a set of voters lacks for a majority here. */
static void say_lack(const struct replica *replica, const struct voter_sets *electorate, size_t set,
		     struct buf *text)
{
	const struct view_change *round = &replica->round;
	uint64_t voters = voters_nodes(&electorate->voters[set]);
	uint64_t anew = new_voters(&electorate->voters[set]);
	uint64_t here = electorate->counted[set] | (anew & round->able.nodes);
	uint64_t forgetful = voters & round->able.nodes & ~here;
	const char *which = set == 1 ? "new " : electorate->n == 2 ? "old " : "";
	_cleanup_(freep) char *all = name_nodes(replica, voters);
	_cleanup_(freep) char *present = name_nodes(replica, here);

	if (here)
		buf_printf(text, nodes_count(here) == 1 ? MSG_QUORUM_ONE : MSG_QUORUM_FEW, which,
			   all, present);
	else
		buf_printf(text, MSG_QUORUM_NONE, which, all);
	if (forgetful) {
		_cleanup_(freep) char *nodes = name_nodes(replica, forgetful);

		buf_printf(text, MSG_QUORUM_OTHER_DISK, nodes);
		/* There is no voter left to wait for. */
		if (!(voters & ~round->able.nodes))
			buf_append_str(text, MSG_QUORUM_OLD_DISK);
	}
	if (anew) {
		_cleanup_(freep) char *nodes = name_nodes(replica, anew);

		buf_printf(text, MSG_QUORUM_ALL_NEW, nodes);
	}
	if (electorate->n == 2)
		buf_append_str(text, MSG_QUORUM_BOTH_SETS);
}

static void say_waiting(const struct replica *replica, struct buf *text)
{
	const struct view_change *round = &replica->round;
	struct voter_sets electorate;
	size_t set = 0;

	view_change_electorate_so_far(round, &electorate);
	if (electorate.n == 0) {
		buf_append_str(text, MSG_QUORUM_NO_CLUSTER);
		return;
	}
	if (electorate.n == 2 && nodes_count(electorate.counted[0]) >= electorate.needed[0])
		set = 1;
	say_lack(replica, &electorate, set, text);
	say_unable(replica, text);
}

/* Voters that the epoch waits for. */
static uint64_t missing_voters(const struct view_change *round)
{
	uint64_t nodes = 0;

	for (size_t i = 0; i < round->electorate.n; i++)
		nodes |= round->electorate.counted[i];
	return nodes & ~round->ready;
}

static void say_left_out(const struct replica *replica, struct buf *text)
{
	_cleanup_(buf_free) struct buf why = { 0 };

	view_change_say_left_out(&replica->round, replica->config.node, "here", &why);
	buf_printf(text, MSG_QUORUM_LEFT_OUT, buf_str(&why));
}

static void say_contradicted(const struct replica *replica, struct buf *text)
{
	_cleanup_(freep) char *nodes = name_nodes(replica, replica->against);

	buf_printf(text, MSG_QUORUM_LOGS_DIFFER, nodes, replica->round.contradicted);
}

static void say_phase(const struct replica *replica, struct buf *text)
{
	const struct view_change *round = &replica->round;
	_cleanup_(freep) char *nodes = NULL;
	uint64_t missing = view_change_awaited(replica) & ~round->heard;

	switch (round->phase) {
	case PHASE_IDLE:
		buf_append_str(text, replica->members ? MSG_QUORUM_MEETING : MSG_QUORUM_NO_GROUP);
		break;
	case PHASE_HELLO:
		if (!round->said_hello) {
			buf_append_str(text, MSG_QUORUM_DISK_SLOW);
			break;
		}
		if (!missing) {
			buf_printf(text, MSG_QUORUM_ANSWERED,
				   replica_node_name(replica, round->id.node));
			break;
		}
		nodes = name_nodes(replica, missing);
		buf_printf(text, MSG_QUORUM_AWAITED, nodes);
		break;
	case PHASE_WAIT:
		say_waiting(replica, text);
		break;
	case PHASE_OUT:
		if (round->able.nodes) {
			say_left_out(replica, text);
			break;
		}
		buf_append_str(text, MSG_QUORUM_TOO_LATE);
		break;
	case PHASE_SYNC:
		if (round->contradicted) {
			say_contradicted(replica, text);
			break;
		}
		buf_printf(text, MSG_QUORUM_COPYING, replica_node_name(replica, round->source),
			   replica->sync.lost ? MSG_QUORUM_COPY_AGAIN : "");
		break;
	case PHASE_STORE:
		buf_append_str(text, MSG_QUORUM_DISK_SLOW);
		break;
	case PHASE_READY:
		if (round->open) {
			buf_append_str(text, MSG_QUORUM_UNHEARD);
			break;
		}
		nodes = name_nodes(replica, missing_voters(round));
		buf_printf(text, MSG_QUORUM_NOT_READY, nodes);
		break;
	}
}

/* This node cannot tell which of the two clusters is the one to go on with. */
static void say_foreigners(const struct replica *replica, uint64_t nodes, struct buf *text)
{
	_cleanup_(freep) char *names = name_nodes(replica, nodes);

	buf_printf(text, MSG_QUORUM_FOREIGN, names, nodes_count(nodes) == 1 ? "s" : "");
}

/* Its administrator declared that cluster the newer one, and may run any VM by now. */
static void say_superseded(const struct replica *replica, uint64_t nodes, struct buf *text)
{
	_cleanup_(freep) char *names = name_nodes(replica, nodes);

	buf_printf(text, MSG_QUORUM_SUPERSEDED, names, nodes_count(nodes) == 1 ? "es" : "");
}

void view_change_why(const struct replica *replica, char *ret_why, size_t size)
{
	_cleanup_(buf_free) struct buf text = { 0 };

	if (replica->gone)
		buf_append_str(&text, MSG_QUORUM_LEAVING);
	else if (replica->superseders)
		say_superseded(replica, replica->superseders, &text);
	else
		say_phase(replica, &text);
	if (replica->foreigners & ~replica->superseders)
		say_foreigners(replica, replica->foreigners & ~replica->superseders, &text);
	if (replica->stranger)
		buf_printf(&text, MSG_QUORUM_STRANGER, replica->stranger, REPLICA_NODE_MAX);
	/* A cut within a mark would make the text invalid, and it would not be shown. */
	snprintf(ret_why, size, "%.*s", (int)wire_text_fit(buf_str(&text), size - 1),
		 buf_str(&text));
}
