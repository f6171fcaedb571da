/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/loop_private.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include <systemd/sd-daemon.h>

#include "base/cleanup.h"
#include "clusterd/core/signs_of_life.h"
#include "clusterd/core/state/record.h"
#include "clusterd/log.h"
#include "clusterd/peers.h"
#include "clusterd/secrets.h"
#include "process/clock.h"
#include "wire/message.h"

enum { LEAVE_MS = 5500, LEAVE_HARD_S = 6 };

/* ---------------------------------------------------------------- the end */

void loop_end(struct loop *loop, int exit)
{
	if (loop->ended)
		return;
	loop->ended = true;
	loop->exit = exit;
	qb_loop_stop(loop->runtime.loop);
}

static void on_fatal(void *context, const char *why)
{
	struct loop *loop = context;

	log_error("fatal reason=\"%s\"", why);
	loop_end(loop, LOOP_EXIT_FAILED);
}

static void loop_leave(struct loop *loop, const struct update *update)
{
	const char *why = update->leave_why ? update->leave_why : "";

	switch (update->leave) {
	case LEAVE_NO:
		return;
	case LEAVE_CLEAN:
		log_info("leaving reason=\"%s\"", why);
		loop_end(loop, LOOP_EXIT_CLEAN);
		return;
	case LEAVE_RESYNC:
		log_error("leaving to rejoin reason=\"%s\"", why);
		loop_end(loop, LOOP_EXIT_AGAIN);
		return;
	case LEAVE_DAMAGED:
		log_error("leaving, the store is set aside reason=\"%s\"", why);
		loop->damaged = true;
		loop_end(loop, LOOP_EXIT_AGAIN);
		return;
	}
}

/* ---------------------------------------------------------------- carrying out */

static void loop_submit_writes(struct loop *loop, struct update *update)
{
	int error;

	if (update->persists_n == 0)
		return;
	error = store_submit(loop->store, update->persists, update->persists_n,
			     update->persist_seq);
	update->persists = NULL;
	update->persists_n = update->persists_cap = 0;
	loop_disk_submitted(loop, update->persist_seq);
	if (error) {
		log_error("store full reason=\"the disk cannot keep up\"");
		loop_end(loop, LOOP_EXIT_STORE);
	}
}

static void on_gather(void *context, bool on)
{
	struct loop *loop = context;

	if (loop->store)
		store_gather(loop->store, on);
}

/* The request then holds the secret in clear; agents_ask wipes it. A sentence for each failure. */
static int open_secret(struct loop *loop, const struct ask *ask, char *why, size_t size)
{
	_cleanup_(secrets_freep) struct secrets *seal = NULL;
	const ProtobufCBinaryData *sealed = ask->sealed;
	bool is_fence = ask->request->body_case == WIRE__AGENT_REQUEST__BODY_FENCE;
	ProtobufCBinaryData *clear =
		is_fence ? &ask->request->fence->secret : &ask->request->volume->secret;
	char volume[SEAL_NAME_SIZE];
	const char *name = is_fence ? ask->sealed_name : volume;
	int error;

	assert(is_fence || ask->request->body_case == WIRE__AGENT_REQUEST__BODY_VOLUME);
	secrets_name_volume(ask->sealed_name, volume);
	snprintf(why, size, "The key file %s cannot be read", loop->conf->secret_key);
	error = secrets_load(loop->conf->secret_key, &seal, why, size);
	if (error)
		return error;
	error = secrets_open(seal, name, sealed->data, sealed->len, &clear->data, &clear->len);
	if (error)
		snprintf(why, size,
			 "The secret of %s cannot be decrypted, because %s is not the key it was "
			 "encrypted with: copy the key from another node of the cluster",
			 name, loop->conf->secret_key);
	return error;
}

/* An order about a volume goes on all the same: letting it go needs no password. */
static bool goes_without(struct loop *loop, struct ask *ask, const char *why)
{
	if (ask->agent != AGENT_VOLUME)
		return false;
	log_error("volume name=%s no-secret reason=\"%s\"", ask->sealed_name, why);
	wire_set(&ask->request->volume->no_secret, why);
	agents_ask(loop->agents, ask->id, ask->agent, ask->deadline_ms, steal_ptr(ask->request));
	return true;
}

static void carry_ask(struct loop *loop, struct ask *ask)
{
	const ProtobufCBinaryData *sealed = ask->sealed;
	char why[LOOP_WHY_SIZE], text[LOOP_WHY_SIZE + 100];

	if (sealed && sealed->len > 0 && open_secret(loop, ask, why, sizeof(why)) < 0) {
		if (goes_without(loop, ask, why))
			return;
		log_error("fence ask=%" PRIu64 " not-possible reason=\"%s\"", ask->id, why);
		snprintf(text, sizeof(text), "on %s: %s",
			 node_name(core_state(loop->core), loop->node), why);
		wire_free(steal_ptr(ask->request));
		agents_refuse(loop->agents, ask->id, ask->agent, text);
		return;
	}
	agents_ask(loop->agents, ask->id, ask->agent, ask->deadline_ms,
		   steal_ptr(ask->request));
}

static void set_deadline(struct loop *loop, uint64_t at_ms)
{
	const struct itimerspec when = {
		.it_value = { .tv_sec = (time_t)(at_ms / 1000),
			      .tv_nsec = (long)(at_ms % 1000) * 1000000 },
	};

	if (at_ms == loop->deadline_ms)
		return;
	loop->deadline_ms = at_ms;
	timerfd_settime(loop->deadline_fd, TFD_TIMER_ABSTIME, &when, NULL);
}

static void tell_beating(struct loop *loop, const struct update *update)
{
	int error = update->beats ? selffence_files_tell(loop->selffence, update->beats) : 0;

	if (!error)
		return;
	log_error("fatal reason=\"files in %s cannot be written: %s\"", loop->conf->run_dir,
		  strerror(-error));
	loop_end(loop, LOOP_EXIT_FAILED);
}

static void on_sign_of_life(void *context);

static void loop_carry_out_update(struct loop *loop, struct update *update)
{
	loop_submit_writes(loop, update);
	if (update->frames_n)
		process_group_send(loop->group, update->frames, update->frames_n);
	tell_beating(loop, update);
	for (size_t i = 0; i < update->cancels_n; i++)
		agents_cancel(loop->agents, update->cancels[i]);
	for (size_t i = 0; i < update->asks_n; i++)
		carry_ask(loop, &update->asks[i]);
	for (size_t i = 0; i < update->answers_n; i++)
		if (!hook_take_answer(loop->hook, update->answers[i].tag,
				      update->answers[i].verdict))
			control_answer(loop->operator, update->answers[i].tag,
				       update->answers[i].verdict);
	/* The others miss a daemon only after its first sign. */
	if (update->opened)
		runtime_timer_arm(&loop->runtime, &loop->life_timer, 0, on_sign_of_life, loop);
	set_deadline(loop, update->deadline_ms);
	loop_leave(loop, update);
}

static const char *event_name(enum event_kind kind)
{
	static const char *const names[] = {
		[EVENT_TICK] = "tick",
		[EVENT_VIEW] = "view",
		[EVENT_FRAME] = "frame",
		[EVENT_PERSISTED] = "persisted",
		[EVENT_AGENT_UP] = "agent-up",
		[EVENT_AGENT_DOWN] = "agent-down",
		[EVENT_AGENT_NEWS] = "agent-news",
		[EVENT_AGENT_REPLY] = "agent-reply",
		[EVENT_CLIENT] = "client",
		[EVENT_LEAVE] = "leave",
		[EVENT_LOAD_SEEDS] = "load-seeds",
		[EVENT_SIGN_OF_LIFE] = "sign-of-life",
	};

	return kind < ARRAY_SIZE(names) ? names[kind] : "unknown";
}

static void on_settled(void *context)
{
	struct loop *loop = context;

	runtime_timer_fired(&loop->settle_timer);
	event_log_waiting(loop->tell);
}

static void loop_publish_events(struct loop *loop)
{
	bool news;

	control_stepped(loop->operator);
	log_gather();
	news = event_log_step(loop->tell, loop->core);
	log_write_gathered();
	if (news)
		control_news(loop->operator);
	if (event_log_is_waiting(loop->tell) && !loop->settle_timer.handle)
		runtime_timer_arm(&loop->runtime, &loop->settle_timer, TELL_SETTLE_MS, on_settled,
				  loop);
}

/* For how long nothing could be decided here, from the first of the views that closed the epoch. */
static void note_gap(struct loop *loop, const struct event *event)
{
	if (event->kind == EVENT_VIEW && !event->view.ring_only && !loop->view_us)
		loop->view_us = clock_us();
	if (!loop->update.opened || !loop->view_us)
		return;
	log_info("epoch opened after_view_us=%" PRIu64, clock_us() - loop->view_us);
	loop->view_us = 0;
}

static bool send_survey(void *context, uint16_t type, const ProtobufCMessage *body)
{
	struct loop *loop = context;
	struct frame_header header;
	struct buf frame = { 0 };

	if (!loop->core || !core_frame_header(loop->core, type, &header))
		return false;
	if (frame_encode(&header, body, &frame) < 0) {
		buf_free(&frame);
		return false;
	}
	process_group_send(loop->group, &frame, 1);
	return true;
}

static const char *cluster_of(void *context)
{
	struct loop *loop = context;
	const Wire__Cluster *cluster = state_cluster(core_state(loop->core));

	return cluster ? cluster->uuid : "";
}

static void add_peers(void *context, Wire__Survey *survey)
{
	const struct loop *loop = context;
	struct core_standing standing;

	core_standing(loop->core, &standing);
	peers_add(core_state(loop->core), standing.members, store_node(loop->store), survey);
}

static uint32_t loop_own_node(void *context)
{
	struct loop *loop = context;

	return store_node(loop->store);
}

static void on_survey_news(void *context)
{
	struct loop *loop = context;

	control_news(loop->operator);
}

/* Frames that the core knows nothing of. */
static bool is_of_survey(struct loop *loop, const struct event *event)
{
	return event->kind == EVENT_FRAME &&
	       (event->frame.header->type == FRAME_SURVEY ||
		event->frame.header->type == FRAME_SEEN) &&
	       (!core_is_from_member(loop->core, &event->frame) ||
		control_hear_clock(loop->operator, &event->frame) ||
		history_hear(loop->history, &event->frame, loop->node, clock_wall_ms()) ||
		cluster_query_hear(loop->survey, &event->frame));
}

/* Its first requests wait for a ring that has formed (agents/corosync/token_watch.h). */
static void need_token_watcher(struct loop *loop)
{
	struct core_standing standing;

	if (loop->token_watcher)
		return;
	core_standing(loop->core, &standing);
	if (standing.open)
		loop->token_watcher = token_watcher_new(&loop->runtime, loop->conf->agent_dir);
}

static void on_event(void *context, struct event *event)
{
	struct loop *loop = context;
	uint64_t begun = clock_ms();

	if (!loop->core || loop->ended || is_of_survey(loop, event))
		return;
	if (event->kind == EVENT_AGENT_NEWS &&
	    event->news->body_case == WIRE__AGENT_NEWS__BODY_USAGE) {
		control_hear_usage(loop->operator, event->news->usage);
		return;
	}
	assert(!loop->stepping);
	loop->stepping = true;
	event->now_ms = clock_ms();
	event->wall_ms = clock_wall_ms();
	event->utc_offset_s = runtime_utc_offset_s(event->wall_ms);
	core_step(loop->core, event, &loop->update);
	note_gap(loop, event);
	loop_carry_out_update(loop, &loop->update);
	update_reset(&loop->update);
	loop->stepping = false;
	loop_publish_events(loop);
	need_token_watcher(loop);
	log_stall_end(begun, event_name(event->kind));
}

/* ---------------------------------------------------------------- what wakes the loop */

static int32_t on_deadline(int32_t fd, int32_t revents, void *context)
{
	struct loop *loop = context;
	struct event event = { .kind = EVENT_TICK };
	uint64_t count;

	if (read(loop->deadline_fd, &count, sizeof(count)) != sizeof(count))
		return 0;
	loop->deadline_ms = 0;
	on_event(loop, &event);
	return 0;
}

int32_t loop_on_durable(int32_t fd, int32_t revents, void *context)
{
	struct loop *loop = context;
	struct event event = { .kind = EVENT_PERSISTED };
	char why[LOOP_WHY_SIZE];

	if (store_poll(loop->store, &event.persisted, why, sizeof(why)) < 0) {
		log_error("store failed reason=\"%s\"", why);
		loop_disk_fail(loop, why);
		return 0;
	}
	if (event.persisted > loop->durable) {
		loop->durable = event.persisted;
		on_event(loop, &event);
	}
	control_store_told(loop->operator);
	return 0;
}

static void on_leave_time(void *context)
{
	struct loop *loop = context;

	runtime_timer_fired(&loop->leave_timer);
	log_warning("leaving reason=\"not acknowledged by a majority within %d ms\"", LEAVE_MS);
	loop_end(loop, LOOP_EXIT_CLEAN);
}

/* A disk that hangs must not hold the process: systemd would kill it, and that is no leave. */
static void on_alarm(int number)
{
	_exit(LOOP_EXIT_CLEAN);
}

static int32_t on_stop_signal(int32_t number, void *context)
{
	struct loop *loop = context;
	struct event event = { .kind = EVENT_LEAVE };

	log_notice("stopping signal=%d", number);
	sd_notify(0, "STOPPING=1\nSTATUS=Leaving the cluster");
	if (loop->leaving || !loop->core) {
		loop_end(loop, LOOP_EXIT_CLEAN);
		return 0;
	}
	loop->leaving = true;
	signal(SIGALRM, on_alarm);
	alarm(LEAVE_HARD_S);
	runtime_timer_arm(&loop->runtime, &loop->leave_timer, LEAVE_MS, on_leave_time, loop);
	on_event(loop, &event);
	return 0;
}

static int32_t on_usr1(int32_t number, void *context)
{
	int error = log_write_blackbox();

	log_notice("blackbox result=\"%s\"", error ? strerror(-error) : "written");
	return 0;
}

/* Nothing is read anew: what can change while it runs are settings of the cluster. */
static int32_t on_hup(int32_t number, void *context)
{
	log_notice("reload ignored: restart clusterd after editing clusterd.conf");
	return 0;
}

static void on_watchdog(void *context)
{
	struct loop *loop = context;

	runtime_timer_fired(&loop->watchdog_timer);
	sd_notify(0, "WATCHDOG=1");
	runtime_timer_arm(&loop->runtime, &loop->watchdog_timer, loop->watchdog_ms, on_watchdog,
			  loop);
}

static void on_sign_of_life(void *context)
{
	struct loop *loop = context;
	struct event event = { .kind = EVENT_SIGN_OF_LIFE };

	runtime_timer_fired(&loop->life_timer);
	runtime_timer_arm(&loop->runtime, &loop->life_timer, SIGN_OF_LIFE_MS, on_sign_of_life,
			  loop);
	on_event(loop, &event);
}

static void on_running(void *context)
{
	struct loop *loop = context;

	runtime_timer_fired(&loop->running_timer);
	sd_notify(0, "READY=1\nSTATUS=Waiting for Corosync");
	log_info("running");
}

/* ---------------------------------------------------------------- life */

static void watch_signals(struct loop *loop)
{
	const struct {
		int number;
		qb_loop_signal_dispatch_fn call;
	} all[] = { { SIGTERM, on_stop_signal }, { SIGINT, on_stop_signal }, { SIGUSR1, on_usr1 },
		    { SIGHUP, on_hup } };

	signal(SIGPIPE, SIG_IGN);
	for (size_t i = 0; i < ARRAY_SIZE(all); i++)
		qb_loop_signal_add(loop->runtime.loop, QB_LOOP_HIGH, all[i].number, loop,
				   all[i].call, &loop->signals[i]);
}

static void watch_service(struct loop *loop)
{
	uint64_t usec = 0;

	runtime_timer_arm(&loop->runtime, &loop->running_timer, 0, on_running, loop);
	runtime_timer_arm(&loop->runtime, &loop->life_timer, SIGN_OF_LIFE_MS, on_sign_of_life,
			  loop);
	if (sd_watchdog_enabled(0, &usec) <= 0)
		return;
	loop->watchdog_ms = usec / 2000;
	runtime_timer_arm(&loop->runtime, &loop->watchdog_timer, 0, on_watchdog, loop);
}

static bool is_behind(void *context)
{
	const struct loop *loop = context;

	return !loop->group || process_group_is_behind(loop->group);
}

static int loop_set_up(struct loop *loop, char *why, size_t size)
{
	static const struct cluster_query_ops ops = { send_survey, cluster_of, loop_own_node,
						      add_peers, on_survey_news };
	static const struct history_ops history_ops = { send_survey, on_survey_news };
	struct control_config config = {
		.run_dir = loop->conf->run_dir,
		.secret_key = loop->conf->secret_key,
		.agent_dir = loop->conf->agent_dir,
		.libvirt_uri = loop->conf->libvirt_uri,
		.read_all = loop->conf->read_all,
		.boot_id = loop->boot_id,
		.is_behind = is_behind,
		.send = send_survey,
		.context = loop,
	};
	uint32_t node = store_node(loop->store);
	int error;

	loop->deadline_fd = timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK | TFD_CLOEXEC);
	if (loop->deadline_fd < 0)
		return -errno;
	error = qb_loop_poll_add(loop->runtime.loop, QB_LOOP_HIGH, loop->deadline_fd, POLLIN, loop,
				 on_deadline);
	config.survey = loop->survey = cluster_query_new(&loop->runtime, loop->conf->agent_dir,
							 loop->conf->state_dir, &ops, loop);
	if (!error)
		error = history_new(&loop->runtime, loop->conf->state_dir, &history_ops, loop,
				    &loop->history);
	if (error)
		return error;
	config.history = loop->history;
	error = control_new(&loop->runtime, &config, &loop->operator);
	if (!error)
		error = hook_new(&loop->runtime, loop->conf->run_dir, &loop->hook);
	if (error == -EADDRINUSE) {
		snprintf(why, size, "Another clusterd with a different state_dir is already using "
			 "%s: stop it first, or give this one its own run_dir",
			 loop->conf->run_dir);
		return error;
	}
	if (error) {
		snprintf(why, size, "The sockets in %s cannot be created: %s", loop->conf->run_dir,
			 strerror(-error));
		return error;
	}
	loop->agents = agents_new(&loop->runtime, loop->conf->agent_dir, loop->conf->libvirt_uri,
				  loop->conf->secret_key);
	loop->selffence = selffence_files_new(&loop->runtime, loop->conf->run_dir);
	if (node) {
		error = loop_start_core(loop, node, why, size);
		if (error)
			return error;
	}
	loop->group = process_group_new(&loop->runtime, loop_on_node_known, loop);
	watch_signals(loop);
	watch_service(loop);
	return 0;
}

static void loop_tear_down(struct loop *loop)
{
	char why[LOOP_WHY_SIZE];

	/* Leaving the group comes first: the others need not wait for our disk. */
	process_group_free(loop->group);
	agents_free(loop->agents);
	token_watcher_free(loop->token_watcher);
	selffence_files_free(loop->selffence);
	cluster_query_free(loop->survey);
	hook_free(loop->hook);
	control_free(loop->operator);
	store_close(loop->store);
	history_free(loop->history);
	event_log_free(loop->tell);
	update_reset(&loop->update);
	core_free(loop->core);
	if (loop->deadline_fd >= 0)
		close(loop->deadline_fd);
	qb_loop_destroy(loop->runtime.loop);
	if (loop->damaged && loop_set_aside(loop->conf->state_dir, why, sizeof(why)) < 0)
		log_error("store reason=\"%s\"", why);
}

int loop_run(const struct conf *conf, struct store *store)
{
	struct loop loop = {
		.conf = conf,
		.store = store,
		.deadline_fd = -1,
		.boot_id = runtime_random(),
		.exit = LOOP_EXIT_CLEAN,
	};
	char why[LOOP_WHY_SIZE] = "";
	int error;

	update_init(&loop.update);
	loop.runtime = (struct runtime){ qb_loop_create(), on_event, on_fatal, on_gather, &loop };
	error = loop_set_up(&loop, why, sizeof(why));
	if (error) {
		log_error("fatal reason=\"%s\"", why[0] ? why : strerror(-error));
		loop.exit = loop_exit_of(error, LOOP_EXIT_FAILED);
	} else
		qb_loop_run(loop.runtime.loop);
	loop_tear_down(&loop);
	log_info("stopped exit=%d", loop.exit);
	return loop.exit;
}
