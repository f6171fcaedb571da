/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_PLACEMENT_OUTLOOK_H
#define CLUSTERD_CORE_PLACEMENT_OUTLOOK_H

/*
 * The outlook says which VMs would have no place if their node died, and why: it makes the plan
 * that the leader would make. VMs that no other node may run are not in it; place.h says why.
 */

#include "base/idmap.h"
#include "clusterd/core/placement/projected.h"
#include "clusterd/core/survive/outage.h"

/* Why a VM has no place. */
struct outlook_cause {
	char *nodes;		/* the nodes with their objections; NULL: all of them lack room */
	const char *lacking;	/* what the first one without room lacks, in words; NULL: none */
	bool yields;		/* the VM has agreed to wait for room */
};
void outlook_cause_free(struct outlook_cause *cause);

/*
 * Plans for the death of these nodes, and tells the cause for the VM at that position. new_name: of
 * a VM that the projection has and the state has not. The projection is as before afterwards.
 */
void outlook_explain(const struct state *state, struct projected_usage *projected, uint64_t dead,
		     uint32_t vm, const char *new_name, struct outlook_cause *ret);

/*
 * The projection has a migrating or queued VM on its destination. This puts it back on its source
 * if that node fails, or if the destination dies. Letting go undoes that.
 */
void outlook_hold_back(const struct state *state, struct projected_usage *projected,
		       const struct failure *failure, struct buf *held);
/* Puts the VM at that position on these nodes, until the same letting go. */
void outlook_hold(struct projected_usage *projected, uint32_t at, uint64_t on, struct buf *held);
void outlook_let_go(struct projected_usage *projected, struct buf *held);

/* The VMs that a failure hits, in ascending order and without places. The caller frees them. */
size_t outlook_find_hit(const struct state *state, const struct projected_usage *projected,
			const struct failure *failure, struct fate **ret_fates);
/*
 * Gives these VMs places outside of the failure's nodes. stays and causes may be NULL, or have an
 * element for each VM: it is not to be placed; and why it has found no place.
 */
void outlook_place(const struct state *state, struct projected_usage *projected,
		   const struct failure *failure, struct fate *fates, size_t n, const bool *stays,
		   struct outlook_cause *causes);

/* The outlook for the death of each node, kept for all who ask until it is out of date. */
struct outlook {
	struct idmap causes;		/* by VM id: struct outlook_cause */
	struct outlook_outage *outages;	/* one for each VM, ascending */
	size_t outages_n;
	char *yielders[PLAN_NODES];	/* the VMs that would give way if node n died, at n - 1 */
	uint64_t index, ready, made_ms;
	bool is_made;
};
void outlook_free(struct outlook *outlook);
/* index: of the last entry that was applied. */
void outlook_refresh(struct outlook *outlook, const struct state *state, const struct loads *loads,
		     uint64_t ready, uint64_t index, uint64_t now_ms);
/* NULL: it would have a place. */
const struct outlook_cause *outlook_of(const struct outlook *outlook, uint64_t vm);

/* The longer of a VM's outages after the death of its node, with its BMC and without. */
struct outlook_outage {
	uint64_t vm;
	bool comes_back;
	enum failure_kind kind;
	struct outage_times times;
	uint32_t node;			/* that dies */
};
/* NULL: it would not come back. */
const struct outlook_outage *outlook_outage_of(const struct outlook *outlook, uint64_t vm);

#endif
