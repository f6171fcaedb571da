/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The deadline of a request to an agent, AgentRequest.deadline_ms. */
#ifndef WIRE_DEADLINE_H
#define WIRE_DEADLINE_H

#include <stdint.h>

/* For work that grows with a VM's size. The agent must end it when it makes no progress. */
#define DEADLINE_NONE UINT32_MAX

/* The time until the deadline. It can be added to any reading of a clock. */
static inline uint64_t deadline_span_ms(uint32_t deadline_ms)
{
	return deadline_ms == DEADLINE_NONE ? UINT64_C(1) << 62 : deadline_ms;
}

#endif
