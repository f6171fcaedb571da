/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_PROTECTION_H
#define CLUSTERD_CONTROL_PROTECTION_H

/*
 * Protection is whether the cluster would start a VM elsewhere if its node died now, as far as
 * its records tell. Pure functions.
 */

#include <stdbool.h>
#include <stddef.h>

#include "base/buf.h"
#include "clusterd/control/derived_state.h"
#include "clusterd/core/survive/failure.h"

/*
 * NOT_MEANT: no failover is wanted. The reason is a few words, except for PROTECTED.
 */
enum protection { PROTECTED, NOT_PROTECTED, PROTECTION_EXEMPT };
enum protection protect_judge(const struct view_source *source, const Wire__Vm *vm,
			      char *ret_why, size_t size);

/*
 * The same judgement in parts, for any failure that takes nodes. Would the other nodes keep their
 * quorum? Would they get a proof for a node's VMs? Could the VM start elsewhere, given room?
 */
bool protect_goes_on(const struct view_source *source, const struct failure *failure, char *ret_why,
		     size_t size);
bool protect_is_proven(const struct view_source *source, const struct failure *failure,
		       uint32_t node, bool is_on_luns, char *ret_why, size_t size);
enum protection protect_judge_restart(const struct view_source *source, const Wire__Vm *vm,
				      uint32_t node, char *ret_why, size_t size);

/* The part of that which is the same for all VMs of a node. */
struct protect_failover {
	bool votes;			/* the node counts towards the quorum now */
	size_t votes_needed;
	char never[JUDGE_WHY_SIZE];	/* why the others would not act after its death, or "" */
	char waits[JUDGE_WHY_SIZE];	/* why they would wait for an administrator, or "" */
	char domain_waits[JUDGE_WHY_SIZE]; /* the same if its whole failure domain fails */
};
void protect_failover(const struct view_source *source, const Wire__Node *node,
		      struct protect_failover *ret);

/*
 * Why the death of a node could not be proven though there is a device for it, as the last test of
 * that failed, or its watchdog did not reset it; or why it can prove no other node's death. This
 * matters before VMs run there again. Else "".
 */
void protect_node(const struct state *state, uint32_t node, char *ret_why, size_t size);

/*
 * Would either of two nodes go on alone if the other died now? If not, why and what to do, as a
 * sentence; also where only one of several may vote. "" where a majority would be left, where there
 * is only one node, or where that is being changed.
 */
void protect_voters(const struct view_source *source, char *ret_why, size_t size);

/*
 * Which deaths would leave a VM without a place, and why; "" if none would. Where voters are
 * missing and those deaths would end the quorum, that is the cause, whatever rules and room say.
 */
void protect_room(const struct view_source *source, char *ret_why, size_t size);

/*
 * Advice on a VM's disks, one sentence of each kind. Returns whether that kind applies, and appends
 * its sentence to out.
 */
enum { PROTECT_ADVICES = 5 };
bool protect_advise(const struct state *state, const Wire__Vm *vm, size_t which, struct buf *out);

#endif
