/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/cpg_private.h"

#include <poll.h>
#include <stdlib.h>

#include "base/mem.h"
#include "clusterd/log.h"
#include "process/clock.h"

/*
 *   ABSENT --connect--> CONNECTED --join--> JOINED
 *      ^                    |                 |
 *      +--- any error ------+-----------------+      after CONNECT_MIN..CONNECT_MAX ms again
 */
enum {
	CONNECT_MIN_MS = 200,
	CONNECT_MAX_MS = 2000,
	DISPATCH_MAX = 10000,	/* messages taken over in one go */
};

static void connect_later(struct process_group *group);

static const struct cpg_name lvm_group_name = { .length = 8, .value = "clusterd" };

uint32_t process_group_ask_node(void)
{
	cpg_model_v1_data_t model = { .model = CPG_MODEL_V1 };
	cpg_handle_t handle;
	uint32_t node = 0;

	if (cpg_model_initialize(&handle, CPG_MODEL_V1, (cpg_model_data_t *)&model, NULL) != CS_OK)
		return 0;
	if (cpg_local_get(handle, &node) != CS_OK)
		node = 0;
	cpg_finalize(handle);
	return node;
}

const struct process_group_counts *process_group_counts(const struct process_group *group)
{
	return &group->counts;
}

static const char *corosync_error_text(cs_error_t error)
{
	switch (error) {
	case CS_ERR_LIBRARY:
		return "corosync is not running";
	case CS_ERR_TRY_AGAIN:
		return "corosync is busy";
	case CS_ERR_ACCESS:
		return "corosync denies access to this user";
	case CS_ERR_QUEUE_FULL:
		return "a queue overflowed";
	case CS_ERR_BAD_HANDLE:
		return "the connection was closed";
	case CS_ERR_SECURITY:
		return "not allowed";
	default:
		return "unexpected error, see corosync(8)";
	}
}

/* ---------------------------------------------------------------- connection */

/* Never by a negative answer to libqb: it would forget the descriptor and still be woken by it. */
static void stop_polling(struct process_group *group)
{
	if (group->polled)
		qb_loop_poll_del(group->runtime->loop, group->fd);
	group->polled = false;
}

static void tear_down(struct process_group *group)
{
	stop_polling(group);
	group->fd = -1;
	if (group->connected)
		cpg_finalize(group->handle);
	group->connected = group->joined = group->broken = false;
	process_group_drop_inbox(group);
	process_group_drop_outbox(group);
	group->members_n = group->ring_n = 0;
	group->members_told = false;
}

void process_group_break_off(struct process_group *group, const char *what, cs_error_t error)
{
	if (group->broken)
		return;
	log_error("corosync lost during=%s error=%d reason=\"%s\"", what, (int)error,
		  corosync_error_text(error));
	group->broken = true;
	connect_later(group);
}

bool process_group_is_behind(const struct process_group *group)
{
	struct pollfd p = { .fd = group->fd, .events = POLLIN };

	return !group->joined || group->broken || group->inbox || poll(&p, 1, 0) != 0;
}

static int32_t on_readable(int32_t fd, int32_t revents, void *context)
{
	struct process_group *group = context;
	cs_error_t error = CS_OK;

	for (int n = 0; n < DISPATCH_MAX && error == CS_OK && !group->broken &&
	     group->inbox_bytes <= GROUP_INBOX_MAX; n++)
		error = cpg_dispatch(group->handle, CS_DISPATCH_ONE_NONBLOCKING);
	/* Corosync would keep what we do not read in memory of its own, without limit. */
	if (group->inbox_bytes > GROUP_INBOX_MAX)
		process_group_break_off(group, "inbox", CS_ERR_QUEUE_FULL);
	else if (error != CS_ERR_TRY_AGAIN && error != CS_OK)
		process_group_break_off(group, "dispatch", error);
	else if (revents & (POLLHUP | POLLERR | POLLNVAL))
		process_group_break_off(group, "poll", CS_ERR_LIBRARY);
	if (group->broken)
		stop_polling(group);
	process_group_work_inbox(group);
	return 0;
}

static cs_error_t open_handle(struct process_group *group)
{
	cpg_model_v1_data_t model = process_group_inbox_model;
	uint32_t node = 0;
	cs_error_t error;

	error = cpg_model_initialize(&group->handle, CPG_MODEL_V1, (cpg_model_data_t *)&model,
				     group);
	if (error != CS_OK)
		return error;
	group->connected = true;
	error = cpg_local_get(group->handle, &node);
	if (error == CS_OK)
		error = cpg_fd_get(group->handle, &group->fd);
	if (error != CS_OK) {
		group->fd = -1;
		return error;
	}
	group->node_known(group->context, node);
	return CS_OK;
}

static cs_error_t connect_and_join(struct process_group *group)
{
	cs_error_t error = CS_OK;

	if (!group->connected)
		error = open_handle(group);
	if (error == CS_OK)
		error = cpg_join(group->handle, &lvm_group_name);
	if (error != CS_OK)
		return error;
	group->joined = true;
	if (qb_loop_poll_add(group->runtime->loop, QB_LOOP_HIGH, group->fd, POLLIN, group,
			     on_readable) < 0)
		return CS_ERR_LIBRARY;
	group->polled = true;
	return CS_OK;
}

static void connect_now(void *context)
{
	struct process_group *group = context;
	uint64_t begun = clock_ms();
	cs_error_t error;

	runtime_timer_fired(&group->connect_timer);
	if (group->broken) {
		tear_down(group);
		if (!group->told_absent)
			process_group_tell_view(group, false);
	}
	error = connect_and_join(group);
	log_stall_end(begun, "corosync-connect");
	if (error == CS_OK) {
		log_info("corosync joined group=%s", lvm_group_name.value);
		group->connect_ms = 0;
		return;
	}
	if (group->connect_ms == 0)
		log_warning("corosync does not answer error=%d reason=\"%s\"", (int)error,
			    corosync_error_text(error));
	/* While a ring forms, joining is refused for a moment; that needs no new connection. */
	if (error != CS_ERR_TRY_AGAIN || !group->connected)
		tear_down(group);
	connect_later(group);
}

static void connect_later(struct process_group *group)
{
	uint64_t wait = group->connect_ms;

	/* The tear-down itself comes at once, so that the core knows. */
	if (group->broken)
		wait = 0;
	else if (wait == 0)
		wait = CONNECT_MIN_MS;
	group->connect_ms = wait * 2 > CONNECT_MAX_MS ? CONNECT_MAX_MS : wait * 2;
	runtime_timer_arm(group->runtime, &group->connect_timer, wait, connect_now, group);
}

struct process_group *process_group_new(const struct runtime *runtime,
					void (*node_known)(void *context, uint32_t node),
					void *context)
{
	struct process_group *group = mem_new(struct process_group);

	group->runtime = runtime;
	group->node_known = node_known;
	group->context = context;
	group->fd = -1;
	group->told_absent = true;
	group->inbox_tail = &group->inbox;
	group->outbox_tail = &group->outbox;
	runtime_timer_arm(runtime, &group->connect_timer, 0, connect_now, group);
	return group;
}

void process_group_free(struct process_group *group)
{
	if (!group)
		return;
	runtime_timer_stop(group->runtime, &group->connect_timer);
	runtime_timer_stop(group->runtime, &group->work_timer);
	if (group->joined && !group->broken)
		cpg_leave(group->handle, &lvm_group_name);
	tear_down(group);
	free(group);
}
