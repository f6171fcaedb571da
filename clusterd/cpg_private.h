/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CPG_PRIVATE_H
#define CLUSTERD_CPG_PRIVATE_H

/*
 * Shared by the files of the process group:
 *
 *	cpg.c		the connection to Corosync, from its first try to its end
 *	cpg_receive.c	Corosync's messages, and their way to the core
 *	cpg_send.c	what is sent
 */

#include <stdbool.h>

#include <corosync/cpg.h>

#include "clusterd/cpg.h"
#include "wire/frame.h"

enum {
	GROUP_NODES_MAX = 128,		/* CPG_MEMBERS_MAX */
	GROUP_BAD_MAX = 64,		/* senders */
	GROUP_MESSAGE_MAX = FRAME_HEADER_SIZE + FRAME_BODY_MAX,
};

struct item;
struct outgoing;

struct process_group {
	const struct runtime *runtime;
	void (*node_known)(void *context, uint32_t node);
	void *context;

	cpg_handle_t handle;
	int fd;
	bool connected, joined, polled, broken, told_absent;
	bool members_told;		/* the last item was the members, and they are a view */
	uint64_t connect_ms;
	struct runtime_timer connect_timer;

	uint32_t members[GROUP_NODES_MAX], ring[GROUP_NODES_MAX];
	size_t members_n, ring_n;

	struct runtime_timer work_timer;
	struct item *inbox, **inbox_tail;
	size_t inbox_bytes;

	struct outgoing *outbox, **outbox_tail;
	size_t outbox_bytes;
	uint64_t send_ms;
	bool send_waits;
	struct runtime_timer send_timer;

	struct process_group_counts counts;
	struct {
		uint32_t sender;
		uint64_t told_ms, bad;
	} bad[GROUP_BAD_MAX];
};

/*
 * Only marks: the caller may be in the middle of an update or of a dispatch. The inbox is from the
 * time before and may be dropped, as if the connection had gone earlier.
 */
void process_group_break_off(struct process_group *group, const char *what, cs_error_t error);

/* For libcpg; the group is the context of its handle. They fill the inbox. */
extern const cpg_model_v1_data_t process_group_inbox_model;
/* Passes the inbox to the core in slices; the rest of the loop has a turn in between. */
void process_group_work_inbox(struct process_group *group);
void process_group_drop_inbox(struct process_group *group);
/* The members as they stand here. */
void process_group_tell_view(struct process_group *group, bool ring_only);

void process_group_drop_outbox(struct process_group *group);

#endif
