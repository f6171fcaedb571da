/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_STUCK_H
#define CLUSTERD_CONTROL_STUCK_H

/*
 * The VMs, nodes and volumes whose work does not go on while their state looks fine. Each sentence
 * says what ends the wait. Pure, as derived_state.h.
 */

#include <jansson.h>

#include "clusterd/control/derived_state.h"

/* At most 20 objects with the fields name, reason and critical; none without a quorum. */
json_t *stuck_list(const struct view_source *source);

#endif
