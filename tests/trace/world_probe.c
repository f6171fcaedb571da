/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How each node is set up, as its agent finds that when it is asked. */
#include "tests/trace/world_private.h"

#include "wire/message.h"

void world_set_up(struct world *world, unsigned node, const char *corosync)
{
	world->machines[node].corosync = corosync;
}

void world_probe_ask(struct world *world, unsigned node, const struct ask *ask)
{
	world->probe_ask[node] = ask->id;
	world->probe_inquires[node] = ask->request->body_case == WIRE__AGENT_REQUEST__BODY_INQUIRY;
}

static void tell_last_words(struct world *world, unsigned node, uint64_t ask)
{
	Wire__AgentReply reply = WIRE__AGENT_REPLY__INIT;
	Wire__InquiryReport found = WIRE__INQUIRY_REPORT__INIT;
	Wire__LastWords none = WIRE__LAST_WORDS__INIT;
	Wire__Excerpt empty = WIRE__EXCERPT__INIT;

	none.pstore = none.journal = &empty;
	found.last_words = world->last_words ? (Wire__LastWords *)world->last_words : &none;
	reply.found = world->inquiry_fails ? NULL : &found;
	world->inquiries++;
	world_reply(world, node, ask, &reply);
}

static void act(struct world *world, unsigned node, uint64_t ask)
{
	const char *corosync = world->machines[node].corosync;
	Wire__AgentReply reply = WIRE__AGENT_REPLY__INIT;
	Wire__Seen seen = WIRE__SEEN__INIT;
	Wire__Finding finding = WIRE__FINDING__INIT, *findings[] = { &finding };

	finding.name = (char *)"corosync";
	finding.value = (char *)(corosync ? corosync : "3.1.7");
	seen.subject = WIRE__SURVEY__SUBJECT__SETUP;
	seen.findings = findings;
	seen.n_findings = *finding.value ? 1 : 0;
	reply.seen = &seen;
	world_reply(world, node, ask, &reply);
}

bool world_probe_act(struct world *world)
{
	for (unsigned n = 1; n <= world->nodes; n++) {
		uint64_t ask = world->probe_ask[n];

		if (!ask)
			continue;
		world->probe_ask[n] = 0;
		if (world->machines[n].core && world->probe_inquires[n])
			tell_last_words(world, n, ask);
		else if (world->machines[n].core)
			act(world, n, ask);
		return true;
	}
	return false;
}
