/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_SIM_SCENARIO_H
#define TESTS_SIM_SCENARIO_H

/*
 * A scenario is one run of a world that can be shown again: a seed, a size, and either the faults
 * that the seed draws or a list of them. As a file:
 *
 *	# what it is about
 *	nodes 3
 *	seed 17
 *	events 20000
 *	self				nodes that are cut off end their guests; or no such line
 *	ring				the cluster keeps corosync.conf; or no such line
 *	lun				the nodes share a LUN; or no such line
 *	tight				nodes are full, and VMs yield; or no such line
 *	balance				the balancer is automatic; or no such line
 *	12345 power n2 4000 1		a line for each fault (fault.h)
 */

#include <stdbool.h>
#include <stdint.h>

#include "tests/sim/world.h"

struct scenario {
	uint64_t seed, events;
	uint32_t nodes;
	bool self, ring, balance, lun, tight;
	const struct version *next; /* these three are of the world; not in the file */
	bool eager;
	const struct storage_backend_kind *backend; /* NULL: the model; not in the file either */
	bool of_stores;                             /* faults of stores are drawn, too */
	bool listed;                                /* the faults are those of the list */
	struct fault_list faults;
};

struct outcome {
	char *wrong; /* a sentence; NULL if nothing is */
	uint64_t digest;
	struct world_counts counts;
};

/*
 * Runs it, heals it, and says how it went. story NULL: none is written. Where the faults are drawn
 * they are added to record, if that is not NULL.
 */
void scenario_run(const struct scenario *scenario, struct buf *story, struct fault_list *record,
		  struct outcome *ret_outcome);
void outcome_free(struct outcome *outcome);

void scenario_free(struct scenario *scenario);
void scenario_write(const struct scenario *scenario, struct buf *out);
/* -errno; -EINVAL: ret_line is the number of a line that cannot be read. */
int scenario_read(const char *path, struct scenario *ret_play, unsigned *ret_line);

/*
 * Shrinks a failing scenario to as few faults as fail in the same way, within so many runs. Two
 * ways are the same if the sentences differ in numbers only.
 */
void scenario_shrink(const struct scenario *scenario, const char *wrong, unsigned runs,
		     struct scenario *ret_play);

#endif
