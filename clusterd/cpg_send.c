/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends messages to Corosync's process group, and queues those that it does not take yet. */
#include "clusterd/cpg_private.h"

#include <stdlib.h>

#include "base/mem.h"

enum {
	SEND_MIN_MS = 2,
	SEND_MAX_MS = 20,
	/* Frames of one message. libcpg has room for 64 parts with its header, and overruns it. */
	PARTS_MAX = 63,
};

struct outgoing {
	struct outgoing *next;
	struct buf frame;
};

static void send_on(void *context)
{
	struct process_group *group = context;

	runtime_timer_fired(&group->send_timer);
	group->send_waits = false;
	process_group_send(group, NULL, 0);
}

static void send_later(struct process_group *group)
{
	group->counts.busy++;
	group->send_ms = group->send_ms ? group->send_ms * 2 : SEND_MIN_MS;
	if (group->send_ms > SEND_MAX_MS)
		group->send_ms = SEND_MAX_MS;
	group->send_waits = true;
	runtime_timer_arm(group->runtime, &group->send_timer, group->send_ms, send_on, group);
}

/* The first frames of the outbox that fit into one message. */
static size_t outbox_gather(const struct process_group *group, struct iovec parts[PARTS_MAX])
{
	size_t n = 0, bytes = 0;

	for (struct outgoing *out = group->outbox; out && n < PARTS_MAX; out = out->next) {
		bytes += out->frame.len;
		if (n > 0 && bytes > GROUP_MESSAGE_MAX)
			break;
		parts[n++] = (struct iovec){ out->frame.data, out->frame.len };
	}
	return n;
}

static cs_error_t send_parts(struct process_group *group, const struct iovec *parts, size_t n)
{
	cpg_flow_control_state_t flow = CPG_FLOW_CONTROL_DISABLED;

	if (cpg_flow_control_state_get(group->handle, &flow) == CS_OK &&
	    flow == CPG_FLOW_CONTROL_ENABLED)
		return CS_ERR_TRY_AGAIN;
	return cpg_mcast_joined(group->handle, CPG_TYPE_AGREED, parts, (unsigned)n);
}

static void drop_first(struct process_group *group)
{
	struct outgoing *out = group->outbox;

	group->outbox = out->next;
	if (!group->outbox)
		group->outbox_tail = &group->outbox;
	group->outbox_bytes -= out->frame.len;
	buf_free(&out->frame);
	free(out);
}

void process_group_drop_outbox(struct process_group *group)
{
	for (; group->outbox; group->counts.lost++)
		drop_first(group);
	group->send_ms = 0;
	group->send_waits = false;
	runtime_timer_stop(group->runtime, &group->send_timer);
}

static void send_outbox(struct process_group *group)
{
	while (group->outbox && !group->send_waits) {
		struct iovec parts[PARTS_MAX];
		size_t n = outbox_gather(group, parts);
		cs_error_t error = send_parts(group, parts, n);

		if (error == CS_ERR_TRY_AGAIN) {
			send_later(group);
			return;
		}
		if (error != CS_OK) {
			process_group_break_off(group, "send", error);
			return;
		}
		group->counts.sent += n;
		group->send_ms = 0;
		for (; n > 0; n--)
			drop_first(group);
	}
}

/*
 * Each message is a turn of Corosync's: what is sent after the first one, until all that is ready
 * now had its turn in the loop, goes as one.
 */
static void outbox_defer_send(struct process_group *group)
{
	group->send_waits = true;
	runtime_timer_arm(group->runtime, &group->send_timer, 0, send_on, group);
}

static void outbox_put(struct process_group *group, struct buf *frame)
{
	struct outgoing *out;

	if (!group->joined || group->broken) {
		group->counts.lost++;
		buf_free(frame);
		return;
	}
	out = mem_new(struct outgoing);
	out->frame = *frame;
	*frame = (struct buf){ 0 };
	*group->outbox_tail = out;
	group->outbox_tail = &out->next;
	group->outbox_bytes += out->frame.len;
}

void process_group_send(struct process_group *group, struct buf *frames, size_t n)
{
	for (size_t i = 0; i < n; i++)
		outbox_put(group, &frames[i]);
	if (n && (!group->joined || group->broken))
		return;
	if (group->outbox_bytes > GROUP_OUTBOX_MAX)
		process_group_break_off(group, "outbox", CS_ERR_QUEUE_FULL);
	if (group->broken || group->send_waits || !group->outbox)
		return;
	send_outbox(group);
	if (!group->broken && !group->send_waits)
		outbox_defer_send(group);
}
