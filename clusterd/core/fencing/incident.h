/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_FENCING_INCIDENT_H
#define CLUSTERD_CORE_FENCING_INCIDENT_H

/*
 * An incident is the story of a node that was lost: since when it was missed, what was tried to
 * prove its death and what came of that, and for each VM that it may have had when that ran again.
 * It begins with the verdict "lost" and has ended when the node is proven off or has spoken again;
 * it is over when its VMs run, too. Operations and events tell more of all that, for as long as
 * they are kept; what is on record here outlasts them. The last INCIDENTS_MAX are kept, and those
 * that are not over.
 *
 * Two lesser ones are told the same way, of nodes that are there. They begin late, for most such
 * things are over before a person could act, and events tell of those:
 *
 *	daemon-down	no clusterd has run there for INCIDENT_DOWN_MS. systemd has started one that
 *			crashed by then, and an upgrade is over. Nothing is fenced, guests run on.
 *	storage-lost	it alone does not reach a volume, for so long that it is cut off from it
 *			(STRANDED_MS in leader_volume.c), which moves its VMs. Until then a path
 *			may come back, and a volume that no node reaches is no fault of a node.
 *
 * The last INCIDENTS_MAX of these are kept, too: they push no lost node out of the list. A node
 * that is lost after all has an incident of that, and these end.
 *
 * Times in it are milliseconds of the cluster's clock (clusterd/core/state/cluster_clock.h) since
 * it began, and at least 1. So no wall clock that is wrong, on whichever node, changes how long a
 * VM was down.
 *
 * An administrator answers an incident: whether this one node is fenced although that is held back,
 * because half of the cluster is lost or the budget of fencing is used up.
 */

#include <stdbool.h>

#include "clusterd/core/state/state.h"

enum { INCIDENTS_MAX = 100, INCIDENT_DOWN_MS = 30000 };

/* The last time that node was lost; NULL: it never was, or that is forgotten. */
const Wire__Incident *incident_of(const struct state *state, uint32_t node);
/* The one of that kind that has not ended; of a volume if it is about one, else 0. NULL: none. */
const Wire__Incident *incident_open(const struct state *state, uint32_t node,
				    Wire__Incident__Kind kind, uint64_t volume);
/* Does the node get a daemon-down incident if this lasts? */
bool incident_of_down_is_due(const struct state *state, const Wire__Node *node);
/* An administrator's answer for a node that is lost now. */
Wire__Incident__Answer incident_answer(const struct state *state, uint32_t node);
/*
 * The node was found off a moment ago, and was not switched on again for that, nor within the hour
 * before.
 */
bool incident_may_switch_on(const struct state *state, uint32_t node, uint64_t clock_ms);
/*
 * The node was proven off, but the cluster has switched it on again, and has not found it off
 * since: libvirt may have started guests at boot, which are not looked for any more.
 */
bool incident_may_be_on(const struct state *state, const Wire__Node *node);
/* A VM that is not up yet and is to run: the incident is not over. */
bool incident_awaits(const struct state *state, const Wire__Incident *incident,
		     const Wire__IncidentVm *vm);
bool incident_is_over(const struct state *state, const Wire__Incident *incident);

#endif
