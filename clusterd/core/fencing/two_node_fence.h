/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_FENCING_TWO_NODE_FENCE_H
#define CLUSTERD_CORE_FENCING_TWO_NODE_FENCE_H

/*
 * While one of two voters is missing, no epoch can be open: the one that is left has a fence device
 * switch the other off. Once that is verified it goes on alone (clusterd/core/log/replica.h has the
 * rule, and why). No epoch is open then, so this is the one power-off that no committed operation
 * has asked for, and the budget of fencing does not stop it; it is on record as soon as the epoch
 * is open.
 *
 * While a disk witness is in force, the node must win that instead (witness/contest.h).
 *
 * Nothing is asked of a device unless
 *
 *	this node is entitled to go on alone, and
 *	the other is neither a member of the group nor in the totem ring.
 *
 * The node on which fewer managed VMs run waits fence.delay_s; with equally many, the one with the
 * higher id. Both know that from the same records. So after a cut between two living nodes the one
 * with more VMs goes on, and they do not fence each other.
 *
 * A node that is seen to write its heartbeat to a volume is alive, and may only be isolated. Both
 * then first wait fence.isolation_s for the network, or until no heartbeat is seen any more, and
 * ask no device (isolation.h). Nothing is lost by that, for guests run on there. fence.delay_s
 * counts from the end of the whole grace: the two do not see a heartbeat stop at the same time, and
 * would else fence each other at once. A network that comes and goes, and lets no epoch be open,
 * makes the grace begin anew, for three times as long in all.
 *
 * A node that was stopped cleanly is not powered off while its freeze lasts (node.freeze_s).
 * Neither is one that was not seen since this daemon began, before node.join_grace_s is over: it
 * may be booting. Until then the device is only asked. Off is off, with an order or without one.
 * The same holds while the other may be looking for the key of a rekey (keys/rekey.h).
 *
 * The device is also only asked while a power test is to switch off a node that is here: if cables
 * are swapped, the test has hit the other, whose device would hit that node (power_test.h).
 *
 * An administrator's word counts as well, where no device can tell (node confirm-dead).
 *
 * Only an answer that it is off counts, and only until the other is seen again: as a member, or, as
 * long as no epoch was opened by it, in the ring; and for no longer than any answer of a device
 * (CORE_FENCE_ANSWER_MS) while no epoch is open. It does not count while the other is seen to write
 * its heartbeat: then the device switches another machine, or the heartbeat ends in a moment. Nor
 * does it while a third node is away that was there when a device was told to act (wrong_node.h).
 */

#include <stdbool.h>
#include <stdint.h>

#include "clusterd/core/state/cluster_clock.h"
#include "clusterd/core/update.h"

struct core;

/* A device's report that the other voter is off. */
struct peer_off_proof {
	uint32_t node;			/* 0: there is none */
	uint64_t since_ms;		/* it was missing then */
	uint64_t missing_ms;		/* and for so long when an epoch was opened by this */
	uint64_t at_ms;
	uint64_t good_ms;		/* from then on it ages: since an epoch by it was open */
	uint64_t device;
	bool status_only;
	bool used, in_use;		/* an epoch was opened by it; and is open */
	bool doubted;			/* it may be about a third node, which went just then */
	bool told;			/* that is on record */
	uint64_t base;			/* entries up to this one are older than that epoch */
	uint64_t told_ms, told_epoch;
	Wire__AgentReply *reply;
};

struct two_node_fence {
	uint64_t begun_ms;		/* this daemon's first step */
	uint64_t seen;			/* nodes in the ring since */
	uint32_t other;			/* the missing voter; 0 = none */
	uint64_t since_ms;		/* since when */
	struct cluster_clock clock;     /* counts from what is on record, in no epoch either */
	uint64_t armed_ms;		/* the end of the last disarm (disarm.h); 0 = none */
	uint64_t urged_ms;		/* until then, confirm-dead lets it race for the witness */
	uint64_t closed_ms;		/* since when no epoch is open; 0 = one is */
	bool is_beating, in_ring;	/* the other is seen to write its heartbeat; its corosync */
	uint64_t beat_ms, ring_ms;	/* until when; 0 = never, since it is missing */
	uint64_t ask, device;		/* a call under way; 0 = none is */
	bool status_only;
	uint64_t told;			/* the ring when a device was told to act, … */
	uint64_t hit;			/* … and went since: from then on it is only asked */
	bool doubted;			/* as of its proof, when it began */
	bool answered;			/* that ended */
	Wire__AgentReply *reply;	/* like this; NULL: without an answer */
	unsigned attempts;
	uint64_t retry_ms, retry_wall_ms;
	char failed[1500];		/* how the last call failed; "" = none did */
	struct peer_off_proof proof;
	bool needs_proof;		/* only a proof that the other is off is missing */
	char why[4000];			/* why nothing is open, if this is why; or "" */
};

void two_node_fence_free(struct two_node_fence *two_node);
/* An agent's answer; false: to none of these calls. */
bool two_node_fence_reply(struct core *core, uint64_t ask, const Wire__AgentReply *reply);
/*
 * An administrator vouches that this node is off. False: that is no reason to go on alone, as it is
 * not the one that is missing, or this node may not.
 */
bool two_node_fence_vouch(struct core *core, uint32_t other, const char *who,
			  struct update *update);
/* Runs once in every step, before the leader: the record of the power-off comes first. */
void two_node_fence_run(struct core *core, struct update *update);

#endif
