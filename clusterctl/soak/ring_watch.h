/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERCTL_SOAK_RING_WATCH_H
#define CLUSTERCTL_SOAK_RING_WATCH_H

/*
 * Ring watch: measures Corosync's latency while a large guest migrates. Five times a second it
 * sends a message to a group of its own. That goes out only with the token, which passes all nodes:
 * so one node sees a delay on any link. It has a thread, as the listener has.
 */

#include <stdbool.h>
#include <stdint.h>

struct ring_watch;

struct ring_latency {
	uint64_t longest_ms;
	uint32_t token_ms;	/* after so long Corosync gives a node up */
	bool is_broken;		/* Corosync has closed the connection */
};

/* NULL: Corosync does not answer on this node. */
struct ring_watch *ring_watch_begin(void);
/* Waits for the message that is under way, and frees the watch. */
struct ring_latency ring_watch_end(struct ring_watch *watch);

#endif
