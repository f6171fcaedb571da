/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_MAINTAIN_MAINTENANCE_H
#define CLUSTERD_CORE_MAINTAIN_MAINTENANCE_H

/*
 * Maintenance patches nodes in turns. A turn:
 *
 *	WAITING -> PREPARING -> DRAINING -> PATCHING -> REBOOTING -> CHECKING -> RETURNING -> DONE
 *	                                        '-----------------------^
 *
 * The leader begins a turn, and fails one that takes too long. The node does all steps itself
 * (clusterctl/maintain), and commits a try before each. So it never acts on old records, a step
 * that kills it is not repeated for ever, and a new leader has nothing to learn.
 *
 * Invariant: a try of PATCHING or REBOOTING is committed only while the node is drained and empty,
 * and the quorum can spare it. A turn that fails keeps its step, and no further node is touched.
 *
 * A shutdown is a run with power_off and one turn, which has neither patching nor checks:
 *
 *	WAITING -> PREPARING -> DRAINING -> REBOOTING -> DONE
 *
 * In REBOOTING the node powers off, and the clean leave of its daemon ends the turn.
 *
 * The records lie in the table of settings, as those of clusterd/core/outside/outside.h do.
 */

#include "clusterd/core/state/state.h"

enum {
	MAINTENANCE_RECORD = 14000,
	MAINTENANCE_VERSIONS = 14001,	MAINTENANCE_VERSIONS_MAX = 32,
	MAINTENANCE_PARALLEL_MAX = 8,
	MAINTENANCE_TRIES_MAX = 4,
};

#define MAINTENANCE(state) WIRE__MAINTENANCE__STATE__##state
#define TURN(step) WIRE__TURN__STEP__##step

/* The last one; NULL: there was none. */
const Wire__Maintenance *maintenance_of(const struct state *state);
/* NULL is over, too. */
bool maintenance_is_over(const Wire__Maintenance *run);
/* A part of the package versions that the first node got; NULL behind the last. */
const char *maintenance_versions(const struct state *state, uint64_t part);

/* NULL: the node has none. */
Wire__Turn *maintenance_turn(const Wire__Maintenance *run, uint32_t node);
size_t maintenance_count(const Wire__Maintenance *run, Wire__Turn__Step first,
			 Wire__Turn__Step last);
/* Whether the node is to do a step now. */
bool maintenance_has_work(const Wire__Maintenance *run, uint32_t node);
/* Whether that step changes or reboots it. */
bool maintenance_needs_empty(const Wire__Maintenance *run, uint32_t node);
/* The turn that may begin when its time has come, or NULL. */
const Wire__Turn *maintenance_next(const struct state *state, const Wire__Maintenance *run);
/* Whether a quorum stays without that node, those whose turn it is, and one in a power test. */
bool maintenance_can_spare(const struct state *state, const Wire__Maintenance *run, uint32_t node);

const char *maintenance_step_word(Wire__Turn__Step step);
/* The same for people, to whom a node that is shut down does not reboot. */
const char *maintenance_step_text(const struct state *state, Wire__Turn__Step step);
/* The sentence about a failed turn; the caller frees it. */
char *maintenance_say_stopped(const struct state *state, const Wire__Turn *turn);

/* The job that must end before the node tries the step of its turn; NULL: there is none. */
const Wire__Operation *maintenance_awaited_job(const struct state *state, const Wire__Turn *turn);

#endif
