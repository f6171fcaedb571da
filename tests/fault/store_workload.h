/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_FAULT_STORE_WORKLOAD_H
#define TESTS_FAULT_STORE_WORKLOAD_H

/*
 * Random writes that a core could ask of a store, applied also to a model disk that shows what the
 * store must hold.
 */

#include "clusterd/store/store.h"
#include "tests/sim/rng.h"
#include "tests/trace/disk.h"

/*
 * The next batch; it is carried out on the model. big: so much that the log of the store grows
 * quickly. Free the array and what it holds, unless a store has taken it.
 */
struct persist *store_workload_batch(struct rng *rng, struct disk *model, bool big, size_t *ret_n);
void store_workload_free(struct persist *persists, size_t n);

/* All that the store holds but its disk id. 0 or what reading said. */
int store_workload_read(struct store *store, struct disk *ret);
/* A digest of everything but the disk id. */
uint64_t store_workload_digest(const struct disk *disk);

#endif
