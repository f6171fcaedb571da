/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Receives messages and changes of members from Corosync's process group, and passes them on. */
#include "clusterd/cpg_private.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "clusterd/log.h"
#include "process/clock.h"

enum {
	SLICE_MS = 20,		/* of work on the inbox before others have their turn */
	BAD_EVERY_MS = 60000,
};

/* Corosync's messages, in their order. */
enum item_kind { ITEM_FRAME, ITEM_MEMBERS, ITEM_RING };
struct item {
	struct item *next;
	enum item_kind kind;
	uint32_t sender;
	bool more;				/* another frame of its message follows */
	size_t cost;				/* bytes of memory */
	size_t size;				/* bytes, or nodes */
	_Alignas(uint32_t) uint8_t bytes[];	/* of the frame, or node ids ascending */
};

/* ---------------------------------------------------------------- from Corosync */

static uint32_t *item_nodes(struct item *item)
{
	return (uint32_t *)(void *)item->bytes;
}

static int by_number(const void *a, const void *b)
{
	uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

	return x < y ? -1 : x > y;
}

static void put_item(struct process_group *group, struct item *item)
{
	item->next = NULL;
	*group->inbox_tail = item;
	group->inbox_tail = &item->next;
	group->inbox_bytes += item->cost;
}

/* size elements of each bytes. */
static struct item *new_item(enum item_kind kind, uint32_t sender, size_t size, size_t each)
{
	size_t cost = sizeof(struct item) + size * each;
	struct item *item = mem_array(1, cost);

	item->kind = kind;
	item->sender = sender;
	item->size = size;
	item->cost = cost;
	return item;
}

static void on_deliver(cpg_handle_t handle, const struct cpg_name *name, uint32_t sender,
		       uint32_t pid, void *message, size_t size)
{
	struct process_group *group = NULL;
	const uint8_t *at = message;

	if (cpg_context_get(handle, (void **)&group) != CS_OK || !group)
		return;
	/* No frame of ours; the decoder sees to the rest. */
	if (size > GROUP_MESSAGE_MAX)
		size = 0;
	do {
		size_t first = frame_first(at, size);
		struct item *item = new_item(ITEM_FRAME, sender, first, 1);

		memcpy(item->bytes, at, first);
		item->more = first < size;
		put_item(group, item);
		at += first;
		size -= first;
	} while (size > 0);
}

static void on_members(cpg_handle_t handle, const struct cpg_name *name,
		       const struct cpg_address *members, size_t members_n,
		       const struct cpg_address *left, size_t left_n,
		       const struct cpg_address *joined, size_t joined_n)
{
	struct process_group *group = NULL;
	struct item *item;
	size_t n = members_n < GROUP_NODES_MAX ? members_n : GROUP_NODES_MAX, kept = 0;
	uint32_t *nodes;

	if (cpg_context_get(handle, (void **)&group) != CS_OK || !group)
		return;
	for (size_t i = 0; i < left_n; i++)
		log_info("group left node=%u pid=%u reason=%u", left[i].nodeid, left[i].pid,
			 left[i].reason);
	for (size_t i = 0; i < joined_n; i++)
		log_info("group joined node=%u pid=%u", joined[i].nodeid, joined[i].pid);
	item = new_item(ITEM_MEMBERS, 0, n, sizeof(uint32_t));
	nodes = item_nodes(item);
	for (size_t i = 0; i < n; i++)
		nodes[i] = members[i].nodeid;
	qsort(nodes, n, sizeof(*nodes), by_number);
	/* Two processes of one node: the old one is on its way out. One node, one member. */
	for (size_t i = 0; i < n; i++)
		if (kept == 0 || nodes[kept - 1] != nodes[i])
			nodes[kept++] = nodes[i];
	item->size = kept;
	put_item(group, item);
}

static void on_ring(cpg_handle_t handle, struct cpg_ring_id ring, uint32_t members_n,
		    const uint32_t *members)
{
	struct process_group *group = NULL;
	struct item *item;
	size_t n = members_n < GROUP_NODES_MAX ? members_n : GROUP_NODES_MAX;

	if (cpg_context_get(handle, (void **)&group) != CS_OK || !group)
		return;
	log_info("ring seq=%" PRIu64 " representative=%u nodes=%zu", ring.seq, ring.nodeid, n);
	item = new_item(ITEM_RING, 0, n, sizeof(uint32_t));
	memcpy(item->bytes, members, n * sizeof(uint32_t));
	qsort(item_nodes(item), n, sizeof(uint32_t), by_number);
	put_item(group, item);
}

const cpg_model_v1_data_t process_group_inbox_model = {
	.model = CPG_MODEL_V1,
	.cpg_deliver_fn = on_deliver,
	.cpg_confchg_fn = on_members,
	.cpg_totem_confchg_fn = on_ring,
	.flags = CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF,
};

/* ---------------------------------------------------------------- telling the core */

void process_group_tell_view(struct process_group *group, bool ring_only)
{
	struct event event = { .kind = EVENT_VIEW };

	event.view = (struct event_view){ group->members, group->members_n, group->ring,
					  group->ring_n, ring_only };
	group->told_absent = group->members_n == 0;
	group->runtime->event(group->runtime->context, &event);
}

/* Once a minute for each sender, with how many there were. */
static void complain_about_frame(struct process_group *group, uint32_t sender, int error)
{
	uint64_t now = clock_ms();
	size_t at = 0;

	group->counts.bad++;
	while (at < GROUP_BAD_MAX && group->bad[at].sender != sender && group->bad[at].sender)
		at++;
	if (at == GROUP_BAD_MAX)
		return;
	group->bad[at].sender = sender;
	group->bad[at].bad++;
	if (group->bad[at].told_ms && now - group->bad[at].told_ms < BAD_EVERY_MS)
		return;
	group->bad[at].told_ms = now;
	log_warning("bad frame sender=%u reason=\"%s\" count=%" PRIu64, sender, strerror(-error),
		    group->bad[at].bad);
}

static void tell_frame(struct process_group *group, const struct item *item)
{
	struct frame_header header;
	ProtobufCMessage *body = NULL;
	struct event event = { .kind = EVENT_FRAME };
	int error = frame_decode(item->bytes, item->size, &header, &body);

	group->counts.received++;
	if (!error && header.type >= FRAME_AGENT_REQUEST) {
		frame_body_free(body);
		error = -ENOMSG;
	}
	/*
	 * The frame is from an epoch that this daemon's version keeps it out of: the status says
	 * so.
	 */
	if (error == -EPROTONOSUPPORT) {
		log_debug("frame of another protocol sender=%u", item->sender);
		return;
	}
	if (error) {
		complain_about_frame(group, item->sender, error);
		return;
	}
	event.frame = (struct event_frame){ item->sender, &header, body };
	group->runtime->event(group->runtime->context, &event);
	frame_body_free(body);
}

static void tell_item(struct process_group *group, const struct item *item)
{
	switch (item->kind) {
	case ITEM_FRAME:
		group->members_told = false;
		tell_frame(group, item);
		break;
	case ITEM_MEMBERS:
		memcpy(group->members, item->bytes, item->size * sizeof(uint32_t));
		group->members_n = item->size;
		/* The first one comes just before the ring that belongs to it. */
		group->members_told = group->ring_n > 0;
		if (group->members_told)
			process_group_tell_view(group, false);
		break;
	case ITEM_RING:
		memcpy(group->ring, item->bytes, item->size * sizeof(uint32_t));
		group->ring_n = item->size;
		/*
		 * A ring that comes alone ends the round, too. Corosync compares it only with the
		 * one just before, which may never have been reported: nodes may have been apart
		 * and missed messages, although none has left the group.
		 */
		if (group->members_n > 0)
			process_group_tell_view(group, group->members_told);
		group->members_told = false;
		break;
	}
}

static void work_on(void *context)
{
	struct process_group *group = context;

	runtime_timer_fired(&group->work_timer);
	process_group_work_inbox(group);
}

static void set_gathering(const struct runtime *runtime, bool *gathers, bool on)
{
	if (*gathers != on)
		runtime->gather(runtime->context, on);
	*gathers = on;
}

void process_group_work_inbox(struct process_group *group)
{
	uint64_t begun = clock_ms();
	bool gathers = false;

	runtime_timer_stop(group->runtime, &group->work_timer);
	while (group->inbox && clock_ms() - begun < SLICE_MS) {
		struct item *item = group->inbox;

		group->inbox = item->next;
		if (!group->inbox)
			group->inbox_tail = &group->inbox;
		group->inbox_bytes -= item->cost;
		set_gathering(group->runtime, &gathers, gathers || item->more);
		tell_item(group, item);
		set_gathering(group->runtime, &gathers, item->more);
		free(item);
	}
	set_gathering(group->runtime, &gathers, false);
	/* By a timer: libqb may let its jobs wait for 50 ms. */
	if (group->inbox)
		runtime_timer_arm(group->runtime, &group->work_timer, 0, work_on, group);
}

void process_group_drop_inbox(struct process_group *group)
{
	while (group->inbox) {
		struct item *item = group->inbox;

		group->inbox = item->next;
		free(item);
	}
	group->inbox_tail = &group->inbox;
	group->inbox_bytes = 0;
}
