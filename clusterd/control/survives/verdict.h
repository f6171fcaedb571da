/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_SURVIVES_VERDICT_H
#define CLUSTERD_CONTROL_SURVIVES_VERDICT_H

/*
 * The verdict on one assumed failure: whether the cluster goes on, and what becomes of each VM. It
 * asks the judge of protection (protection.h), and makes the plan that the leader would make.
 */

#include <jansson.h>

#include "base/buf.h"
#include "clusterd/control/derived_state.h"
#include "clusterd/core/placement/outlook.h"

/* The cluster on which failures are tried. It must stay where it is in memory. */
struct survives_scene {
	struct view_source source;	/* without a node that is assumed to be off */
	struct projected_usage projected;
	uint64_t nodes;			/* that can fail */
	struct buf assumed;		/* the fate of the VMs that cannot leave in a drain */

	/* For the trials of remedies (remedy_trial.h). */
	const struct view_source *real;	/* without the assumptions, which follow */
	uint32_t drained;
	bool is_off;
	bool omits_remedies;
	json_t *tolls;			/* of the failures that were compared, by name */
	json_t *trials;			/* by remedy; the caller keeps them from page to page */
};

/*
 * drained: a node that is assumed to be drained, or NULL; is_off: it is also switched off.
 * False, with the reason in why: that cannot be. The scene is to be ended in any case.
 */
bool survives_scene_begin(struct survives_scene *scene, const struct view_source *source,
			  const Wire__Node *drained, bool is_off, struct buf *why);
void survives_scene_end(struct survives_scene *scene);

/* Plans the drain of these VMs of one node. Returns how many the drain would try to move. */
struct placement_request;
struct place_yielding;
size_t survives_plan_drain(const struct view_source *source, const struct fate *fates, size_t n,
			   struct placement_request *ret_places, struct place_yielding *yielding);

/* The kinds of reasons why a VM does not come back. Each has its own remedy. */
enum loss_cause {
	LOSS_NONE,
	LOSS_CHOSEN,		/* its settings ask for that */
	LOSS_VOLUME,		/* no cluster survives the loss of a VM's disks */
	LOSS_WIRE,		/* its volume is behind the cards of a link of Corosync */
	LOSS_QUORUM,
	LOSS_PROOF,
	LOSS_WAITS,		/* on_loss=wait */
	LOSS_OWN,		/* its files, devices or rules */
	LOSS_ROOM,
};

struct vm_loss {
	enum loss_cause cause;
	char *why;
	bool is_held;		/* it stays on record as being on its node, for any of its causes */
	bool is_uncertain;	/* a race decides, and the VM may get away */
	bool is_tried_in_vain;	/* it is placed, but its start fails on the locks of its LUN */
};

struct survives_verdict {
	struct failure failure;
	bool goes_on, is_unknown;
	char note[JUDGE_WHY_SIZE];	/* why it does not; else a remark, or "" */
	const Wire__Vm *bystander;	/* that would prevent a power-off; NULL: none */
	uint64_t killing;		/* healthy nodes that would lose their leases */
	struct fate *fates;
	struct vm_loss *losses;		/* one for each fate */
	size_t n;
	struct buf yielders;		/* struct assignment_leaver: the VMs that give way */
	struct buf held;		/* see outlook_hold_back() */
};
void survives_judge(struct survives_scene *scene, const struct failure *failure,
		    struct survives_verdict *ret);
/* Whether that VM comes back, but misses its back=, which holds for the death of its node. */
bool survives_is_late(const struct survives_verdict *verdict, size_t i);
void survives_verdict_free(struct survives_verdict *verdict);

#endif
