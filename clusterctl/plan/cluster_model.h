/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A cluster from a JSON document (doc/planning.md), in the form that the planner takes.
 *
 * Everything has a name in the document and a number for the planner. The reasons that keep a VM
 * off a node become two masks, and can be asked for in words afterwards.
 */
#ifndef CLUSTERCTL_PLAN_CLUSTER_MODEL_H
#define CLUSTERCTL_PLAN_CLUSTER_MODEL_H

#include <jansson.h>

#include "base/cleanup.h"
#include "placement/cluster.h"
#include "placement/place.h"

enum {
	SNAPSHOT_VERSION = 1,
	SNAPSHOT_BYTES = 64 << 20,
	SNAPSHOT_RULES = 8192,
	SNAPSHOT_MEMBERS = 4 * PLAN_VMS,	/* of all rules together */
	SNAPSHOT_WHY_SIZE = 400,
};

/* How a VM leaves a node that is drained. */
enum cluster_model_drain {
	SNAPSHOT_LIVE,
	SNAPSHOT_QUICK,				/* by way of a file */
	SNAPSHOT_STOP,				/* shut down here, started there */
	SNAPSHOT_LEAVE,				/* not at all */
	SNAPSHOT_DRAINS
};
extern const char *const cluster_model_drain_words[SNAPSHOT_DRAINS];

struct cluster_model {
	json_t *json;				/* names are borrowed from it */
	struct plan_cluster cluster;
	const char *node_names[PLAN_NODES + 1];	/* by number; NULL: there is none */
	const char *domain_names[PLAN_NODES + 1];	/* by node; NULL: it has none */
	const char **vm_names, **rule_names;	/* by position */
	enum cluster_model_drain *drains;		/* of VMs, by position */
	uint64_t *used_mib;			/* the same: memory that goes with it */
	struct cluster_model_guest {		/* the same: what only some plans go by */
		int64_t now[PLAN_RESOURCES];	/* it takes until its next start, … */
		int64_t next[PLAN_RESOURCES];	/* … and from then on */
		uint64_t queued_to, migrates_to, avoided;
		bool may_stop;			/* for a shutdown of its node */
		bool may_save;			/* to give way in a drain */
	} *guests;
	bool *stays;				/* the same: balance=no */
	/* MiB/s from one node to the other; 0: not known. */
	uint64_t links[PLAN_NODES + 1][PLAN_NODES + 1];
	uint32_t at_once[PLAN_NODES + 1];	/* migrations that a node has side by side */
	uint64_t up, takes_vms;			/* masks of nodes */
	uint64_t self_fencing;		/* nodes that need no fence device */
	uint64_t voters;			/* those that count towards the quorum now */
	unsigned votes_needed;			/* 0: the document does not say */
	/* By number: why nothing would restart after its death, or only after a person's word. */
	const char *no_failover[PLAN_NODES + 1], *failover_waits[PLAN_NODES + 1];
	const char *domain_waits[PLAN_NODES + 1];	/* the latter if its whole domain fails */
	const char *why_none[PLAN_NODES + 1];	/* … why it takes no VMs; NULL: not said */
	uint64_t cpu[PLAN_NODES + 1];		/* what their processors give, by number */
	json_t *node_of, *vm_of;		/* name -> number, position */
	json_t *having;				/* what nodes have -> mask of them */
	int64_t cpu_has[PLAN_NODES + 1];	/* all that there is of processors, by number */
	/* settings */
	unsigned high, low;			/* thousandths */
	unsigned losses;
	enum placement_room room;
};

/*
 * Takes the document over. NULL: why, of SNAPSHOT_WHY_SIZE, says what is wrong with it, and where.
 */
struct cluster_model *cluster_model_read(json_t *json, char *why);
/* The same from a file, or from stdin for "-". */
struct cluster_model *cluster_model_load(const char *path, char *why);
void cluster_model_free(struct cluster_model *snapshot);
DEFINE_CLEANUP(struct cluster_model *, cluster_model_free);

/*
 * For a VM that needs a place, processors are full as soon as the node is too busy (high_percent),
 * or do not count (load_for=balance). After this call they are full only when nothing is left:
 * balancing and consolidation have their own limits.
 */
void cluster_model_fill_processors(struct cluster_model *snapshot);

/* Prepares for optional moves: a VM that must not migrate live, or at all, stays. */
void cluster_model_for_balance(struct cluster_model *snapshot);

/*
 * Prepares for a drain of these nodes, as the leader does: a VM that is shut down for it may go
 * wherever it can start. With shutdown, that includes VMs that would otherwise stay on the node.
 * The model can be prepared again for other nodes.
 */
void cluster_model_for_drain(struct cluster_model *snapshot, uint64_t nodes, bool shutdown);

/* The number of a node, and the position of a VM, by name; 0 and -1: there is none. */
uint32_t cluster_model_node(const struct cluster_model *snapshot, const char *name);
int64_t cluster_model_vm(const struct cluster_model *snapshot, const char *name);
/* The nodes of the failure domain with that name. */
uint64_t cluster_model_domain(const struct cluster_model *snapshot, const char *name);
/* The nodes that count as one failure with this one. */
uint64_t cluster_model_unit(const struct cluster_model *snapshot, uint32_t node);

/*
 * What keeps a VM from starting on a node, or from going on there, but for room and rules between
 * VMs: "no bridge:br1"; NULL if nothing does. Not for nodes that the snapshot does not have.
 */
const char *cluster_model_barred(const struct cluster_model *snapshot, uint32_t vm, uint32_t node,
				 bool move, char *room);

/* The node is barred only because it is not known whether the VM could go on there. */
bool cluster_model_is_unknown(const struct cluster_model *snapshot, uint32_t vm, uint32_t node);
/* The VM should fail over, and a fault of its files may keep it from that. */
bool cluster_model_is_stranded(const struct cluster_model *snapshot, uint32_t vm);

/* NULL, or why no VM would restart if these nodes died now; for none, why none does as it is. */
const char *cluster_model_no_failover(const struct cluster_model *snapshot, uint64_t dead);
/* NULL, or why their VMs would restart only after an administrator has confirmed the death. */
const char *cluster_model_failover_waits(const struct cluster_model *snapshot, uint64_t dead);
/* NULL, or why nothing would restart after the death of the worst so many units. */
const char *cluster_model_no_failover_of_any(const struct cluster_model *snapshot, unsigned losses);

/*
 * For the reader (cluster_model_read.c): the mask of all that cluster_model_barred() does not bar.
 */
uint64_t cluster_model_may(const struct cluster_model *snapshot, const json_t *vm, bool move);
bool cluster_model_read_into(struct cluster_model *snapshot, char *why);

#endif
