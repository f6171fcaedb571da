/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_PLACEMENT_TUNING_WARNING_H
#define CLUSTERD_CORE_PLACEMENT_TUNING_WARNING_H

/* Warnings for a request after which pins would collide (vm/pins.h), or MTUs differ (vm/mtu.h). */

#include "base/buf.h"
#include "clusterd/core/placement/load_reports.h"
#include "clusterd/core/state/state.h"

/* Appends them as clauses. The command is tried on the state, and undone. */
void tuning_warn(struct state *state, const struct loads *loads, uint64_t ready,
		 const Wire__Command *command, struct buf *out);

#endif
