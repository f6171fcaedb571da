/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_BENCH_TRACES_H
#define TESTS_BENCH_TRACES_H

/*
 * A day of CPU load for many VMs, generated from a seed and modelled on measurements of PlanetLab:
 * 12 % on average, most VMs nearly idle and a few busy for hours, little change within five
 * minutes, some bursts, and more load by day than by night.
 */

#include <stdint.h>

enum { TRACES_SAMPLES = 288 };		/* of five minutes */

/* Thousandths of a processor: vms_n for the first sample, and so on. To be freed. */
uint32_t *traces_make(uint64_t seed, uint32_t vms_n);

/* 0 … n - 1; the state is not 0. */
uint32_t traces_chance(uint64_t *state, uint32_t n);

#endif
