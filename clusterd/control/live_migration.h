/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_LIVE_MIGRATION_H
#define CLUSTERD_CONTROL_LIVE_MIGRATION_H

/*
 * Obstacles to the live migration of a running VM, though another node could take it. QEMU's
 * decision also depends on the guest, so an obstacle is reported and the migration is still tried.
 */

#include "base/buf.h"
#include "clusterd/control/derived_state.h"

/* A sentence that also says what to do; false: nothing is known of. */
bool live_obstacle(const struct view_source *source, const Wire__Vm *vm, struct buf *out);

#endif
