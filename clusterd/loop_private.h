/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_LOOP_PRIVATE_H
#define CLUSTERD_LOOP_PRIVATE_H

/*
 * Shared by the files of the loop:
 *
 *	loop.c		what wakes the daemon, and what is done then
 *	loop_core.c	how its core is made from the store
 */

#include <stdbool.h>

#include "clusterd/agents.h"
#include "clusterd/cluster_query.h"
#include "clusterd/control/history.h"
#include "clusterd/control/socket.h"
#include "clusterd/core/core.h"
#include "clusterd/cpg.h"
#include "clusterd/event_log.h"
#include "clusterd/hook_socket.h"
#include "clusterd/loop.h"
#include "clusterd/runtime.h"
#include "clusterd/selffence_files.h"
#include "clusterd/token_watcher.h"

enum { LOOP_WHY_SIZE = 500 };

struct loop {
	struct runtime runtime;
	const struct conf *conf;
	struct store *store;
	struct core *core;
	struct update update;
	struct process_group *group;
	struct agents *agents;
	struct token_watcher *token_watcher; /* once there is a fence device */
	struct selffence *selffence;
	struct control *operator;
	struct hook *hook;
	struct cluster_query *survey;
	struct history *history;
	struct event_log *tell;
	int deadline_fd;
	uint64_t deadline_ms;		/* for which it is set; 0: for none, or it has come */
	uint32_t node;			/* own id; 0 = not known yet */
	uint64_t boot_id, durable;
	bool stepping, leaving, ended, damaged;
	int exit;
	struct runtime_timer leave_timer, watchdog_timer, running_timer, settle_timer, life_timer;
	struct {
		struct runtime_timer timer;
		uint64_t submitted;	/* the last batch of writes */
		uint64_t watched;	/* one that was not durable at so many looks in a row: */
		unsigned looks;
		uint64_t failed_ms;	/* when the store failed; 0: it has not */
	} disk;
	uint64_t watchdog_ms;
	uint64_t view_us;		/* when the members changed; 0: an epoch is open again */
	qb_loop_signal_handle signals[4];
};

void loop_end(struct loop *loop, int exit);
/* The store is readable: something is durable, or has failed. */
int32_t loop_on_durable(int32_t fd, int32_t revents, void *context);

/* loop_disk.c: the store has got that batch; the other nodes are told if it hangs. */
void loop_disk_submitted(struct loop *loop, uint64_t seq);
/* The store has failed: tells the other nodes, and then ends the loop. */
void loop_disk_fail(struct loop *loop, const char *why);

/* 0, or an error that ends the daemon; why may stay empty. */
int loop_start_core(struct loop *loop, uint32_t node, char *why, size_t size);
/* Called by the process group when Corosync has given this node's id. */
void loop_on_node_known(void *context, uint32_t node);
/* The exit status for an error: some need another version of clusterd; else a retry may do. */
enum loop_exit loop_exit_of(int error, enum loop_exit other);
/* Renames a damaged store, so that it can be examined. */
int loop_set_aside(const char *dir, char *why, size_t size);

#endif
