/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clusterd-agent-ring: brings this node's corosync.conf to what the daemon asks for on descriptor
 * 3, has Corosync read it on request, reports the state of both, and ends. With --tell it writes to
 * stdout which nodes Corosync here knows, for people; with --json the same for clusterctl.
 * With --watch it stays, and tells the daemon of a late token (token_watch.h).
 */
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <corosync/cfg.h>
#include <corosync/cmap.h>
#include <jansson.h>

#include "agents/common/serve.h"
#include "agents/corosync/conf_file.h"
#include "agents/corosync/token_watch.h"
#include "base/cleanup.h"
#include "process/clock.h"
#include "wire/message.h"
#include "wire/schema.pb-c.h"

enum { WHY_SIZE = 200 };

/* ---------------------------------------------------------------- what Corosync works with */

static char *text_at(cmap_handle_t config, const char *key)
{
	char *text = NULL;

	return cmap_get_string(config, key, &text) == CS_OK ? text : NULL;
}

static uint32_t number_at(cmap_handle_t config, const char *key)
{
	uint32_t number = 0;

	return cmap_get_uint32(config, key, &number) == CS_OK ? number : 0;
}

/* The caller frees the strings. False: there is no node at that index. */
static bool read_node(cmap_handle_t config, unsigned place, struct ring_node *node)
{
	char key[CMAP_KEYNAME_MAXLEN + 1];
	char *text;

	snprintf(key, sizeof(key), "nodelist.node.%u.nodeid", place);
	node->id = number_at(config, key);
	snprintf(key, sizeof(key), "nodelist.node.%u.name", place);
	text = text_at(config, key);
	node->name = text ? text : strdup("");
	for (unsigned link = 0; link < RING_LINKS_MAX; link++) {
		snprintf(key, sizeof(key), "nodelist.node.%u.ring%u_addr", place, link);
		text = text_at(config, key);
		if (!text)
			break;
		node->links[node->links_n++] = text;
	}
	return node->id != 0;
}

static int compare_nodes(const void *a, const void *b)
{
	const struct ring_node *x = a, *y = b;

	return x->id < y->id ? -1 : x->id > y->id;
}

static void free_running(struct ring *ring)
{
	free((char *)ring->name);
	for (size_t i = 0; i < RING_NODES_MAX; i++) {
		free((char *)ring->nodes[i].name);
		for (size_t link = 0; link < RING_LINKS_MAX; link++)
			free((char *)ring->nodes[i].links[link]);
	}
}

/* A key that is not set has Corosync's default. */
static bool cmap_key_has_value(cmap_handle_t config, const char *key, const char *own,
			       const char *wanted)
{
	char *text = text_at(config, key);
	bool so = strcmp(text ? text : own, wanted) == 0;

	free(text);
	return so;
}

/* The running configuration, which may differ from the file. False: Corosync does not run. */
static bool read_running(struct ring *ring)
{
	cmap_handle_t config;
	char *name;

	*ring = (struct ring){ 0 };
	if (cmap_initialize(&config) != CS_OK)
		return false;
	name = text_at(config, "totem.cluster_name");
	ring->name = name ? name : strdup("");
	ring->token_ms = number_at(config, "totem.token");
	ring->coefficient_ms = number_at(config, "totem.token_coefficient");
	ring->idle_rounds = number_at(config, "totem.seqno_unchanged_const");
	ring->foreign = !cmap_key_has_value(config, "totem.transport", "knet", RING_TRANSPORT) ||
			!cmap_key_has_value(config, "totem.crypto_cipher", "none", RING_CIPHER) ||
			!cmap_key_has_value(config, "totem.crypto_hash", "none", RING_HASH);
	while (ring->nodes_n < RING_NODES_MAX &&
	       read_node(config, (unsigned)ring->nodes_n, &ring->nodes[ring->nodes_n]))
		ring->nodes_n++;
	cmap_finalize(config);
	qsort(ring->nodes, ring->nodes_n, sizeof(ring->nodes[0]), compare_nodes);
	return true;
}

/* Every node reloads its own file. Success shows in the running configuration. */
static void corosync_reload(char *ret_why, size_t size)
{
	corosync_cfg_handle_t handle;
	cs_error_t error = corosync_cfg_initialize(&handle, NULL);

	if (error == CS_OK) {
		error = corosync_cfg_reload_config(handle);
		corosync_cfg_finalize(handle);
	}
	if (error != CS_OK)
		snprintf(ret_why, size,
			 "Corosync failed to reload its configuration (error %d): check the "
			 "Corosync log on each node",
			 (int)error);
}

enum { LEAVE_TRIES = 40, LEAVE_AGAIN_MS = 200 };

/*
 * The cluster has removed this node. The others forget it when its Corosync has left. Corosync must
 * not restart with the old file, because a node that was away at the time would hear only this one.
 */
static void corosync_leave_ring(char *ret_why, size_t size)
{
	corosync_cfg_handle_t handle;
	cs_error_t error = CS_ERR_TRY_AGAIN;

	if (!conf_file_retire(RING_FILE, ret_why, size) ||
	    corosync_cfg_initialize(&handle, NULL) != CS_OK)
		return;
	/* Corosync refuses it while a ring forms, and the daemon asks only once. */
	for (int i = 0; i < LEAVE_TRIES && error == CS_ERR_TRY_AGAIN; i++) {
		if (i > 0)
			clock_sleep(LEAVE_AGAIN_MS);
		error = corosync_cfg_try_shutdown(handle, COROSYNC_CFG_SHUTDOWN_FLAG_IMMEDIATE);
	}
	corosync_cfg_finalize(handle);
	/* One that ends may close the connection before it answers. */
	if (error != CS_OK && error != CS_ERR_LIBRARY)
		snprintf(ret_why, size, "Corosync did not shut down (error %d): stop it manually",
			 (int)error);
}

/* ---------------------------------------------------------------- for the daemon */

static void take_order(const Wire__RingOrder *order, struct ring *ret)
{
	*ret = (struct ring){ .version = order->version,
			      .name = order->name,
			      .token_ms = order->token_ms,
			      .coefficient_ms = order->coefficient_ms,
			      .idle_rounds = order->idle_rounds };
	for (size_t i = 0; i < order->n_nodes && i < RING_NODES_MAX; i++) {
		const Wire__RingNode *from = order->nodes[i];
		struct ring_node *node = &ret->nodes[ret->nodes_n++];

		node->id = from->id;
		node->name = from->name;
		for (size_t link = 0; link < from->n_links && link < RING_LINKS_MAX; link++)
			node->links[node->links_n++] = from->links[link];
	}
}

/* A running Corosync takes everything but the name from the file. */
static void say_other_name(const struct ring *running, char *ret_why, size_t size)
{
	snprintf(ret_why, size,
		 "Corosync keeps the cluster_name '%.50s' until it is restarted: run systemctl "
		 "restart corosync, on one node at a time",
		 running->name);
}

/* Until the first version is in force, a file that differs counts as an administrator's. */
static enum conf_install how_to_install(const Wire__RingOrder *order, const struct ring *want)
{
	struct ring running;
	bool takes_over = order->take && read_running(&running);

	if (takes_over) {
		/*
		 * The next reload sets the idle rounds. A node that is off misses it, so on several
		 * nodes a number other than Corosync's default must be in force already.
		 */
		if (!want->idle_rounds || want->nodes_n == 1)
			running.idle_rounds = want->idle_rounds;
		takes_over = ring_same(&running, want);
		free_running(&running);
	}
	return !order->install ? RING_LOOK : takes_over ? RING_TAKE_OVER : RING_INSTALL;
}

static int ring_request_answer(struct channel *channel, uint64_t id,
			       const Wire__AgentRequest *request, void *context)
{
	const Wire__RingOrder *order = request->ring;
	Wire__AgentReply reply = WIRE__AGENT_REPLY__INIT;
	Wire__RingSeen seen = WIRE__RING_SEEN__INIT;
	char why[WHY_SIZE];
	struct ring want, running;
	int r;

	(void)context;
	if (request->body_case != WIRE__AGENT_REQUEST__BODY_RING)
		return SERVE_DONE;
	take_order(order, &want);
	if (order->leave)
		corosync_leave_ring(why, sizeof(why));
	else
		seen.disk = conf_file_install(RING_FILE, &want, how_to_install(order, &want),
					      RING_COROSYNC, why, sizeof(why));
	if (order->reload && seen.disk == want.version)
		corosync_reload(why, sizeof(why));
	if (read_running(&running))
		seen.same = ring_same(&running, &want);
	if (running.name && seen.disk == want.version && strcmp(running.name, want.name) != 0)
		say_other_name(&running, why, sizeof(why));
	free_running(&running);
	seen.why = why;
	reply.ring = &seen;
	r = channel_send(channel, FRAME_AGENT_REPLY, id, &reply.base);
	return r < 0 ? r : SERVE_DONE;
}

static void print_text(const struct ring *running)
{
	printf("token %" PRIu32 " ms, coefficient %" PRIu32 " ms\n", running->token_ms,
	       running->coefficient_ms);
	for (size_t i = 0; i < running->nodes_n; i++)
		printf("%" PRIu32 " %s %s %s\n", running->nodes[i].id, running->nodes[i].name,
		       running->nodes[i].links_n > 0 ? running->nodes[i].links[0] : "-",
		       running->nodes[i].links_n > 1 ? running->nodes[i].links[1] : "-");
	printf("cluster %s, %s\n", running->name,
	       running->foreign ? "encrypted otherwise" : "encrypted as by clusterd");
}

static void print_json(const struct ring *running)
{
	json_t *nodes = json_array(), *json;

	for (size_t i = 0; i < running->nodes_n; i++) {
		const struct ring_node *node = &running->nodes[i];
		json_t *links = json_array();

		for (size_t k = 0; k < node->links_n; k++)
			json_array_append_new(links, json_string(node->links[k]));
		json_array_append_new(nodes, json_pack("{s:i,s:o}", "id", (int)node->id, "links",
						       links));
	}
	json = json_pack("{s:s?,s:b,s:{s:i,s:i,s:o}}", "cluster", running->name, "foreign",
			 running->foreign, "ring", "token_ms", (int)running->token_ms,
			 "coefficient_ms", (int)running->coefficient_ms, "nodes", nodes);
	if (running->idle_rounds)
		json_object_set_new(json_object_get(json, "ring"), "idle_rounds",
				    json_integer(running->idle_rounds));
	json_dumpf(json, stdout, 0);
	putchar('\n');
	json_decref(json);
}

static int print_running(void (*print)(const struct ring *running))
{
	struct ring running;

	if (!read_running(&running)) {
		fprintf(stderr, "Corosync is not running\n");
		return 1;
	}
	print(&running);
	free_running(&running);
	return 0;
}

int main(int argc, char **argv)
{
	bool watches = argc == 2 && strcmp(argv[1], "--watch") == 0;
	struct channel *channel;
	int r;

	if (argc == 2 && strcmp(argv[1], "--tell") == 0)
		return print_running(print_text);
	if (argc == 2 && strcmp(argv[1], "--json") == 0)
		return print_running(print_json);
	signal(SIGPIPE, SIG_IGN);
	if ((argc != 1 && !watches) || channel_new(CHANNEL_FD, &channel) < 0) {
		fprintf(stderr, "usage: clusterd-agent-ring [--tell | --json] (without these it is "
				"started by clusterd, which talks to it on descriptor 3)\n");
		return 2;
	}
	r = watches ? token_watch_run(channel)
		    : serve_requests(channel, "ring", ring_request_answer, NULL);
	if (r < 0 && r != -EPIPE)
		fprintf(stderr, "agent kind=ring ended reason=\"%s\"\n", strerror(-r));
	channel_free(channel);
	return r == 0 || r == -EPIPE ? 0 : 1;
}
