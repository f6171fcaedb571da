/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MIGRATE_PHASE_H
#define MIGRATE_PHASE_H

/*
 * The VM operation machine: which phase a VM of the cluster is in, which node may let its
 * vCPUs run there, and what follows when a node is proven not to hold it any more. Pure: it
 * sees node numbers only. Apply is its one user; the numbers are those of Vm.Phase in
 * wire/schema.proto.
 *
 *            +-----------------------------------------------------------+
 *            v                                                           |
 *   OFF --> STARTING --> RUN --> STOPPING --> OFF                        |
 *    |          |         |                                              |
 *    |          +-> OFF   +--> COPYING --> GO --> RESUMING --> RUN       |
 *    v                    |       |         |                            |
 *  FAILED                 |       +-> ABORTING --> RUN, OFF              |
 *                         |                                              |
 *                         +--> SAVING --> SAVED --> RESTORING --> CONSUMED
 *
 * OFF        nobody may run it
 * STARTING   owner creates the domain
 * RUN        owner runs it
 * STOPPING   owner shuts it down, then hard; a Windows may instead go back to RUN, or to SAVING
 * COPYING    source owns and runs it (or nobody, if it handed over); destination receives, paused
 * GO         destination owns it, complete and paused; the source must hand over first
 * RESUMING   the source has handed over; the destination lets it run
 * ABORTING   source owns it (or nobody, if it is gone); destination destroys its copy
 * SAVING     source writes the memory to the volume
 * SAVED      nobody holds it; the image is the VM
 * RESTORING  destination restores, paused
 * CONSUMED   image renamed; destination may have let it run: the image is dead
 * FAILED     given up; waits for the administrator
 *
 * A source is gone in one of two ways. It handed over: by its own word the guest stood still there
 * since its memory was complete. Or it is gone without that word, dead or silent about it: then the
 * guest may have run on and written to its disks, and no copy of its memory may run any more.
 *
 * And it may turn up there again, started by somebody else, while the copy waits, runs or is being
 * destroyed: from each of these phases that leads to OFF, with both of them in maybe.
 *
 * By post-copy the destination begins to run at some moment of COPYING that no commit marks, and
 * its being ready means that it has run and has all the memory. So the roles are reversed: however
 * the source goes, the destination may go on; and without the destination the source must not. Only
 * the source's own word that the guest never left leads to ABORTING. If the destination is gone,
 * COPYING lasts until that word, which then leads to RUN, or until the source is gone, too.
 *
 * Source: the hand-over of migrate/README.md, whose faults are those of libvirt's
 * peer-to-peer protocol (virDomainMigratePerform3 .. Finish3 .. Confirm3).
 */

#include <stdbool.h>
#include <stdint.h>

#include "base/state_machine.h"

enum vm_phase {
	VM_PHASE_OFF,
	VM_PHASE_STARTING,
	VM_PHASE_RUN,
	VM_PHASE_STOPPING,
	VM_PHASE_COPYING,
	VM_PHASE_GO,
	VM_PHASE_RESUMING,
	VM_PHASE_ABORTING,
	VM_PHASE_SAVING,
	VM_PHASE_SAVED,
	VM_PHASE_RESTORING,
	VM_PHASE_CONSUMED,
	VM_PHASE_FAILED,
	VM_PHASES
};

extern const struct sm_state vm_phases[VM_PHASES];

/* Node numbers are 1..64; 0 is none. maybe has bit n-1 for node n. */
struct vm_phase_state {
	enum vm_phase phase;
	uint32_t owner, from, to;
	uint64_t maybe;
	bool postcopy; /* of COPYING and GO */
};

static inline uint64_t vm_phase_bit(uint32_t node)
{
	return node >= 1 && node <= 64 ? UINT64_C(1) << (node - 1) : 0;
}

/* NULL, or the invariant that does not hold, in words. */
const char *vm_phase_broken(const struct vm_phase_state *op);

/*
 * The one way to change phase; owner, from, to and maybe are set by the caller before. NULL, or
 * why not, in words: there is no such edge, or the invariant would not hold afterwards. Then
 * nothing is changed.
 */
const char *vm_phase_try(struct vm_phase_state *op, enum vm_phase next);
/* The same where it cannot fail: asserts that. */
void vm_phase_move(struct vm_phase_state *op, enum vm_phase next);

/*
 * A node is proven not to hold the VM, or to write to none of its disks: by its own report, by
 * proof of death, or because the storage refuses it. Takes it out of maybe, moves the machine on
 * and returns what that means. handed_over is its own word that it is the source of a live move and
 * that the guest has not run there since its memory was complete; no other proof is that. The
 * invariant holds before.
 */
enum vm_phase_gone {
	VM_PHASE_GONE_NOTHING,	/* it had no part */
	VM_PHASE_GONE_STOPPED,	/* it was running or to run there: it is off now */
	VM_PHASE_GONE_GO_ON,	/* the source has handed over: the destination may let it run */
	VM_PHASE_GONE_WAIT,    /* one end of a live move is gone: the other has yet to report */
	VM_PHASE_GONE_GIVE_UP,	/* source gone without that word: the copy must not run */
	VM_PHASE_GONE_BACK,		/* destination gone: the source runs it; new right */
	VM_PHASE_GONE_IMAGE,	/* destination gone before the image was consumed: it is the VM */
};
enum vm_phase_gone vm_phase_node_gone(struct vm_phase_state *op, uint32_t node, bool handed_over);

/*
 * A node holds the VM that by the record did not. Puts it into maybe. True if it is the source of a
 * live move and was gone: what it has now may have written to the disks, and no copy of the memory
 * may run any more. Then no node owns the VM; it is OFF, and each of them has to be proven gone.
 * The same holds for the destination of a post-copy that was gone.
 */
bool vm_phase_node_found(struct vm_phase_state *op, uint32_t node);

/* The node whose vCPUs may run now, 0 for none. */
uint32_t vm_phase_runner(const struct vm_phase_state *op);
/* Is a move under way, so that other requests must wait? */
bool vm_phase_moving(enum vm_phase phase);

/* A refusal with these words passes soon, so the source tries again. libvirt uses them, too. */
#define VM_PHASE_LEAVING "is already being removed"

#endif
