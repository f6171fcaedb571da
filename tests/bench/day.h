/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_BENCH_DAY_H
#define TESTS_BENCH_DAY_H

/* A day of load on equal nodes, as the rules see it. Nodes count from 0 here. */

#include "placement/cluster.h"

enum { DAY_VMS_MAX = 1000, DAY_SAMPLE_MS = 5 * 60 * 1000, DAY_REPORTS = 5, DAY_HOUR = 12 };

struct day {
	int nodes_n, vms_n, sample;
	double cpu, memory;		/* of a node: thousandths of a processor, and MiB */
	const double *wants;		/* by VM, in this sample */
	double mib[DAY_VMS_MAX];
	int on[DAY_VMS_MAX];
	int rests_until[DAY_VMS_MAX];	/* the sample an hour after its last move */
	double demand[PLAN_NODES], used_mib[PLAN_NODES];
	unsigned moves, repeats;
	double moved_mib;
};

void day_move(struct day *day, int vm, int to);

static inline bool day_fits(const struct day *day, int vm, int to)
{
	return to != day->on[vm] && day->used_mib[to] + day->mib[vm] <= day->memory;
}

/* The rules to compare with. Each acts at the end of a sample, and serves one day per process. */
void day_threshold(struct day *day);
void day_proxmox(struct day *day);
void day_released(struct day *day);

#endif
