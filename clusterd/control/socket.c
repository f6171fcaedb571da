/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/private.h"

#include <errno.h>
#include <malloc.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/control/words.h"
#include "clusterd/core/backup/test_boot.h"
#include "clusterd/core/keys/rekey.h"
#include "clusterd/core/maintain/maintenance.h"
#include "clusterd/core/outside/outside.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/log.h"
#include "clusterd/store/backup.h"
#include "messages/cluster.h"
#include "process/clock.h"
#include "wire/grantee.h"

enum { ACCEPTS_A_TURN = 16, CHECK_MS = 1000, SAMPLE_MS = HISTORY_SAMPLE_MS };

/* ---------------------------------------------------------------- what clients are shown */

struct read_source control_read_source(struct control *operator)
{
	const struct control_config *config = &operator->config;

	return (struct read_source){
		.core = operator->core,
		.node = operator->node,
		.wall_ms = clock_wall_ms(),
		.closed_ms = operator->closed_ms,
		.unseen_ms = operator->unseen_ms,
		.survey = config->survey,
		.behind = config->is_behind && config->is_behind(config->context),
		.overview = operator->overview,
		.history = config->history,
		.tally = &operator->tally,
		.usage = &operator->usage,
		.clients_n = operator->clients_n,
		.outlook = &operator->outlook,
		.clocks = &operator->clocks,
	};
}

static void on_overview(void *context)
{
	struct control *operator= context;
	const struct read_source source = control_read_source(operator);

	runtime_timer_fired(&operator->overview_timer);
	if (overview_work(operator->overview, &source))
		control_news(operator);
	control_wake_overview(operator);
}

void control_wake_overview(struct control *operator)
{
	uint64_t in_ms;

	if (overview_is_due(operator->overview, &in_ms))
		runtime_timer_arm(operator->runtime, &operator->overview_timer, in_ms, on_overview,
				  operator);
}

static void tell_clock(const struct control_config *config)
{
	Wire__Survey survey = WIRE__SURVEY__INIT;

	survey.subject = WIRE__SURVEY__SUBJECT__DRILL;
	survey.clock_ms = clock_wall_ms();
	if (config->send)
		config->send(config->context, FRAME_SURVEY, &survey.base);
}

bool control_hear_clock(struct control *operator, const struct event_frame *frame)
{
	const Wire__Survey *survey = (const void *)frame->body;

	if (frame->header->type != FRAME_SURVEY || !survey->clock_ms)
		return false;
	node_clocks_hear(&operator->clocks, frame->sender, survey->clock_ms, clock_ms());
	return true;
}

static void on_sample(void *context)
{
	struct control *operator= context;
	const struct read_source source = control_read_source(operator);
	const struct view_source view = read_view_source(&source, NULL);

	runtime_timer_fired(&operator->sample_timer);
	if (source.history)
		history_sample(source.history, &view);
	tell_clock(&operator->config);
	tally_count(&operator->tally, &view);
	usage_counters_expire(&operator->usage, clock_ms());
	runtime_timer_arm(operator->runtime, &operator->sample_timer, SAMPLE_MS, on_sample,
			  operator);
}

void control_hear_usage(struct control *operator, const Wire__Usage *usage)
{
	usage_counters_hear(&operator->usage, usage, clock_ms());
}

/* ---------------------------------------------------------------- all clients */

/* Without read_access = all, the socket's file admits only those who may have a role. */
static void admit_users(struct control *operator)
{
	const Wire__Grants *grants =
		operator->core ? outside_grants(core_state(operator->core)) : NULL;
	const long *ids = grants ? directory_ids(operator->directory, grants) : NULL;
	struct unix_guest guests[ROLE_ADMINISTRATOR + WIRE_GRANTS_MAX];
	uint64_t digest = digest_bytes(ids, grants ? grants->n_grants * sizeof(*ids) : 0) +
			  (grants ? grants->changed : 0);
	size_t n = 0;
	int error;

	if (operator->config.read_all || digest == operator->admitted)
		return;
	operator->admitted = digest;
	for (; n < ROLE_ADMINISTRATOR; n++)
		guests[n] = (struct unix_guest){ true, unix_socket_group(access_groups[n]) };
	for (size_t i = 0; grants && i < grants->n_grants; i++)
		guests[n++] = (struct unix_guest){ grantee_name(grants->grants[i]->who, "group:"),
						   ids[i] };
	error = unix_socket_admit(operator->path, guests, n);
	if (error < 0)
		log_warning("only administrators can use the socket reason=\"%s\"",
			    strerror(-error));
}

static void name_client(struct client *client)
{
	struct directory *directory = client->operator->directory;
	struct unix_peer *peer = &client->peer;
	const char *name = peer->is_local ? NULL : directory_name(directory, peer->uid);

	if (name)
		snprintf(peer->name, sizeof(peer->name), "%s(%u)", name, peer->uid);
	client->awaits_names = !(peer->trusted && peer->is_local) &&
			       directory_is_asking(directory, peer->uid);
	control_client_listen(client);
}

static void on_names(void *context)
{
	struct control *operator= context;

	admit_users(operator);
	for (struct client *client = operator->clients; client; client = client->next)
		if (client->awaits_names && !client->dead)
			name_client(client);
}

void control_stepped(struct control *operator)
{
	struct core_standing standing;

	core_standing(operator->core, &standing);
	if (operator->open && !standing.open)
		operator->closed_ms = clock_wall_ms();
	operator->open = standing.open;
	for (uint64_t gone = operator->members & ~standing.members; gone; gone &= gone - 1)
		operator->unseen_ms[__builtin_ctzll(gone)] = clock_wall_ms();
	operator->members = standing.members;
	trial_rounds_stepped(operator->trial_rounds, &standing);
	admit_users(operator);
	helpers_want_notifier(operator->helpers,
			      outside_outbox(core_state(operator->core)) ||
				      outside_has_acknowledgements(core_state(operator->core)));
	if (feature_level(core_state(operator->core)) >= FEATURE_REKEY)
		helpers_tend_keys(operator->helpers, operator->config.secret_key,
				  rekey_is_running(core_state(operator->core)));
	helpers_tend_rehearsal(operator->helpers,
			       test_boot_order(core_state(operator->core), operator->node));
	helpers_want_maintainer(operator->helpers, standing.open &&
		maintenance_has_work(maintenance_of(core_state(operator->core)), operator->node));
}

static struct client *waiting_for(struct control *operator, uint64_t tag)
{
	for (struct client *client = operator->clients; client; client = client->next)
		if (client->tag == tag && client->state == WAITING && !client->dead)
			return client;
	return NULL;
}

void control_answer(struct control *operator, uint64_t tag, const Wire__Verdict *verdict)
{
	struct client *client = waiting_for(operator, tag);

	if (client)
		control_client_answer(client, verdict);
}

void control_propose(struct control *operator, Wire__Command *command)
{
	struct event event = { .kind = EVENT_CLIENT, .client = { .command = command } };

	command->request = runtime_random();
	command->time_ms = clock_wall_ms();
	command->node = operator->node;
	command->boot_id = operator->config.boot_id;
	operator->runtime->event(operator->runtime->context, &event);
}

void control_news(struct control *operator)
{
	for (struct client *client = operator->clients; client; client = client->next)
		if (client->state == READING && !client->unsent && !client->dead)
			control_client_go_on(client);
}

void control_store_told(struct control *operator)
{
	for (struct client *client = operator->clients; client; client = client->next)
		if (client->state == COPYING && !client->dead)
			control_client_backed_up(client);
}

static void check_client(struct client *client, uint64_t now)
{
	uint64_t age = now - client->since_ms;

	if (client->unsent && age > OPERATOR_UNREAD_MS) {
		log_info("operator dropped user=%s reason=\"the client does not read its replies\"",
			 client->peer.name);
		control_client_drop(client);
	} else if (client->state == WAITING && age > OPERATOR_ANSWER_MS)
		control_client_refuse(client, "unknown-outcome", MSG_REQUEST_UNANSWERED,
				      OPERATOR_ANSWER_MS / 1000);
	else if (client->state == COPYING && age > OPERATOR_BACKUP_MS) {
		store_backup_cancel(client->operator->store);
		control_client_refuse(client, "not-ready", MSG_BACKUP_SLOW,
				      OPERATOR_BACKUP_MS / 60000);
	} else if (client->state == IDLE && !client->unsent && age > OPERATOR_IDLE_MS)
		control_client_drop(client);
}

static void clients_sweep(void *context)
{
	struct control *operator= context;
	struct client **at = &operator->clients;
	uint64_t now = clock_ms();

	runtime_timer_fired(&operator->check_timer);
	for (struct client *client = operator->clients; client; client = client->next)
		if (!client->dead)
			check_client(client, now);
	while (*at) {
		struct client *client = *at;

		if (client->dead) {
			*at = client->next;
			control_client_free(client);
		} else
			at = &client->next;
	}
	if (operator->clients)
		runtime_timer_arm(operator->runtime, &operator->check_timer, CHECK_MS,
				  clients_sweep, operator);
}

static void add_client(struct control *operator, int fd, const struct unix_peer *peer,
		       const struct access *access, size_t *pool)
{
	struct client *client = mem_new(struct client);

	client->operator = operator;
	client->fd = fd;
	client->unsent_fd = -1;
	client->peer = *peer;
	client->access = access_copy(access);
	client->id = json_null();
	control_client_set_state(client, IDLE);
	client->next = operator->clients;
	operator->clients = client;
	operator->clients_n++;
	client->events = POLLIN;
	if (qb_loop_poll_add(operator->runtime->loop, QB_LOOP_HIGH, fd, client->events, client,
			     control_client_on_event) < 0) {
		client->dead = true;
		runtime_close_fd(&client->fd);
	} else if (pool) {
		client->pool = pool;
		++*pool;
	}
	if (!client->dead)
		name_client(client);
	if (!operator->check_timer.handle)
		runtime_timer_arm(operator->runtime, &operator->check_timer, CHECK_MS,
				  clients_sweep, operator);
}

/* Readers cannot lock operators out, and neither can lock out administrators. */
static bool clients_are_at_limit(const struct control *operator, const size_t *pool)
{
	if (pool == &operator->staff_n)
		return *pool >= CONTROL_STAFF_MAX;
	return operator->clients_n - operator->staff_n >= OPERATOR_CLIENTS_MAX ||
	       (pool && *pool >= CONTROL_UNTRUSTED_MAX);
}

static void client_admit(struct control *operator, int fd, const struct unix_peer *peer)
{
	_cleanup_(freep) char *text = NULL;
	size_t *pool = NULL, gids_n;
	gid_t *gids = unix_socket_peer_groups(fd, &gids_n);
	_cleanup_(access_free) struct access access = access_of_user(peer->uid, gids, gids_n);
	const struct client asking = { .operator = operator, .access = access };
	json_t *full;

	if (!peer->trusted)
		pool = access.is_gate || control_client_role(&asking) >= ROLE_OPERATOR
			       ? &operator->staff_n : &operator->untrusted_n;
	/* Clients that went away only wait for the sweep. */
	if (clients_are_at_limit(operator, pool)) {
		runtime_timer_stop(operator->runtime, &operator->check_timer);
		clients_sweep(operator);
	}
	if (!clients_are_at_limit(operator, pool)) {
		add_client(operator, fd, peer, &access, pool);
		return;
	}
	full = json_pack("{s:n, s:i, s:b, s:b, s:{s:s, s:s}}", "id", "seq", 0, "last", 1, "ok", 0,
			 "error", "code", "limit", "text", MSG_REQUEST_MANY_CLIENTS);
	words_show(full);
	text = json_dumps(full, JSON_COMPACT);
	json_decref(full);
	send(fd, text, strlen(text), MSG_DONTWAIT | MSG_NOSIGNAL);
	runtime_close_fd(&fd);
}

static int32_t on_listener(int32_t fd, int32_t revents, void *context)
{
	struct control *operator= context;
	struct unix_peer peer;
	int client = -1;

	for (int n = 0; n < ACCEPTS_A_TURN; n++) {
		if (unix_socket_accept(operator->listener, operator->group, &peer, &client) < 0)
			break;
		client_admit(operator, client, &peer);
	}
	return 0;
}

/* ---------------------------------------------------------------- strangers' turns */

static struct client *longest_waiting(const struct control *operator)
{
	struct client *longest = NULL;

	for (struct client *client = operator->clients; client; client = client->next)
		if (client->waits_us && !client->dead &&
		    (!longest || client->waits_us < longest->waits_us))
			longest = client;
	return longest;
}

static void on_turn(void *context)
{
	struct control *operator= context;
	struct client *client;

	runtime_timer_fired(&operator->turn_timer);
	while ((client = longest_waiting(operator)) &&
	       rate_limit_wait_us(&operator->turns, clock_us()) == 0)
		control_client_take_turn(client);
	if (client)
		control_wait_turn(operator);
}

void control_wait_turn(struct control *operator)
{
	uint64_t us = rate_limit_wait_us(&operator->turns, clock_us());

	if (!operator->turn_timer.handle)
		runtime_timer_arm(operator->runtime, &operator->turn_timer, us / 1000 + 1,
				  on_turn, operator);
}

/* ---------------------------------------------------------------- life */

/* Requests hold secrets, and JSON leaves copies of its texts behind. */
static void wiping_free(void *memory)
{
	if (memory)
		explicit_bzero(memory, malloc_usable_size(memory));
	free(memory);
}

static void *sure_malloc(size_t size)
{
	return mem_array(size, 1);
}

int control_new(const struct runtime *runtime, const struct control_config *config,
		struct control **ret)
{
	struct control *operator= mem_new(struct control);
	mode_t mode;
	int error;

	json_set_alloc_funcs(sure_malloc, wiping_free);
	operator->runtime = runtime;
	operator->config = *config;
	operator->listener = -1;
	operator->next_tag = 1;
	operator->group = unix_socket_group("clusterd");
	if (config->agent_dir)
		operator->disk_users =
			disk_users_new(runtime, config->agent_dir, config->libvirt_uri);
	mode = config->read_all ? 0666 : operator->group == LOCAL_GROUP_NONE ? 0600 : 0660;
	snprintf(operator->path, sizeof(operator->path), "%s/operator.sock", config->run_dir);
	error = unix_socket_listen(operator->path, mode, operator->group, &operator->listener);
	if (!error)
		error = qb_loop_poll_add(runtime->loop, QB_LOOP_HIGH, operator->listener, POLLIN,
					 operator, on_listener);
	if (error) {
		runtime_close_fd(&operator->listener);
		disk_users_free(operator->disk_users);
		free(operator);
		return error;
	}
	operator->directory = directory_new(runtime, config->agent_dir, on_names, operator);
	admit_users(operator);
	operator->overview = overview_new();
	operator->tally.since_ms = clock_wall_ms();
	if (config->agent_dir) {
		operator->helpers = helpers_new(runtime, config->agent_dir, operator->path);
		operator->trials = trial_queue_new(runtime, config->agent_dir, config->libvirt_uri);
	}
	*ret = operator;
	return 0;
}

void control_set_core(struct control *operator, const struct core * core, uint32_t node)
{
	operator->core = core;
	operator->node = node;
	trial_rounds_free(steal_ptr(operator->trial_rounds));
	if (operator->trials)
		operator->trial_rounds = trial_rounds_new(operator->runtime, operator->trials, core,
							  node, operator);
	runtime_timer_arm(operator->runtime, &operator->sample_timer, SAMPLE_MS, on_sample,
			  operator);
}

void control_set_store(struct control *operator, struct store * store)
{
	operator->store = store;
}

void control_free(struct control *operator)
{
	if (!operator)
		return;
	runtime_timer_stop(operator->runtime, &operator->check_timer);
	runtime_timer_stop(operator->runtime, &operator->turn_timer);
	runtime_timer_stop(operator->runtime, &operator->overview_timer);
	runtime_timer_stop(operator->runtime, &operator->sample_timer);
	qb_loop_poll_del(operator->runtime->loop, operator->listener);
	runtime_close_fd(&operator->listener);
	while (operator->clients) {
		struct client *client = operator->clients;

		operator->clients = client->next;
		control_client_drop(client);
		control_client_free(client);
	}
	disk_users_free(operator->disk_users);
	trial_rounds_free(operator->trial_rounds);
	trial_queue_free(operator->trials);
	control_viewers_free(operator);
	directory_free(operator->directory);
	helpers_free(operator->helpers);
	overview_free(operator->overview);
	outlook_free(&operator->outlook);
	tally_free(&operator->tally);
	usage_counters_free(&operator->usage);
	free(operator);
}
