/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_DERIVED_STATE_H
#define CLUSTERD_CONTROL_DERIVED_STATE_H

/*
 * A judgement is what operators want to know of a node or a VM and no record says by itself:
 * in a word how it is, and why that is not known. Pure functions of the state, of where this
 * node stands, and of the time.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "clusterd/core/core.h"
#include "clusterd/core/placement/judge.h"
#include "wire/limits.h"

struct outlook;

struct node_clocks;

/* The state that is shown, the node that shows it, and the time. */
struct view_source {
	const struct state *state;
	struct core_standing standing;
	uint32_t node;		/* own id */
	uint64_t wall_ms;	/* now */
	uint64_t closed_ms;	/* when the last open epoch ended; 0 = there was none here */
	struct membership_view membership;
	struct balance_view busy;	/* loads: NULL if they are of no interest */
	/* When the daemon of node n, at n-1, was last seen, if it is not; 0 = never; NULL: all. */
	const uint64_t *unseen_ms;
	/* Learned by the first that needs them, for all others; NULL: each learns them itself. */
	struct start_queue *turns;
	bool room; /* where a VM can go depends on room and rules, too */
	int32_t utc_offset_s;	/* of the local time; only the status needs it */
	const struct usage_counters *usage;	/* NULL: nothing is known */
	struct outlook *outlook; /* shared by all readers; NULL: protection ignores other VMs */
	const struct idmap *job_reports;	/* NULL: nothing is known */
	uint64_t assumed_voters;	/* after a drain that is only assumed; 0: those on record */
	const struct node_clocks *clocks;	/* NULL: nothing is known */
};

enum { JUDGE_NODES = 64 };

/* The voters, as assumed or else as recorded: bit n-1 = node n. Their number is the same. */
uint64_t derived_voters(const struct view_source *source);

/* The recently reported load of a node or a VM; NULL: unknown. */
const struct node_load *derived_node_load(const struct view_source *source, const Wire__Node *node);
const struct vm_load *derived_vm_load(const struct view_source *source, const Wire__Vm *vm);

/* Holds a record's text and what is said about it. */
enum { JUDGE_WHY_SIZE = WIRE_TEXT_MAX + 300 };

/* A node's name; "" for none. */
const char *derived_name(const struct state *state, uint32_t node);

/*
 * Without an open epoch: the wall clock time up to which the state is what the cluster agreed on,
 * which is when this node last took part in that; 0 if unknown. With one: 0, so that what does not
 * change reads the same each time.
 */
uint64_t derived_as_of(const struct view_source *source);

/* The node is up, and its daemon is a member. */
bool derived_node_here(const struct view_source *source, const Wire__Node *node);
/* In words of clusterctl(8): "up", "up, drained", "daemon-down", "not seen". */
const char *derived_node_state(const struct view_source *source, const Wire__Node *node);
/* When its daemon was last seen here, if it is not seen now; 0 = it is, or that is not known. */
uint64_t derived_node_unseen(const struct view_source *source, const Wire__Node *node);
/* Why, and what holds up its fencing; "" if there is nothing to say. */
void derived_node_why(const struct view_source *source, const Wire__Node *node, char *ret_why,
		      size_t size);

/*
 * Whether a node's reported facts are current; if not, when they were, by the wall clock: 0 =
 * unknown.
 */
bool derived_facts_current(const struct view_source *source, const Wire__Node *node);
uint64_t derived_facts_as_of(const struct view_source *source, const Wire__Node *node);

/*
 * Checks the size of a VM, with a sentence: -ENOSPC if no node could ever run it, -EDOM if none has
 * so much, 0 and nothing if all is well, or a node has not reported its size.
 */
int derived_size(const struct state *state, const char *name, const Wire__Essence *essence,
		 struct buf *out);

/*
 * The most memory that a node has for VMs, be it up or not, in huge pages for a VM that wants
 * these; -1 = a node has not reported.
 */
int64_t derived_memory_max(const struct state *state, const Wire__Essence *essence);

/* No node runs the VM or is about to. */
bool derived_vm_at_rest(const Wire__Vm *vm);
/*
 * Are the records of VMs current, as far as the cluster knows? Without an open epoch other nodes
 * may have done anything since, or this node's kernel may be another one; but while an epoch merely
 * gives way to the next, and a majority of the voters is here, no node acts.
 */
bool derived_knows(const struct view_source *source);

/* The judge of what this node knows. */
struct judge derived_judge(const struct view_source *source);

/* Nodes, bit n-1 each, that may run a VM which no node has by the record: they have yet to look. */
uint64_t derived_vm_not_looked(const struct view_source *source, const Wire__Vm *vm);
/* Are there any? */
bool derived_vm_sought(const struct view_source *source, const Wire__Vm *vm);
/* Whether the VM's move waits for a node without clusterd. If so, says that and what helps. */
bool derived_vm_awaits_daemon(const struct view_source *source, const Wire__Vm *vm, char *ret_why,
			      size_t size);
/* The VM may run nowhere, because its move waits for a node that cannot take the next step. */
bool derived_vm_is_stranded(const struct view_source *source, const Wire__Vm *vm);
/* The VM should run, and may stand still because it is stranded or its move is stuck. */
bool derived_vm_is_held_up(const struct view_source *source, const Wire__Vm *vm);
/* "running", "unknown", … */
const char *derived_vm_state(const struct view_source *source, const Wire__Vm *vm);
/* The state it had when that was known last; "": it is known, or its node alone is silent. */
const char *derived_vm_last_known(const struct view_source *source, const Wire__Vm *vm);
/*
 * For a VM in an unknown state: its last state, or what is wrong with its silent node, and what to
 * do. Else "".
 */
void derived_vm_why(const struct view_source *source, const Wire__Vm *vm, char *ret_why,
		    size_t size);
/* The end of an advice for a half-dead node; "" below the feature level of node fence. */
const char *derived_or_fence(const struct state *state, const Wire__Node *node, char *room,
			     size_t size);
/* Why its state is only the last one known, although its node is up; false: it is current. */
bool derived_vm_doubt(const struct view_source *source, const Wire__Vm *vm, char *ret_why,
		      size_t size);
/* Why the VM is not as wanted, by its record; but what its start waits for is given as of now. */
void derived_vm_detail(const struct view_source *source, const Wire__Vm *vm, char *ret_detail,
		       size_t size);

/*
 * For a VM that waits for its turn to start: a clause that says what it waits for. False: it does
 * not wait, or nothing is known.
 */
bool derived_vm_waits(const struct view_source *source, const Wire__Vm *vm, char *ret_why,
		      size_t size);

/*
 * The next try to start a VM that has failed: which one it is of how many, and in what time it
 * comes, as far as the clocks of two nodes agree. False if none is to come.
 */
struct derived_retry {
	uint64_t try, of, in_ms;
};
bool derived_vm_retry(const struct view_source *source, const Wire__Vm *vm,
		      struct derived_retry *ret_retry);

/* Says why a node that is daemon-down does not look after its VMs. False: no cause is known. */
bool derived_daemon_fault(const struct view_source *source, const Wire__Node *node, char *ret_why,
			  size_t size);

#endif
