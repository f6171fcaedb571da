/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * How long a guest has waited for its node's memory, and for its disks.
 *
 * The pressure files of its cgroup count only the stalls of QEMU's own threads. They miss the two
 * most common waits: KVM leaves the wait for a swapped page to a kernel worker (async_pf.c), and
 * no thread waits for asynchronous I/O. So each wait is also estimated as the guest's share of
 * what the node has measured, and the larger figure counts. A guest that has no cgroup v2 of its
 * own gets only the estimates. Time on storage that is known to be fast is work, and no wait.
 */
#ifndef AGENTS_VM_GUEST_WAITS_H
#define AGENTS_VM_GUEST_WAITS_H

#include "agents/vm/proc_usage.h"
#include "agents/vm/storage_times.h"

/* The node's side of the estimates. All 0: nothing was read yet. */
struct node_waits {
	const char *root;
	uint64_t at_ms, stalled_us, faults;
	uint64_t before_ms, new_stalled_us, new_faults; /* since the reading before */
	struct storage_times storage;
};

struct guest_waits_reading {
	pid_t pid;
	uint64_t at_ms;
	bool has_group;
	uint64_t memory_us, io_us; /* of its cgroup */
	uint64_t limit_hits;	   /* how often it has reached a memory limit of its own */
	uint64_t faults, bytes;
};

/* The waits of one guest. All 0: nothing was counted yet. */
struct guest_waits {
	struct guest_waits_reading last;
	uint64_t memory_us, io_us;
};

/* root is where /proc and /sys are, "" outside of tests; stalled_us is the memory pressure. */
void node_waits_read(struct node_waits *node, const char *root, uint64_t stalled_us,
		     uint64_t now_ms);
/* Completes a whole usage_of_guest() with its two waits; once after each node_waits_read(). */
void guest_waits_count(struct guest_waits *waits, const struct node_waits *node, pid_t pid,
		       struct usage *usage);

#endif
