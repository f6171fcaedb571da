/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CPG_H
#define CLUSTERD_CPG_H

/*
 * The group is this daemon's seat among the daemons of the cluster: Corosync's process
 * group "clusterd". It turns deliveries into EVENT_FRAME and changes of membership into
 * EVENT_VIEW, in the one order that all members see.
 *
 * A view is told at every change of the group and at every new totem ring, even when the
 * lists are the same as before: the same node with a new process is a change. For one
 * cause there may be two views: Corosync tells the group first and the ring last.
 *
 * When Corosync goes, one view without members is told and the group joins again by
 * itself; guests are not concerned.
 */

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "clusterd/runtime.h"

struct process_group;

enum {
	GROUP_INBOX_MAX = 64 * 1024 * 1024,	/* bytes delivered and not yet looked at */
	GROUP_OUTBOX_MAX = 16 * 1024 * 1024,	/* bytes that wait for flow control */
};

/*
 * Starts to connect; nothing goes to the sink before the loop runs. node_known is called with our
 * node id each time Corosync was reached, before the view that follows.
 */
struct process_group *process_group_new(const struct runtime *runtime,
					void (*node_known)(void *context, uint32_t node),
					void *context);
/* Leaves the group. NULL is fine. */
void process_group_free(struct process_group *group);

/*
 * Multicasts frames, soon, and as one message if they fit. Takes what the buffers hold. Not an
 * error without Corosync or with a full outbox: they are lost, as frames are, and a view follows.
 */
void process_group_send(struct process_group *group, struct buf *frames, size_t n);

/*
 * Whether Corosync has delivered, or is about to deliver, more than the core has read. A daemon
 * that was stopped for a while is behind, and must not answer what others decide by.
 */
bool process_group_is_behind(const struct process_group *group);

/* This node's Corosync id, asked once and without joining anything; 0 = it does not run. */
uint32_t process_group_ask_node(void);

/* Counts since the daemon started, for status. */
struct process_group_counts {
	uint64_t sent, received, bad, busy, lost;
};
const struct process_group_counts *process_group_counts(const struct process_group *group);

#endif
