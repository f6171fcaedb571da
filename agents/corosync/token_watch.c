/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/corosync/token_watch.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include <corosync/cmap.h>

#include "wire/schema.pb-c.h"

/* More links are possible by hand. A node that only those reach is reported, which does no harm. */
enum { NODES_MAX = 64, LINKS_MAX = 2, CONNECT_MS = 2000 };
enum { KNET_LINKS = 8 };

struct token_watch {
	cmap_handle_t stats, config;
	Wire__RingTiming timing;	/* as last reported */
	uint32_t token_ms, consensus_ms;
	bool is_configured[KNET_LINKS];
	uint8_t connected[NODES_MAX][LINKS_MAX];
};

static void on_link_changed(cmap_handle_t stats, cmap_track_handle_t track, int32_t event,
			    const char *key, struct cmap_notify_value now,
			    struct cmap_notify_value before, void *context)
{
	uint8_t *connected = context;

	if (now.len == sizeof(*connected))
		*connected = *(const uint8_t *)now.data;
}

/* Corosync tracks keys that do not exist yet, so nodes and links that come later are covered. */
static bool track_link(struct token_watch *watch, unsigned node, unsigned link)
{
	uint8_t *connected = &watch->connected[node - 1][link];
	char key[CMAP_KEYNAME_MAXLEN];
	cmap_track_handle_t track;

	snprintf(key, sizeof(key), "stats.knet.node%u.link%u.connected", node, link);
	if (cmap_track_add(watch->stats, key, CMAP_TRACK_MODIFY, on_link_changed, connected,
			   &track) != CS_OK)
		return false;
	cmap_get_uint8(watch->stats, key, connected);
	return true;
}

static bool track_links(struct token_watch *watch)
{
	for (unsigned node = 1; node <= NODES_MAX; node++)
		for (unsigned link = 0; link < LINKS_MAX; link++)
			if (!track_link(watch, node, link))
				return false;
	return true;
}

static void on_timeout_changed(cmap_handle_t config, cmap_track_handle_t track, int32_t event,
			       const char *key, struct cmap_notify_value now,
			       struct cmap_notify_value before, void *context)
{
	if (now.type == CMAP_VALUETYPE_UINT32)
		memcpy(context, now.data, sizeof(uint32_t));
}

static bool track_timeout(cmap_handle_t config, const char *key, uint32_t *ms)
{
	cmap_track_handle_t track;

	return cmap_track_add(config, key, CMAP_TRACK_MODIFY, on_timeout_changed, ms, &track) ==
		       CS_OK &&
	       cmap_get_uint32(config, key, ms) == CS_OK;
}

static void on_address_changed(cmap_handle_t config, cmap_track_handle_t track, int32_t event,
			       const char *key, struct cmap_notify_value now,
			       struct cmap_notify_value before, void *context)
{
	bool *is_configured = context;

	*is_configured = event != CMAP_TRACK_DELETE;
}

/* Corosync requires all nodes to have the same links, so the first node stands for all. */
static bool track_address(cmap_handle_t config, unsigned link, bool *is_configured)
{
	char key[CMAP_KEYNAME_MAXLEN];
	cmap_track_handle_t track;
	cs_error_t r;

	snprintf(key, sizeof(key), "nodelist.node.0.ring%u_addr", link);
	if (cmap_track_add(config, key, CMAP_TRACK_ADD | CMAP_TRACK_MODIFY | CMAP_TRACK_DELETE,
			   on_address_changed, is_configured, &track) != CS_OK)
		return false;
	r = cmap_get(config, key, NULL, NULL, NULL);
	*is_configured = r == CS_OK;
	return r == CS_OK || r == CS_ERR_NOT_EXIST;
}

/* A reload of corosync.conf can change the timeouts and the links. */
static bool track_config(struct token_watch *watch)
{
	for (unsigned link = 0; link < KNET_LINKS; link++)
		if (!track_address(watch->config, link, &watch->is_configured[link]))
			return false;
	return track_timeout(watch->config, "runtime.config.totem.token", &watch->token_ms) &&
	       track_timeout(watch->config, "runtime.config.totem.consensus", &watch->consensus_ms);
}

static uint64_t reached_nodes(const struct token_watch *watch)
{
	uint64_t nodes = 0;

	for (unsigned at = 0; at < NODES_MAX; at++)
		for (unsigned link = 0; link < LINKS_MAX; link++)
			if (watch->connected[at][link])
				nodes |= UINT64_C(1) << at;
	return nodes;
}

static int tell_silent_nodes(struct channel *channel, uint64_t nodes, Wire__RingTiming *timing)
{
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__SilentNodes silent = WIRE__SILENT_NODES__INIT;

	silent.nodes = nodes;
	silent.timing = timing;
	news.body_case = WIRE__AGENT_NEWS__BODY_SILENT;
	news.silent = &silent;
	return channel_send(channel, FRAME_AGENT_NEWS, 0, &news.base);
}

static int tell_timing(struct channel *channel, struct token_watch *watch)
{
	Wire__RingTiming timing = WIRE__RING_TIMING__INIT;

	timing.notice_ms = watch->token_ms + watch->consensus_ms;
	for (unsigned link = 0; link < KNET_LINKS; link++)
		if (watch->is_configured[link])
			timing.links |= 1U << link;
	if (timing.notice_ms == watch->timing.notice_ms && timing.links == watch->timing.links)
		return 0;
	watch->timing = timing;
	return tell_silent_nodes(channel, 0, &timing);
}

/* Waits for a descriptor or the time. 1: one is closed. -EPIPE: the daemon is gone. */
static int await_corosync(int stats_fd, int config_fd, int ms)
{
	struct pollfd fds[] = {
		{ .fd = CHANNEL_FD },
		{ .fd = stats_fd, .events = POLLIN },
		{ .fd = config_fd, .events = POLLIN },
	};

	poll(fds, 3, ms);
	return fds[0].revents ? -EPIPE : ((fds[1].revents | fds[2].revents) & ~POLLIN) != 0;
}

/* 0: Corosync has ended. */
static int watch_links(struct channel *channel, struct token_watch *watch)
{
	uint64_t before = reached_nodes(watch), ever = before;
	int stats_fd, config_fd, r = 0;

	if (cmap_fd_get(watch->stats, &stats_fd) != CS_OK ||
	    cmap_fd_get(watch->config, &config_fd) != CS_OK)
		return 0;
	while (r == 0 && cmap_dispatch(watch->stats, CS_DISPATCH_ALL) == CS_OK &&
	       cmap_dispatch(watch->config, CS_DISPATCH_ALL) == CS_OK) {
		uint64_t reached = reached_nodes(watch);

		if (before & ~reached)
			r = tell_silent_nodes(channel, ever & ~reached, NULL);
		before = reached;
		ever |= reached;
		if (r == 0)
			r = tell_timing(channel, watch);
		if (r == 0)
			r = await_corosync(stats_fd, config_fd, -1);
	}
	return r < 0 ? r : 0;
}

static int connect_and_watch(struct channel *channel)
{
	struct token_watch watch = { 0 };
	int r = 0;

	if (cmap_initialize_map(&watch.stats, CMAP_MAP_STATS) != CS_OK)
		return 0;
	if (cmap_initialize(&watch.config) == CS_OK) {
		if (track_config(&watch) && track_links(&watch))
			r = watch_links(channel, &watch);
		cmap_finalize(watch.config);
	}
	cmap_finalize(watch.stats);
	return r;
}

int token_watch_run(struct channel *channel)
{
	int r;

	do {
		r = connect_and_watch(channel);
		if (r == 0)
			r = await_corosync(-1, -1, CONNECT_MS);
	} while (r == 0);
	return r;
}
