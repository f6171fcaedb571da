/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_NETWORK_ROLLOUT_H
#define CLUSTERD_CORE_NETWORK_ROLLOUT_H

/*
 * A change of a switch's uplinks, bond or MTU goes from node to node, so that a mistake costs the
 * guests of one node their network, and only for a while.
 *
 *	             switch set                BEGIN               DONE
 *	has the build ----------> keeps former ------> tries it --------------> has the new build
 *	                               ^                  |
 *	                               +------------------+
 *	                                STOP: no further node begins until the next switch set
 *
 * A node has succeeded when it has built the switch, and has the link and each proven VLAN that any
 * node has had since the change was first asked for, except VLANs that were broken on this one or
 * are no longer probed. So a node that has just booted, or has just lost its link by a failed
 * turn, has to achieve as much as the others. One node of the cluster tries at a time. A node that
 * is away keeps its former build, and has its turn when it is back. A node that joins begins with
 * the former build, too.
 */

#include "clusterd/core/state/state.h"

/* A port of a physical switch may take 50 s to forward after its link has come back. */
enum { ROLLOUT_TURN_MS = 90000 };

/* Whether the change has not succeeded on that node yet. */
bool rollout_is_pending(const Wire__Switch *switch_, const Wire__Node *node);
/* Whether that is so on any node. */
bool rollout_is_unfinished(const struct state *state, const Wire__Switch *switch_);
/* Whether a node tries the change, or one that is up is about to. */
bool rollout_goes_on(const struct state *state, const Wire__Switch *switch_);
/* The switch that a node is trying; NULL: none. */
const Wire__Switch *rollout_in_turn(const struct state *state);
/* Whether the node has reported that the switch's bridge has a link. */
bool rollout_has_link(const Wire__Switch *switch_, const Wire__Node *node);

#endif
