/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_RECONCILE_QUEUE_H
#define CLUSTERD_CORE_RECONCILE_QUEUE_H

/*
 * The reconcile queue is what must be looked at again. The parts of a core are level-triggered:
 * each compares what is with what should be, and could be run after every event. Most events change
 * nothing that it reads; then it would find what it found before, and is left out.
 *
 * A reconciler is one such part. It is due when
 *
 *	something that it reads has changed (the topics of reconcile_queue.c),
 *	or it did something in its last run: what it remembers of that is new to it, too,
 *	or a time has come for which it asked with update_wake() in its last run.
 *
 * While it is not due it still waits for that time, so the update of each step asks for it again.
 * A reconciler that may not be run at all (no epoch is open, for one) rests: it waits for no time,
 * and begins with everything when it may again.
 *
 * There are more VMs than all else, so those reconcilers that go through them keep a list: the VMs
 * that are due, by the same rules for each of them.
 *
 * A reconciler has these duties: what it reads besides the time it was given must be a topic of it;
 * where it compares with the time it must ask to be woken when the comparison will turn out
 * differently; and a run that did nothing must leave it such that the next would find the same. An
 * eager core (core.h) runs all reconcilers at each step. tests/trace checks in every test that the
 * result is the same.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/timers.h"
#include "clusterd/core/update.h"

struct core;

enum reconciler_id {
	RECONCILER_DIGEST_VOTE,
	RECONCILER_LEADER,
	RECONCILER_PROOFS,
	RECONCILER_SELF,
	RECONCILER_WATCH,
	RECONCILER_FENCES,
	RECONCILER_DEVICE_CHECKS,
	RECONCILER_VMS,
	RECONCILER_LEFTOVERS,
	RECONCILER_VOLUMES,
	RECONCILER_BEATS,
	RECONCILER_RING,
	RECONCILER_MEASURE,
	RECONCILER_INQUIRY,
	RECONCILER_BACKUP,
	RECONCILER_PEERS,
	RECONCILERS
};

/* Tables are topics, too: bit n = table n. */
#define TOPIC_TABLE(name) (UINT64_C(1) << WIRE__TABLE__TABLE_##name)
#define TOPIC_APPLIED (UINT64_C(1) << 32)	/* an entry of the log was */
#define TOPIC_STANDING (UINT64_C(1) << 33)	/* in the epoch, the group and the ring */
#define TOPIC_HERE (UINT64_C(1) << 34)		/* what only this node knows: of its agents */
#define TOPIC_OWN (UINT64_C(1) << 35)		/* what the reconciler itself did last */
#define TOPIC_VM (UINT64_C(1) << 36)		/* a VM is on its roll */
#define TOPIC_COPIES (UINT64_C(1) << 37)	/* whose copies are known to be right */
#define TOPIC_ENDING (UINT64_C(1) << 38)	/* news of a live migration, a check or a job */
#define TOPIC_LOADS (UINT64_C(1) << 39)		/* the nodes' loads: load_reports.h */
#define TOPIC_BACKUP (UINT64_C(1) << 40)	/* the backup agent here has got further */
#define TOPIC_PEERS (UINT64_C(1) << 41)		/* a peer agent here has */
#define TOPIC_NETWORKS (UINT64_C(1) << 42)	/* whom the nodes hear: network/proof_judge.h */
#define TOPIC_ALL UINT64_MAX

/* The VMs that a reconciler is to look at. */
struct dirty_vms {
	bool all;
	uint64_t *ids;			/* in no order; one may be there twice */
	size_t n, cap;
	struct timers timers;		/* what VMs wait for, by id */
};

struct reconciler {
	uint64_t news;			/* topics, since its last run */
	uint64_t wake_ms;		/* what that run asked for; 0 = nothing */
	bool due;			/* not only run for an eager core: of the present run */
	uint64_t heard;			/* topics that the present run is for */
	uint64_t acts, outer_ms;	/* of the core and of the update, when it began */
	struct dirty_vms dirty;
};

struct reconcile_queue {
	struct reconciler reconcilers[RECONCILERS];
	uint64_t acts;			/* proposals and asks so far */
};

void reconcile_queue_init(struct reconcile_queue *queue);
void reconcile_queue_free(struct reconcile_queue *queue);

/* Something of these topics has changed. */
void reconcile_queue_hear(struct reconcile_queue *queue, uint64_t topics);
/* The VM's record has changed. */
void reconcile_queue_hear_record(struct reconcile_queue *queue, uint64_t vm);
/* This node's own knowledge of the VM has changed; that of all VMs. */
void reconcile_queue_hear_vm(struct reconcile_queue *queue, uint64_t vm);
void reconcile_queue_hear_vms(struct reconcile_queue *queue);

/*
 * True: the reconciler is to be run, between this and reconcile_queue_end(). If not, its wish for a
 * time is repeated.
 */
bool reconcile_queue_begin(struct core *core, enum reconciler_id id, struct update *update);
void reconcile_queue_end(struct core *core, enum reconciler_id id, struct update *update);
/* The reconciler cannot run at this time. */
void reconcile_queue_rest(struct core *core, enum reconciler_id id);

/*
 * The VMs that the reconciler is to look at in this run, ascending by id, and how many; the caller
 * frees them. Those that were removed are among them, unless ret_all: then it is all there are.
 */
uint64_t *reconcile_queue_take_vms(struct core *core, enum reconciler_id id, size_t *ret_n,
				   bool *ret_all);
/* Around what is done about one of them: its wishes and acts become its own. */
struct vm_turn {
	uint64_t vm, acts, outer_ms;
};
struct vm_turn reconcile_queue_begin_vm(struct core *core, uint64_t vm, struct update *update);
void reconcile_queue_end_vm(struct core *core, enum reconciler_id id, const struct vm_turn *turn,
			    struct update *update);

#endif
