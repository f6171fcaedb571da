/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_SURVIVE_OUTAGE_H
#define CLUSTERD_CORE_SURVIVE_OUTAGE_H

/*
 * The forecast of an outage: the time from a failure until a VM is ready elsewhere.
 *
 * Timeouts come from the settings. Power-offs, cuts, starts and boots are measured whenever they
 * happen (apply_timing.c); one that never happened counts as 0, and marks its part as partial. The
 * turns are those of clusterd/core/vm/start_queue.h, simplified: a node runs one start at full
 * speed on each processor.
 */

#include "clusterd/core/survive/failure.h"

enum outage_part {
	OUTAGE_NOTICE,
	OUTAGE_PROOF,
	OUTAGE_AFTER,		/* the wait for the VMs of after= */
	OUTAGE_YIELD,		/* the wait for VMs that give way */
	OUTAGE_TURN,
	OUTAGE_START,		/* until QEMU runs; after a lost uplink, the migration */
	OUTAGE_BOOT,		/* until ready= is met */
	OUTAGE_PARTS
};

struct outage_times {
	struct span parts[OUTAGE_PARTS];
	uint64_t least_ms;	/* the timeouts and delays, which no luck can shorten */
	bool is_boot_estimated;	/* it is that of a rehearsal */
};
/* The sum of the parts. */
struct span outage_total(const struct outage_times *outage);
/*
 * The time that users are told: that sum, or a lower bound if a part is unknown. The sum is no such
 * bound, because a measured part can be shorter the next time, and turns can have another order.
 */
struct span outage_stated(const struct outage_times *outage);

/*
 * Whether its start waits for a lease of a file server, whose length the cluster does not know. A
 * directory volume is on such a server, too.
 */
bool outage_has_nfs_locks(const struct state *state, const Wire__Vm *vm);

/* The fate of a VM that a failure hits. */
struct fate {
	const Wire__Vm *vm;
	uint32_t from, to;		/* nodes; to 0: it does not come back */
	struct outage_times outage;
	int lead;			/* a higher one is placed earlier, whatever the priority */
	bool migrates;			/* it is to move live, so no VM gives way to it */
	bool awaits_room;		/* it waits for VMs that give way */
};

/* The fate of that VM among fates in ascending order; NULL: it has none. */
const struct fate *outage_fate_of(const struct fate *fates, size_t n, uint64_t vm);
/* For each fate the priority with which it starts: its own, or that of a VM which waits for it. */
int *outage_ranks(const struct fate *fates, size_t n);

/* Fills in the outages of VMs in ascending order. A VM that no proof would free gets to = 0. */
void outage_forecast(const struct state *state, const struct failure *failure, struct fate *fates,
		     size_t n);

#endif
