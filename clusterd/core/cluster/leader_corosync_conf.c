/* SPDX-License-Identifier: GPL-2.0-or-later */
/* All nodes work with the last version of corosync.conf: it is in force (corosync_conf.h). */
#include "clusterd/core/leader_private.h"

#include "clusterd/core/cluster/corosync_conf.h"

void leader_ring(struct core *core, struct update *update)
{
	const Wire__Ring *ring = state_cluster(core->state)->ring;
	Wire__RingForce force = WIRE__RING_FORCE__INIT;
	struct ring_view view;

	if (!ring || ring->in_force == ring->version)
		return;
	ring_look(core->state, &view);
	if (view.lacking || view.behind ||
	    leader_proposed_lately(core, &core->leader->ring_ms, update))
		return;
	force.version = ring->version;
	core_propose_body(core, &force.base, update);
}
