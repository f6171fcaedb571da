/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_TRACE_AGE_H
#define TESTS_TRACE_AGE_H

/*
 * Makes the store of a node that of a cluster which is ten years old: for a world, and for a lab
 * (tests/agents/age_store.c). Its log goes. The other nodes take its state when they meet it.
 */

#include "clusterd/core/core.h"

#define AGE_MS (UINT64_C(3653) * 86400 * 1000)

/* The log's index, the epoch, and the ids of events and operations go on from `start`. */
void age_store(const void *cluster, size_t size, uint64_t start,
	       void (*write)(void *context, const struct persist *persist), void *context);

#endif
