/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Exchanges heartbeats in a Corosync process group beside that of the daemons. It has its own
 * thread, because Corosync may hang; other threads need the lock to use the heartbeats.
 */
#ifndef AGENTS_SELFFENCE_HEARTBEAT_CPG_H
#define AGENTS_SELFFENCE_HEARTBEAT_CPG_H

#include <pthread.h>
#include <stdint.h>

#include "fence/lease.h"

struct heartbeat_cpg {
	pthread_mutex_t lock;
	struct lease_state beats;
	uint32_t ring_ms;		/* until one forms after a death; 0: not known yet */
	uint64_t members;		/* as Corosync has reported them last */
	uint64_t own_ms;		/* when this node's heartbeat last came back; 0: never */
};

/* Joins it and goes on for ever; begun with beats and lock. 0 or -errno. */
int heartbeat_cpg_start(struct heartbeat_cpg *group);

/*
 * Tells the lease whether the ring still carries heartbeats; needs the lock. It is for another
 * thread to call, because a call of Corosync may block the group's own for as long as the stall.
 */
void heartbeat_cpg_judge_ring(struct heartbeat_cpg *group);

#endif
