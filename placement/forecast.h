/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PLACEMENT_FORECAST_H
#define PLACEMENT_FORECAST_H

/*
 * A forecast is the CPU load to expect in a window, as a mean and a variance. Those of the VMs on
 * a node add up, and give the node's chance of overload. Loads are thousandths of a processor.
 * tests/bench/README.md says how the constants were chosen.
 */

#include <stdint.h>

/* A larger load counts as this one, so that sums of squares cannot overflow. */
enum { FORECAST_CPU_MOST = 1 << 22 };
/* The chance of what always happens. */
enum { FORECAST_CERTAIN = 1 << 20 };

struct forecast {
	int64_t mean, variance;
};

/* Moving averages over past windows, in sixteenths of the usual unit. All 0: none has passed. */
struct forecast_model {
	int32_t slow, fast;		/* of the load */
	int32_t error;			/* by how much the last window exceeded `slow` */
	uint32_t windows;
	int64_t variance, covariance;	/* of that error: with itself, and with the one before */
};

void forecast_learn(struct forecast_model *model, uint32_t cpu);
/* Starts from stored history. Does nothing once the model has seen enough windows itself. */
void forecast_seed(struct forecast_model *model, uint32_t mean, uint64_t variance);
struct forecast forecast_of(const struct forecast_model *model);

/* The square root, rounded down. */
int64_t forecast_deviation(int64_t variance);
/* The chance that the load exceeds the limit in a window. */
int64_t forecast_chance(struct forecast load, int64_t limit);

#endif
