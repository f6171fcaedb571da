/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_STANDING_H
#define CLUSTERD_CORE_STANDING_H

/* Standing: where a node stands in its cluster, as the core reports it. */

#include <stdbool.h>
#include <stdint.h>

/* Where this node stands; strings are static or valid until the next step. */
struct core_standing {
	bool open;			/* an epoch is open and this node is READY in it */
	uint64_t epoch, index, committed;
	uint64_t clock_ms;		/* of the cluster: clusterd/core/state/cluster_clock.h */
	uint32_t leader;		/* 0 = none */
	const char *why_not;		/* if not open, a sentence */
	uint64_t members, ring, ready;	/* bit n-1 = node n */
	uint64_t left_out;		/* members whose version keeps them out */
	uint64_t silent;		/* in the group, but no members: they did not answer */
	bool alone;			/* the epoch is without the other of two voters */
	uint32_t unproven;		/* the voter whose proof of death would open one; or 0 */
	bool agent_ok;
	const char *disputed;		/* copies of the state differ: a sentence; NULL: no */
	const char *stalled;		/* Corosync delivers nothing: a sentence; NULL: it does */
	const char *lease;		/* what becomes of its VMs without a majority; or NULL */
	const char *outside;		/* this node is not of the cluster: a sentence; or NULL */
	const char *name;		/* of this node, or when it was removed; "": none */
};

#endif
