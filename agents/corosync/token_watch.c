/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/corosync/token_watch.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <corosync/cmap.h>

#include "base/cleanup.h"
#include "wire/schema.pb-c.h"

enum {
	NODES_MAX = 64,
	LINKS_MAX = 8,
	LOOKS_A_TOKEN = 4, /* an idle ring holds its token for a fifth of its time */
	LOOK_MIN_MS = 100,
	CONNECT_MS = 2000,
};

struct maps {
	cmap_handle_t config, stats;
};

static bool is_ring_member(const struct maps *maps, unsigned node)
{
	_cleanup_(freep) char *status = NULL;
	char key[CMAP_KEYNAME_MAXLEN];

	snprintf(key, sizeof(key), "runtime.members.%u.status", node);
	return cmap_get_string(maps->config, key, &status) == CS_OK &&
	       strcmp(status, "joined") == 0;
}

/* False for transports other than knet, which have no links. */
static bool all_links_are_down(const struct maps *maps, unsigned node)
{
	bool has_link = false;

	for (unsigned link = 0; link < LINKS_MAX; link++) {
		char key[CMAP_KEYNAME_MAXLEN];
		uint8_t connected = 0;

		snprintf(key, sizeof(key), "stats.knet.node%u.link%u.connected", node, link);
		has_link |= cmap_get_uint8(maps->stats, key, &connected) == CS_OK;
		if (connected)
			return false;
	}
	return has_link;
}

static uint64_t find_silent_nodes(const struct maps *maps)
{
	uint64_t nodes = 0;

	for (unsigned node = 1; node <= NODES_MAX; node++)
		if (is_ring_member(maps, node) && all_links_are_down(maps, node))
			nodes |= UINT64_C(1) << (node - 1);
	return nodes;
}

static int tell_silent_nodes(struct channel *channel, uint64_t nodes)
{
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__SilentNodes silent = WIRE__SILENT_NODES__INIT;

	silent.nodes = nodes;
	news.body_case = WIRE__AGENT_NEWS__BODY_SILENT;
	news.silent = &silent;
	return channel_send(channel, FRAME_AGENT_NEWS, 0, &news.base);
}

static int pause_watch(struct channel *channel, uint32_t ms)
{
	struct pollfd hangup = { .fd = CHANNEL_FD };

	return poll(&hangup, 1, ms < LOOK_MIN_MS ? LOOK_MIN_MS : (int)ms) > 0
		       ? -EPIPE
		       : channel_flush(channel);
}

/* 0: Corosync does not answer any more. */
static int watch_token(struct channel *channel, const struct maps *maps)
{
	uint64_t told = 0, count, count_before = 0;
	uint32_t token_ms;
	int r = 0;

	/* Corosync renews its figure of the token's age only every 1.5 s, but counts at once. */
	while (r == 0 &&
	       cmap_get_uint32(maps->config, "runtime.config.totem.token", &token_ms) == CS_OK &&
	       cmap_get_uint64(maps->stats, "stats.srp.orf_token_rx", &count) == CS_OK) {
		uint64_t nodes = count == count_before ? find_silent_nodes(maps) : 0;

		if (nodes && nodes != told)
			r = tell_silent_nodes(channel, nodes);
		told = nodes;
		count_before = count;
		if (r == 0)
			r = pause_watch(channel, token_ms / LOOKS_A_TOKEN);
	}
	return r;
}

static int connect_and_watch(struct channel *channel)
{
	struct maps maps;
	int r = 0;

	if (cmap_initialize(&maps.config) != CS_OK)
		return 0;
	if (cmap_initialize_map(&maps.stats, CMAP_MAP_STATS) == CS_OK) {
		r = watch_token(channel, &maps);
		cmap_finalize(maps.stats);
	}
	cmap_finalize(maps.config);
	return r;
}

int token_watch_run(struct channel *channel)
{
	int r;

	do {
		r = connect_and_watch(channel);
		if (r == 0)
			r = pause_watch(channel, CONNECT_MS);
	} while (r == 0);
	return r;
}
