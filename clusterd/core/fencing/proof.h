/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_FENCING_PROOF_H
#define CLUSTERD_CORE_FENCING_PROOF_H

/*
 * A proof shows that VMs which may run on a lost node can write to their disks no more. Only then
 * do they start elsewhere. Each kind is a row of the table in proof.c: for which VMs it is a proof,
 * and whether it could be had for a node.
 *
 * One of two voters that is left can commit nothing: only a device or an administrator can prove to
 * it that the other is off (two_node_fence.h), unless it wins the disk witness.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "clusterd/core/state/state.h"

struct apply;

enum proof_kind {
	PROOF_DEVICE,		/* a fence device reports that the node is off */
	PROOF_WORD,		/* an administrator confirms it */
	PROOF_LEASE,		/* the node was silent for longer than its lease (self_fence.h) */
	PROOF_VOLUMES,		/* the volumes refuse its writes */
	PROOF_BOOT,		/* another kernel runs there */
	PROOF_KINDS
};

struct proof {
	enum proof_kind kind;
	uint32_t node;
	const char *how;	/* for a node that is off: the source, in words, … */
	const Wire__Operation *op; /* … when asked by this one; NULL: it is put on record as one */
};

/* The only way by which VMs leave a node that does not say so itself. */
void apply_proof(struct apply *apply, const struct proof *proof);

/* Something that would prove a node's death if it died now. */
struct proof_source {
	enum proof_kind kind;
	size_t next;		/* of the records that can be one */
	const char *label, *name; /* both together are what people call it */
	const char *shared;	/* those with the same word here fail together */
	bool of_disks;		/* it is a proof only for VMs with all disks on such volumes */
};
/* Goes on to the next one, from { 0 }; false: there are no more. */
bool proof_next(const struct state *state, const Wire__Node *node, struct proof_source *source);

/* Whether the others could commit a cut without a power-off: three vote, or a disk witness. */
bool proof_can_cut_off(const struct state *state);

/* Would the others learn of the death of all VMs there also without a fence device? */
bool proof_needs_no_device(const struct state *state, const Wire__Node *node);

/* Records with the same one are parts of one device, such as the outlets of a PDU. */
const char *fence_address(const Wire__Fence *fence);

#endif
