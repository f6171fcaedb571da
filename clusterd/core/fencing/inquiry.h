/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_FENCING_INQUIRY_H
#define CLUSTERD_CORE_FENCING_INQUIRY_H

/*
 * An inquiry adds to the incident of a lost node what can be learnt of its death. Another node
 * reads the event log of its BMC once the incident has ended, and the node itself reads its last
 * words when it has booted again. The findings are for people: nothing is decided by them.
 */

#include "clusterd/core/state/state.h"

/* So many of the newest incidents keep the lines of their last words. */
enum { INQUIRY_TEXTS_KEPT = 20 };

/* The boot that was lost is over or may be, and its last words are not on record. */
bool inquiry_awaits_words(const struct state *state, const Wire__Incident *incident);
/* The device whose event log is to be read now; NULL: there is none, or it is not due. */
const Wire__Fence *inquiry_due_bmc(const struct state *state, const Wire__Incident *incident);

#endif
