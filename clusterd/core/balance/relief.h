/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_BALANCE_RELIEF_H
#define CLUSTERD_CORE_BALANCE_RELIEF_H

/*
 * Each optional migration names one figure that it is to lower. Its operation keeps the value
 * before, the value that was expected, and the value that the leader measured afterwards.
 */

#include "clusterd/core/balance/balance.h"

bool relief_is_awaited(const Wire__Operation *op);

/* Measures the relief of a migration that has ended. AWAITED: it is too early for that. */
Wire__Relief__State relief_measure(const struct balance_view *view, const Wire__Operation *op,
				   uint64_t wall_ms, uint32_t *ret_value);

/* "CPU usage of n1: 93 % before, 56 % expected, 58 % measured" */
void relief_say(const struct state *state, const Wire__Operation *op, char *ret_text, size_t size);

#endif
