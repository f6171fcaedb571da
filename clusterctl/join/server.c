/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/join/server.h"

#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/client/json_field.h"
#include "clusterctl/join/listener.h"
#include "clusterctl/join/precheck.h"
#include "join/admit.h"
#include "join/corosync_conf_read.h"
#include "join/driver/files.h"
#include "join/driver/tls.h"
#include "join/token.h"
#include "process/clock.h"
#include "wire/frame.h"
#include "wire/message.h"
#include "wire/schema.pb-c.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <string.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
	SILENT_S = 10,    /* for a silent caller, which is not even accepted */
	GUEST_MS = 90000, /* for a caller that has shown the secret */
	SETTLE_MS = 15000,
	LOOK_MS = 1000,
	WHY_SIZE = 600,
	NODES_MAX = 64,
	BACKLOG = 16,
};

struct porter {
	struct ctl *ctl;
	const char *root;
	const struct conf *conf;
	int fd;
	struct doorway *doorway;
	struct token token;
	char text[TOKEN_TEXT_SIZE];
	struct buf key, certificate;
	uint8_t guest[CERTIFICATE_PIN_SIZE]; /* the machine that was let in */
	uint32_t node;                       /* which one it became; 0: none yet */
};

/* ---- opening ---- */

static int listen_on(uint16_t port)
{
	const struct sockaddr_in6 all = { .sin6_family = AF_INET6, .sin6_port = htons(port) };
	const struct sockaddr_in all4 = { .sin_family = AF_INET, .sin_port = htons(port) };
	int fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0), on = 1, off = 0;
	const int silent_s = SILENT_S;
	bool has_ipv6 = fd >= 0;

	if (!has_ipv6)
		fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0)
		return -errno;
	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	/* A silent caller takes no other's place. */
	setsockopt(fd, IPPROTO_TCP, TCP_DEFER_ACCEPT, &silent_s, sizeof(silent_s));
	if (has_ipv6)
		setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof(off));
	if (bind(fd, has_ipv6 ? (const struct sockaddr *)&all : (const struct sockaddr *)&all4,
		 has_ipv6 ? sizeof(all) : sizeof(all4)) == 0 &&
	    listen(fd, BACKLOG) == 0)
		return fd;
	close(fd);
	return -EADDRINUSE;
}

static bool find_port(struct porter *porter, struct ctl_error *ret_error)
{
	for (uint16_t i = 0; i < TOKEN_PORTS; i++) {
		porter->token.port = (uint16_t)(TOKEN_PORT_FIRST + i);
		porter->fd = listen_on(porter->token.port);
		if (porter->fd >= 0)
			return true;
	}
	*ret_error = ctl_error_make(
		EXIT_FAILED, "limit",
		"the TCP ports %d to %d are all in use: %d tokens are good at a time, until a "
		"machine has joined by them or their time is over",
		TOKEN_PORT_FIRST, TOKEN_PORT_FIRST + TOKEN_PORTS - 1, TOKEN_PORTS);
	return false;
}

static bool make_token(struct porter *porter, struct ctl_error *ret_error)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	uint8_t pin[CERTIFICATE_PIN_SIZE];

	if (certificate_make_key(&porter->key, &why) < 0 ||
	    certificate_make_own(&porter->key, &porter->certificate, &why) < 0 ||
	    tls_pin(&porter->certificate, pin) < 0 ||
	    getrandom(porter->token.secret, TOKEN_SECRET_SIZE, 0) != TOKEN_SECRET_SIZE) {
		*ret_error = ctl_error_make(EXIT_FAILED, "failed", "no token can be made: %s",
					    buf_str(&why));
		return false;
	}
	memcpy(porter->token.pin, pin, TOKEN_PIN_SIZE);
	token_write(&porter->token, porter->text);
	return true;
}

static bool open_doorway(struct porter *porter, struct ctl_error *ret_error)
{
	int error =
		listener_open(&porter->certificate, &porter->key, &porter->token, &porter->doorway);

	if (error)
		*ret_error = ctl_error_make(EXIT_FAILED, "failed", "nobody can be let in: %s",
					    strerror(-error));
	return !error;
}

bool join_server_open(struct ctl *ctl, const char *root, const struct conf *conf,
		      struct porter **ret, struct ctl_error *ret_error)
{
	struct porter *porter = mem_new(struct porter);

	*porter = (struct porter){ .ctl = ctl, .root = root, .conf = conf, .fd = -1 };
	if (find_port(porter, ret_error) && make_token(porter, ret_error) &&
	    open_doorway(porter, ret_error)) {
		*ret = porter;
		return true;
	}
	join_server_close(porter);
	return false;
}

void join_server_close(struct porter *porter)
{
	if (porter->fd >= 0)
		close(porter->fd);
	listener_close(porter->doorway);
	certificate_wipe(&porter->key);
	buf_free(&porter->certificate);
	explicit_bzero(porter, sizeof(*porter));
	free(porter);
}

const char *join_server_token(const struct porter *porter)
{
	return porter->text;
}

/* ---- one caller ---- */

struct visit {
	struct porter *porter;
	struct tls *tls;
	const Wire__JoinAsk *ask;
	uint64_t end_ms; /* of clock_ms() */
	uint32_t id;
	char why[WHY_SIZE]; /* why it is refused */
	char cluster[64];
};

static bool visit_refuse(struct visit *visit, const char *why)
{
	snprintf(visit->why, sizeof(visit->why), "%s", why);
	return false;
}

static void visit_send_text(struct visit *visit, const char *text, bool refused)
{
	Wire__JoinAnswer answer = WIRE__JOIN_ANSWER__INIT;

	answer.text = (char *)text;
	answer.refused = refused;
	tls_send(visit->tls, FRAME_JOIN_ANSWER, &answer.base, visit->end_ms);
}

/* ---- its identity ---- */

/* The token belongs to the first machine that was let in. */
static bool is_its_token(struct visit *visit, uint8_t ret_pin[CERTIFICATE_PIN_SIZE])
{
	const struct porter *porter = visit->porter;
	_cleanup_(buf_free) struct buf why = { 0 };

	if (certificate_read_request(visit->ask->request.data, visit->ask->request.len, ret_pin,
				     &why))
		return visit_refuse(visit, buf_str(&why));
	if (porter->node && memcmp(porter->guest, ret_pin, CERTIFICATE_PIN_SIZE) != 0)
		return visit_refuse(visit,
				    "another machine has used this token: each is good for one; "
				    "clusterctl token on a node of the cluster makes the next");
	return true;
}

/* ---- what it gets ---- */

static bool visit_sign_request(struct visit *visit, const struct buf *ca, const struct buf *ca_key,
			       struct buf *ret)
{
	const struct certificate_subject subject = {
		.name = visit->ask->name,
		.addresses = (const char *const *)visit->ask->links,
		.addresses_n = visit->ask->n_links,
	};
	_cleanup_(buf_free) struct buf why = { 0 };

	return certificate_sign(ca, ca_key, visit->ask->request.data, visit->ask->request.len,
				&subject, ret, &why) == 0 ||
	       visit_refuse(visit, buf_str(&why));
}

enum { FILES = 8 };

/* All files but corosync.conf, which changes when the machine becomes a node. */
static bool visit_gather_files(struct visit *visit, struct buf files[FILES + 1])
{
	const struct {
		Wire__JoinFile__Kind kind;
		const char *path;
	} kept[] = {
		{ WIRE__JOIN_FILE__KIND__AUTHKEY, "/etc/corosync/authkey" },
		{ WIRE__JOIN_FILE__KIND__SECRET_KEY, visit->porter->conf->secret_key },
		{ WIRE__JOIN_FILE__KIND__CA, "/etc/pki/CA/cacert.pem" },
		{ WIRE__JOIN_FILE__KIND__CA_KEY, CLUSTERD_CONF_DIR "/ca.key" },
		{ WIRE__JOIN_FILE__KIND__QEMU_CA, "/etc/pki/qemu/ca-cert.pem" },
		{ WIRE__JOIN_FILE__KIND__QEMU_CA_KEY, CLUSTERD_CONF_DIR "/qemu-ca.key" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(kept); i++) {
		_cleanup_(freep) char *path = mem_printf("%s%s", visit->porter->root, kept[i].path);
		int error = files_read(path, &files[kept[i].kind]);

		if (!error)
			continue;
		snprintf(visit->why, sizeof(visit->why),
			 "%s cannot be read on that node: %s. Nothing was changed; where keys and "
			 "certificates were made by hand, a node is added by hand: "
			 "clusterctl-node(8), ADDING A NODE BY HAND",
			 kept[i].path, strerror(-error));
		return false;
	}
	return visit_sign_request(visit, &files[WIRE__JOIN_FILE__KIND__CA],
				  &files[WIRE__JOIN_FILE__KIND__CA_KEY],
				  &files[WIRE__JOIN_FILE__KIND__CERTIFICATE]);
}

/* ---- whether it may ---- */

struct view {
	json_t *status, *nodes;
	struct admit_node list[NODES_MAX];
	struct admit_cluster cluster;
};

static void view_free(struct view *view)
{
	json_decref(view->status);
	json_decref(view->nodes);
}

static struct admit_node admit_node_of(const json_t *node)
{
	const json_t *links = json_object_get(node, "ring_links");
	struct admit_node result = {
		.id = (uint32_t)field_number(node, "id"),
		.name = field_text(node, "name"),
		.address = field_text(node, "address"),
		.fresh = field_is(node, "state", "new"),
		.witness = field_true(node, "witness"),
	};

	for (; result.links_n < ARRAY_SIZE(result.links) && result.links_n < json_array_size(links);
	     result.links_n++)
		result.links[result.links_n] =
			json_string_value(json_array_get(links, result.links_n));
	if (!result.links_n)
		result.links[result.links_n++] = result.address;
	return result;
}

static bool visit_fetch_view(struct visit *visit, struct view *view)
{
	const json_t *cluster, *node;
	struct ctl_error error = { 0 };
	size_t i;

	if (!ctl_ask_object(visit->porter->ctl, ctl_request("status"), &view->status, &error) ||
	    !ctl_ask_list(visit->porter->ctl, ctl_request("nodes"), &view->nodes, &error)) {
		visit_refuse(visit, error.text);
		ctl_error_free(&error);
		return false;
	}
	cluster = json_object_get(view->status, "cluster");
	view->cluster = (struct admit_cluster){
		.name = field_text(cluster, "name"),
		.version = field_text(json_object_get(view->status, "node"), "version"),
		.protocol_min = frame_protocols.min,
		.protocol_max = frame_protocols.max,
		.feature_level = (uint32_t)field_number(cluster, "feature_level"),
		.links_n = ARRAY_SIZE(view->list[0].links),
		.network = field_text(cluster, "migration_network"),
		.nodes = view->list,
	};
	json_array_foreach(view->nodes, i, node) {
		struct admit_node *to = &view->list[view->cluster.nodes_n];

		/* A replaced node has given up its place and its addresses. */
		if (view->cluster.nodes_n == NODES_MAX || field_true(node, "replaced"))
			continue;
		*to = admit_node_of(node);
		view->cluster.nodes_n++;
		if (to->links_n < view->cluster.links_n)
			view->cluster.links_n = to->links_n;
	}
	return true;
}

/* Nodes are added one at a time, and the last one may only just have come. */
static bool visit_await_stable_ring(struct visit *visit, struct view *view)
{
	uint64_t end_ms = clock_ms() + SETTLE_MS;

	while (!tls_is_over(visit->tls) && visit_fetch_view(visit, view)) {
		const json_t *cluster = json_object_get(view->status, "cluster");

		if (!*field_text(json_object_get(cluster, "ring"), "why") || clock_ms() >= end_ms)
			return true;
		view_free(view);
		*view = (struct view){ 0 };
		clock_sleep(LOOK_MS / 4);
	}
	return false;
}

/* only_ask: nothing is changed, but refusals are the same. */
static bool visit_add_node(struct visit *visit, const char *name, bool only_ask)
{
	json_t *links = json_array(), *verdict = NULL, *command;
	struct ctl_error error = { 0 };

	for (size_t i = 0; i < visit->ask->n_links; i++)
		json_array_append_new(links, json_string(visit->ask->links[i]));
	command = json_pack("{s:{s:s,s:s,s:o}}", "node_add", "name", name, "address",
			    visit->ask->links[0], "ring_links", links);
	if (*visit->ask->replaces)
		json_object_set_new(json_object_get(command, "node_add"), "replaces",
				    json_string(visit->ask->replaces));
	if (!ctl_change(visit->porter->ctl,
			json_pack("{s:s,s:b,s:o}", "do", "command", "plan", only_ask, "command",
				  command),
			&verdict, &error)) {
		visit_refuse(visit, error.text);
		ctl_error_free(&error);
		return false;
	}
	visit->id = (uint32_t)field_number(verdict, "record");
	json_decref(verdict);
	return visit->id || only_ask ||
	       visit_refuse(visit, "the cluster did not say which id this node has");
}

/*
 * Whether the machine may be added under that name, or has been: visit->id. view: for view_free().
 */
static enum admission visit_check_admission(struct visit *visit, const char *name,
					    struct view *view)
{
	const Wire__JoinAsk *ask = visit->ask;
	const struct join_request applicant = {
		.name = name,
		.links = (const char *const *)ask->links,
		.links_n = ask->n_links,
		.addresses = (const char *const *)ask->addresses,
		.addresses_n = ask->n_addresses,
		.version = ask->version,
		.protocol_min = ask->protocol_min,
		.protocol_max = ask->protocol_max,
		.feature_max = ask->feature_max,
		.known_as = visit->porter->node,
		.replaces = ask->replaces,
	};

	if (!visit_await_stable_ring(visit, view))
		return ADMIT_NO;
	text_copy(visit->cluster, sizeof(visit->cluster), view->cluster.name);
	if (!json_is_object(json_object_get(json_object_get(view->status, "cluster"), "ring"))) {
		visit_refuse(visit,
			     "corosync.conf of this cluster is kept by hand, so a node is added "
			     "by hand: clusterctl-node(8), ADDING A NODE BY HAND");
		return ADMIT_NO;
	}
	return admit(&applicant, &view->cluster, &visit->id, visit->why, sizeof(visit->why));
}

/* Gathers the files first: a node that is added and gets no files would keep all others out. */
static bool visit_admit(struct visit *visit, const uint8_t pin[CERTIFICATE_PIN_SIZE],
			struct buf files[FILES + 1])
{
	_cleanup_(view_free) struct view view = { 0 };
	enum admission admission = visit_check_admission(visit, visit->ask->name, &view);

	if (admission == ADMIT_NO || !visit_gather_files(visit, files) ||
	    (admission == ADMIT_NEW && !visit_add_node(visit, visit->ask->name, false)))
		return false;
	memcpy(visit->porter->guest, pin, CERTIFICATE_PIN_SIZE);
	visit->porter->node = visit->id;
	return true;
}

/* ---- the precheck ---- */

static bool visit_send_host(void *context, const Wire__JoinHost *host)
{
	const struct visit *visit = context;
	Wire__JoinAnswer answer = WIRE__JOIN_ANSWER__INIT;

	answer.host = (Wire__JoinHost *)host;
	return tls_send(visit->tls, FRAME_JOIN_ANSWER, &answer.base, visit->end_ms) == 0;
}

static void visit_send_findings(struct visit *visit, const json_t *others)
{
	Wire__JoinAnswer answer = WIRE__JOIN_ANSWER__INIT;
	struct ctl_error error = { 0 };

	visit_send_text(visit, "the nodes of the cluster look at themselves", false);
	if (!precheck_ask(visit->porter->ctl, others, visit_send_host, visit, &error)) {
		visit_refuse(visit, error.text);
		ctl_error_free(&error);
		return;
	}
	answer.cluster = visit->cluster;
	tls_send(visit->tls, FRAME_JOIN_ANSWER, &answer.base, visit->end_ms);
}

/* Reports whether the machine would be let in, and the nodes' facts; the token stays valid. */
static void visit_run_precheck(struct visit *visit)
{
	_cleanup_(view_free) struct view view = { 0 };
	const Wire__JoinAsk *ask = visit->ask;
	enum admission admission = visit_check_admission(visit, ask->look_as, &view);
	json_t *node;
	size_t i;

	if (admission == ADMIT_NO ||
	    (admission == ADMIT_NEW && !visit_add_node(visit, ask->look_as, true)))
		return;
	/* The node that it replaces is not compared with it. */
	json_array_foreach(view.nodes, i, node)
		if (field_is(node, "name", ask->replaces)) {
			json_array_remove(view.nodes, i);
			break;
		}
	visit_send_findings(visit, view.nodes);
}

/* ---- what all others get ---- */

/* Why not all nodes know the new one yet, for the caller to free; NULL: they do. */
static char *not_in_force(struct visit *visit)
{
	struct ctl_error error = { 0 };
	json_t *node = NULL, *status = NULL;
	char *why = NULL;

	if (!ctl_ask_object(visit->porter->ctl,
			    json_pack("{s:s,s:s}", "do", "node", "name", visit->ask->name), &node,
			    &error) ||
	    !ctl_ask_object(visit->porter->ctl, ctl_request("status"), &status, &error)) {
		why = mem_strdup(error.text);
		ctl_error_free(&error);
	} else if (!field_true(json_object_get(node, "ring_file"), "in_force")) {
		why = mem_strdup(field_text(
			json_object_get(json_object_get(status, "cluster"), "ring"), "why"));
	}
	json_decref(node);
	json_decref(status);
	return why;
}

/*
 * Each node gets a new corosync.conf when a node is added. Corosync on the new node may start only
 * when all nodes know of it: it would break the ring for the others.
 */
static bool read_corosync_conf(struct visit *visit, struct buf *ret)
{
	_cleanup_(freep) char *path =
		mem_printf("%s/etc/corosync/corosync.conf", visit->porter->root);
	char *why;

	visit_send_text(visit, "waiting until Corosync on all nodes knows this machine", false);
	while ((why = not_in_force(visit)) && clock_ms() < visit->end_ms) {
		free(why);
		/* Disconnected; the same machine may be calling again. */
		if (tls_is_over(visit->tls))
			return false;
		clock_sleep(LOOK_MS / 4);
	}
	if (!why && files_read(path, ret) == 0 && corosync_conf_read_node(buf_str(ret), visit->id))
		return true;
	snprintf(visit->why, sizeof(visit->why),
		 "the cluster has added this machine, but not all of its nodes know it yet%s%s: "
		 "put that right, then join again",
		 why && *why ? ": " : "", why ? why : "");
	free(why);
	return false;
}

/* ---- the visit ---- */

static void hand_over(struct visit *visit, const struct buf files[FILES + 1])
{
	Wire__JoinAnswer answer = WIRE__JOIN_ANSWER__INIT;
	Wire__JoinFile all[FILES], *list[FILES];

	for (size_t i = 0; i < FILES; i++) {
		const struct buf *file = &files[i + 1];

		all[i] = (Wire__JoinFile)WIRE__JOIN_FILE__INIT;
		all[i].kind = (Wire__JoinFile__Kind)(i + 1);
		all[i].body = (ProtobufCBinaryData){ file->len, file->data };
		list[i] = &all[i];
	}
	answer.cluster = visit->cluster;
	answer.node = visit->id;
	answer.n_files = FILES;
	answer.files = list;
	tls_send(visit->tls, FRAME_JOIN_ANSWER, &answer.base, visit->end_ms);
}

static void visit_answer(struct visit *visit)
{
	struct buf files[FILES + 1] = { 0 };
	uint8_t pin[CERTIFICATE_PIN_SIZE];

	if (is_its_token(visit, pin)) {
		if (*visit->ask->look_as)
			visit_run_precheck(visit);
		else if (visit_admit(visit, pin, files) &&
			 read_corosync_conf(visit, &files[WIRE__JOIN_FILE__KIND__COROSYNC_CONF]))
			hand_over(visit, files);
	}
	if (*visit->why)
		visit_send_text(visit, visit->why, true);
	for (size_t i = 0; i < ARRAY_SIZE(files); i++)
		certificate_wipe(&files[i]);
}

/* Serves callers with the secret one at a time, since each changes what the next one finds. */
static void server_serve_caller(struct porter *porter)
{
	struct listener_caller *caller = listener_next(porter->doorway);
	struct visit visit = { .porter = porter, .end_ms = clock_ms() + GUEST_MS };

	if (!caller)
		return;
	visit.tls = caller->tls;
	visit.ask = caller->ask;
	visit_answer(&visit);
	listener_caller_free(caller);
}

/* ---- all the time ---- */

/* Then the token has done its work. */
static bool has_joined(struct porter *porter)
{
	struct ctl_error error = { 0 };
	json_t *nodes = NULL;
	const json_t *node;
	bool joined = false;
	size_t i;

	if (!porter->node)
		return false;
	if (!ctl_ask_list(porter->ctl, ctl_request("nodes"), &nodes, &error))
		ctl_error_free(&error);
	json_array_foreach(nodes, i, node)
		joined |= field_number(node, "id") == porter->node && field_is(node, "state", "up");
	json_decref(nodes);
	return joined;
}

void join_server_serve(struct porter *porter, uint64_t end_ms)
{
	struct pollfd at[] = { { .fd = listener_fd(porter->doorway), .events = POLLIN },
			       { .fd = porter->fd, .events = POLLIN } };

	while (clock_ms() < end_ms && !has_joined(porter)) {
		int left_ms = clock_until(end_ms);

		if (poll(at, ARRAY_SIZE(at), left_ms < LOOK_MS ? left_ms : LOOK_MS) <= 0)
			continue;
		if (at[1].revents)
			listener_accept(porter->doorway, porter->fd);
		if (at[0].revents)
			server_serve_caller(porter);
	}
}
