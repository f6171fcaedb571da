/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/trace/peers.h"

#include <assert.h>
#include <stdio.h>

#include "tests/trace/backups.h"
#include "tests/trace/world_private.h"
#include "wire/message.h"

#define CODE(x) WIRE__AGENT_REPLY__CODE__##x
#define STEP(x) WIRE__PEER_ORDER__STEP__##x

enum { AGENTS_MAX = 64 };

struct peer_agent {
	unsigned node;			/* 0: unused */
	uint64_t ask;
	Wire__PeerOrder__Step step;
};

static struct {
	struct peer_agent agents[AGENTS_MAX];
	uint64_t cut, term, newest;
	Wire__AgentReply__Code send_answer;
	Wire__SiteVm__There there;
	char uuid[40];
	size_t points_n, lag;
} peer;

void peers_reset(void)
{
	peer = (typeof(peer)){ .cut = 0 };
}

void peers_cut(uint64_t nodes)
{
	peer.cut = nodes;
}

void peers_answer_sends(Wire__AgentReply__Code code)
{
	peer.send_answer = code;
}

void peers_lag(size_t points)
{
	peer.lag = points;
}

void peers_say(const char *uuid, Wire__SiteVm__There there, uint64_t term)
{
	snprintf(peer.uuid, sizeof(peer.uuid), "%s", uuid);
	peer.there = there;
	peer.term = term;
}

size_t peers_orders(Wire__PeerOrder__Step step)
{
	size_t n = 0;

	for (size_t i = 0; i < AGENTS_MAX; i++)
		n += peer.agents[i].node && peer.agents[i].step == step;
	return n;
}

size_t peers_points(void)
{
	return peer.points_n;
}

uint64_t peers_newest(void)
{
	return peer.newest;
}

void world_peer_end(unsigned node, uint64_t ask)
{
	for (size_t i = 0; i < AGENTS_MAX; i++)
		if (peer.agents[i].node == node && (!ask || peer.agents[i].ask == ask))
			peer.agents[i].node = 0;
}

void world_peer_ask(unsigned node, const struct ask *ask)
{
	size_t i = 0;

	while (peer.agents[i].node)
		assert(++i < AGENTS_MAX);
	peer.agents[i] = (struct peer_agent){ node, ask->id, ask->request->peer->step };
}

static void finish_call(struct world *world, struct peer_agent agent)
{
	Wire__AgentReply reply = WIRE__AGENT_REPLY__INIT;
	Wire__SiteVm word = WIRE__SITE_VM__INIT, *words[] = { &word };

	if (peer.cut >> (agent.node - 1) & 1) {
		reply.code = CODE(FAILED);
		reply.text = (char *)"no route to host";
	} else if (agent.step == STEP(GREET)) {
		word.uuid = peer.uuid;
		word.there = peer.there;
		word.term = peer.term;
		reply.vms = words;
		reply.n_vms = peer.there != WIRE__SITE_VM__THERE__NONE;
	} else if (peer.send_answer != CODE(OK) || !backups_points()) {
		reply.code = backups_points() ? peer.send_answer : CODE(ABSENT);
		reply.text = (char *)"its store is full";
	} else {
		reply.point = (Wire__BackupPoint *)backups_newest_point();
		peer.newest = backups_newest();
		peer.points_n++;
		reply.has_newer = peer.lag > 0;
		reply.skipped = (char *)(peer.lag ? "gap" : "");
		peer.lag -= reply.has_newer;
	}
	world_reply(world, agent.node, agent.ask, &reply);
}

bool world_peer_act(struct world *world)
{
	for (size_t i = 0; i < AGENTS_MAX; i++) {
		struct peer_agent agent = peer.agents[i];

		if (!agent.node || agent.step == STEP(LISTEN) ||
		    (agent.step == STEP(SEND) && peer.send_answer == CODE(TIMEOUT)))
			continue;
		peer.agents[i].node = 0;
		finish_call(world, agent);
		return true;
	}
	return false;
}
