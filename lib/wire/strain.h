/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef WIRE_STRAIN_H
#define WIRE_STRAIN_H

/*
 * Strain is a load that needs relief within a minute. An agent that measures it reports with each
 * reading, so that the leader can soon tell it from a spike. The units are those of Wire__Load.
 */

#include <stdbool.h>
#include <stdint.h>

enum { STRAIN_CPU = 950, STRAIN_MEMORY_WAIT = 400, STRAIN_READING_MS = 10000 };

static inline bool strain_of_cpu(uint32_t cpu, uint32_t cpus)
{
	return cpus && cpu / cpus >= STRAIN_CPU;
}

#endif
