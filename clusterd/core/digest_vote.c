/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/digest_vote.h"

#include <stdio.h>
#include <string.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "clusterd/core/core_private.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/state/state.h"
#include "messages/cluster.h"
#include "wire/message.h"

enum { TELL_AGAIN_MS = 1000, NODE_MAX = 64 };
enum { CHECK_MS = 60000, CHECK_DISPUTED_MS = 5000, CHECK_ENTRIES = 1000 };

/* ---------------------------------------------------------------- what is known */

void digest_vote_note(struct digest_vote *digests, uint64_t index, uint64_t digest)
{
	digests->own[index % DIGEST_VOTES_KEPT] = digest;
}

void digest_vote_copied(struct digest_vote *digests, uint64_t index, uint64_t digest)
{
	memset(digests->own, 0, sizeof(digests->own));
	digest_vote_note(digests, index, digest);
	digests->copied = index;
	digests->vouched = 0;
}

static uint64_t voters_of(const struct core *core)
{
	const Wire__Cluster *cluster = state_cluster(core->state);
	uint64_t voters = 0;

	for (size_t i = 0; cluster && i < cluster->n_voters; i++)
		voters |= vm_phase_bit(cluster->voters[i]);
	return voters;
}

/* A digest, and of what came before it. */
static bool check_fits(const Wire__Command *command, uint64_t index)
{
	const Wire__CheckDigest *check = command->check;

	return command->node >= 1 && command->node <= NODE_MAX && check->index > 0 &&
	       check->index < index && check->digest != 0;
}

/* With another disk this node was another one, whose digest says nothing about this state. */
static void digest_note_vouched(struct core *core, const Wire__Command *command)
{
	struct digest_vote *digests = &core->digests;

	if (command->node == core->node && command->check->disk_id == core->disk_id &&
	    command->check->index > digests->vouched)
		digests->vouched = command->check->index;
}

static void vouch_by(struct core *core, uint64_t index, const struct buf *packed)
{
	_cleanup_(wire_room_free) struct wire_room room = { 0 };
	const Wire__Command *command =
		wire_read(&room, &wire__command__descriptor, packed->data, packed->len);

	if (command && command->body_case == WIRE__COMMAND__BODY_CHECK &&
	    check_fits(command, index))
		digest_note_vouched(core, command);
}

/* From the newest one on: what is at or below what it has vouched for is about older ones yet. */
static void vouch_by_log(struct core *core)
{
	const struct replica *replica = core->replica;
	uint64_t epoch, index = replica_last(replica, &epoch);
	Wire__CheckDigest check = WIRE__CHECK_DIGEST__INIT;
	_cleanup_(buf_free) struct buf mark = { 0 };

	/* A log may be long, and what lacks these bytes is no CHECK of this disk. */
	check.disk_id = core->disk_id;
	wire_pack(&check.base, &mark);
	for (; index >= replica_first(replica) && index > core->digests.vouched + 1; index--) {
		const struct buf *packed = replica_command(replica, index, &epoch);

		if (memmem(packed->data, packed->len, mark.data, mark.len))
			vouch_by(core, index, packed);
	}
}

void digest_vote_load_done(struct core *core)
{
	struct digest_vote *digests = &core->digests;
	uint64_t below = replica_first(core->replica) - 1;

	vouch_by_log(core);
	digests->copied = digests->vouched >= below ? 0 : below;
	digest_vote_note(digests, state_index(core->state), state_digest(core->state));
}

/* The digest of this node's copy at that index; 0: not known, or no longer. */
static uint64_t digest_at(const struct core *core, uint64_t index)
{
	uint64_t now = state_index(core->state);

	if (index == 0 || index > now || index + DIGEST_VOTES_KEPT <= now)
		return 0;
	return core->digests.own[index % DIGEST_VOTES_KEPT];
}

/*
 * Notes whether a node's copy is the same as this one, by its digest. A majority decides whether
 * this one is right.
 */
static void compare_own(struct core *core, const Wire__Command *command, uint64_t epoch)
{
	const Wire__CheckDigest *check = command->check;
	struct digest_vote *digests = &core->digests;
	uint64_t own = digest_at(core, check->index), bit = vm_phase_bit(command->node), was;

	if (epoch > digests->sound_epoch) {
		digests->sound = 0;
		digests->sound_epoch = epoch;
	}
	if (own == 0 || epoch < digests->sound_epoch)
		return;
	was = digests->sound;
	digests->sound = check->digest == own ? was | bit : was & ~bit;
	if (digests->sound != was)
		reconcile_queue_hear(&core->queue, TOPIC_COPIES);
}

void digest_vote_hear(struct core *core, const Wire__Command *command, uint64_t index,
		      uint64_t epoch)
{
	struct digest_vote *digests = &core->digests;
	const Wire__CheckDigest *check = command->check;

	if (!check_fits(command, index))
		return;
	digest_note_vouched(core, command);
	compare_own(core, command, epoch);
	if (check->index < digests->index)
		return;
	if (check->index > digests->index) {
		digests->index = check->index;
		digests->index_epoch = epoch;
		digests->told = digests->independent = digests->waiting = digests->entries = 0;
		digests->proposed_ms = 0;
		/* A dispute goes on over many checks. */
		digests->noted = digests->disputed ? digests->noted : 0;
	}
	digests->entries++;
	digests->told |= vm_phase_bit(command->node);
	digests->independent &= ~vm_phase_bit(command->node);
	if (check->disk_id)
		digests->independent |= vm_phase_bit(command->node);
	if (check->waiting)
		digests->waiting |= vm_phase_bit(command->node);
	/* Disputes of older epochs may have been settled without this node's knowledge. */
	if (epoch == core->standing.epoch)
		digests->disputed |= check->disputed & voters_of(core);
	digests->digests[command->node] = check->digest;
}

static uint64_t own_digest(const struct core *core)
{
	return digest_at(core, core->digests.index);
}

/* The lowest of some nodes; there is one. */
static uint32_t lowest_node(uint64_t nodes)
{
	return (uint32_t)__builtin_ctzll(nodes) + 1;
}

/* Nodes that have reported another digest than this one. */
static uint64_t others_than(const struct digest_vote *digests, uint64_t digest)
{
	uint64_t nodes = 0;

	for (uint64_t left = digests->told; left; left &= left - 1)
		if (digests->digests[lowest_node(left)] != digest)
			nodes |= left & -left;
	return nodes;
}

/* Is there a digest that differs from another one, or from this node's? */
static bool digests_differ(const struct digest_vote *digests, uint64_t own)
{
	uint64_t one = own;

	for (uint64_t left = digests->told; left && one == 0; left &= left - 1)
		one = digests->digests[lowest_node(left)];
	return others_than(digests, one) != 0;
}

/* Voters that are here with another disk than they became one with: until that has a vote. */
static uint64_t with_new_disks(const struct core *core)
{
	struct voters voters;
	uint64_t nodes = 0;

	state_voters(core->state, &voters);
	for (size_t i = 0; i < voters.n; i++) {
		uint64_t disk = replica_disk_id(core->replica, voters.nodes[i]);

		if (disk && voters.disks[i] && disk != voters.disks[i])
			nodes |= vm_phase_bit(voters.nodes[i]);
	}
	return nodes;
}

/*
 * Voters whose digests count: copies of another node's only where no voter can object. An outvoted
 * node gives up its disk, so the winners must have a majority of the disks that vote.
 */
static uint64_t counted_voters(const struct core *core)
{
	const struct digest_vote *digests = &core->digests;
	uint64_t voters = voters_of(core) & ~with_new_disks(core), told = voters & digests->told;
	uint64_t missing = (core->standing.epoch_nodes | digests->disputed) & voters & ~told;
	bool same = told && !(told & others_than(digests, digests->digests[lowest_node(told)]));

	return voters & (missing || !same ? digests->independent : digests->told);
}

/* How many voters have to say the same: more than half of all, or one of two that is alone. */
static int votes_needed(const struct core *core)
{
	return core->standing.alone ? 1 : __builtin_popcountll(voters_of(core)) / 2 + 1;
}

/*
 * Is a voter alone with its digest? A node that began with an empty disk has applied that voter's
 * log: if it has something else, the voter may be wrong as well. To start over would end the same.
 */
static bool digest_is_in_doubt(const struct core *core, uint64_t digest)
{
	const struct digest_vote *digests = &core->digests;
	uint64_t others = others_than(digests, digest) & digests->independent,
		 own = own_digest(core);

	/* This node may not have reported yet. */
	if (own && own != digest && !digests->copied)
		others |= vm_phase_bit(core->node);
	return core->standing.alone && (others & with_new_disks(core));
}

/* The digest that a majority of the voters has reported; false if there is none. */
static bool find_majority(const struct core *core, uint64_t *ret_digest)
{
	const struct digest_vote *digests = &core->digests;
	uint64_t nodes = counted_voters(core);

	for (uint64_t left = nodes; left; left &= left - 1) {
		uint64_t digest = digests->digests[lowest_node(left)];
		uint64_t same = nodes & ~others_than(digests, digest);

		if (__builtin_popcountll(same) >= votes_needed(core) &&
		    !digest_is_in_doubt(core, digest)) {
			*ret_digest = digest;
			return true;
		}
	}
	return false;
}

/* ---------------------------------------------------------------- asking and telling */

static void digest_propose(struct core *core, uint64_t index, uint64_t digest,
			   struct update *update)
{
	Wire__CheckDigest check = WIRE__CHECK_DIGEST__INIT;

	check.index = index;
	check.digest = digest;
	check.disk_id = core->digests.copied ? 0 : core->disk_id;
	check.disputed = core->digests.disputed;
	check.waiting = core->digests.agreed != core->standing.epoch;
	core_propose_body(core, &check.base, update);
}

/* Has each voter that is here and ready answered the question of this epoch? */
static bool all_have_told(const struct core *core)
{
	const struct digest_vote *digests = &core->digests;

	return digests->index_epoch == core->standing.epoch &&
	       (core->standing.ready_nodes & voters_of(core) & ~digests->told) == 0;
}

/*
 * When the leader is to ask again; 0 = now. Where there is nothing new in the copies, the answers
 * would be the same. A dispute may last until a person ends it, or a voter that was away: that one
 * speaks for itself only if it can go on from its own state, with a log that goes back so far.
 */
static uint64_t ask_at_ms(const struct core *core, uint64_t index)
{
	const struct digest_vote *digests = &core->digests;
	/* The answers are entries, too. */
	bool news = index > digests->asked_index + digests->entries;

	if (digests->asked_epoch != core->standing.epoch)
		return 0;
	if (digests->disputed)
		return news || !all_have_told(core) ? digests->asked_ms + CHECK_DISPUTED_MS
						    : UINT64_MAX;
	if (digests->agreed != core->standing.epoch)
		return digests->asked_ms + TELL_AGAIN_MS;
	if (!news)
		return UINT64_MAX;
	return index >= digests->asked_index + CHECK_ENTRIES ? 0 : digests->asked_ms + CHECK_MS;
}

/* The leader begins a vote with its own digest, in an epoch of which all members have an entry. */
static void digest_begin_vote(struct core *core, struct update *update)
{
	struct digest_vote *digests = &core->digests;
	uint64_t index = state_index(core->state), at_ms = ask_at_ms(core, index);

	if (!core->standing.open || !core->standing.ready || core->standing.leader != core->node ||
	    state_epoch(core->state) != core->standing.epoch || at_ms == UINT64_MAX)
		return;
	if (core->now_ms < at_ms) {
		update_wake(update, at_ms);
		return;
	}
	digests->asked_ms = core->now_ms;
	digests->asked_index = index;
	digests->asked_epoch = core->standing.epoch;
	update_wake(update, core->now_ms + TELL_AGAIN_MS);
	digest_propose(core, index, state_digest(core->state), update);
}

static void digest_report_own(struct core *core, uint64_t own, struct update *update)
{
	struct digest_vote *digests = &core->digests;

	if (!core->standing.open || !core->standing.ready || own == 0 ||
	    (digests->told & vm_phase_bit(core->node)))
		return;
	if (digests->proposed_ms && digests->epoch == core->standing.epoch &&
	    core->now_ms < digests->proposed_ms + TELL_AGAIN_MS) {
		update_wake(update, digests->proposed_ms + TELL_AGAIN_MS);
		return;
	}
	digests->proposed_ms = core->now_ms;
	digests->epoch = core->standing.epoch;
	update_wake(update, core->now_ms + TELL_AGAIN_MS);
	digest_propose(core, digests->index, own, update);
}

/* A trimmed log must still hold a digest of its own voter. */
static bool must_vouch(const struct core *core)
{
	const struct digest_vote *digests = &core->digests;

	return !digests->copied && (voters_of(core) & vm_phase_bit(core->node)) &&
	       digests->index >= digests->vouched + CHECK_ENTRIES;
}

/* ---------------------------------------------------------------- judging */

static void append_names(const struct core *core, uint64_t nodes, struct buf *text)
{
	for (uint32_t node = 1; node <= NODE_MAX; node++)
		if (nodes & vm_phase_bit(node))
			buf_printf(text, "%s%s", text->len ? ", " : "",
				   node_name(core->state, node));
	buf_append_byte(text, 0);
}

static void append_some(const struct core *core, const char *before, uint64_t nodes,
			const char *after, struct buf *text)
{
	_cleanup_(buf_free) struct buf names = { 0 };

	append_names(core, nodes, &names);
	if (nodes)
		buf_printf(text, "%s%s%s", before, (const char *)names.data, after);
}

/* Lists which nodes reported the same digest, so that a person can see which side is right. */
static void append_sides(const struct core *core, struct buf *text)
{
	const struct digest_vote *digests = &core->digests;

	for (uint64_t left = digests->told; left;) {
		uint64_t same = left & ~others_than(digests, digests->digests[lowest_node(left)]);

		left &= ~same;
		append_some(core, "", same, left ? " against " : "", text);
	}
	append_some(core, "; what ", digests->told & ~digests->independent,
		    " took from another node does not count", text);
	append_some(core, "; nor does ",
		    digests->told & digests->independent & with_new_disks(core),
		    ", whose disk is new", text);
	append_some(core, "; missing: ", (voters_of(core) | digests->disputed) & ~digests->told, "",
		    text);
}

/* The leader says it for all, once an epoch: what was proposed in an older one may be lost. */
static void digest_propose_note(struct core *core, const char *text, struct update *update)
{
	Wire__Note body = WIRE__NOTE__INIT;

	if (!core->standing.ready || core->standing.leader != core->node ||
	    core->digests.noted == core->standing.epoch)
		return;
	core->digests.noted = core->standing.epoch;
	body.severity = WIRE__EVENT__SEVERITY__ERROR;
	body.subject = (char *)"cluster";
	body.text = (char *)text;
	core_propose_body(core, &body.base, update);
}

static void note_outvoted(struct core *core, uint64_t nodes, struct update *update)
{
	_cleanup_(buf_free) struct buf names = { 0 };
	char text[400];

	append_names(core, nodes, &names);
	snprintf(text, sizeof(text), MSG_CLUSTER_COPY_OUTVOTED, (const char *)names.data);
	digest_propose_note(core, text, update);
}

/*
 * Reports a dispute about the last question that all have answered: to administrators here, and as
 * an event.
 */
static void say_dispute(struct core *core, struct update *update)
{
	struct digest_vote *digests = &core->digests;
	_cleanup_(buf_free) struct buf sides = { 0 };

	if (!digests->disputed)
		digests->why[0] = '\0';
	if (!digests->disputed || (digests->why[0] && !all_have_told(core)))
		return;
	append_sides(core, &sides);
	snprintf(digests->why, sizeof(digests->why), MSG_CLUSTER_COPIES_DIFFER, buf_str(&sides));
	if (core->standing.open && all_have_told(core) && update->leave == LEAVE_NO)
		digest_propose_note(core, digests->why, update);
}

bool digest_vote_trusted(const struct core *core)
{
	const struct digest_vote *digests = &core->digests;

	if (digests->disputed)
		return false;
	return core->standing.open ? digests->agreed == core->standing.epoch : digests->agreed != 0;
}

uint64_t digest_vote_sound(const struct core *core)
{
	const struct digest_vote *digests = &core->digests;

	return core->standing.open && digests->sound_epoch == core->standing.epoch ? digests->sound
										   : 0;
}

/* The digest of the majority is known. */
static void digest_follow_majority(struct core *core, uint64_t own, uint64_t majority,
				   struct update *update)
{
	struct digest_vote *digests = &core->digests;

	if (own && own != majority && update->leave == LEAVE_NO) {
		update->leave = LEAVE_DAMAGED;
		update->leave_why = "this node's copy of the cluster's state differs from that of "
				    "a majority at the same index";
		return;
	}
	if (own == majority) {
		digests->agreed = digests->index_epoch;
		digests->copied = 0;
	}
	if (digests->disputed)
		digests->noted = 0;
	digests->disputed = 0;
	if (others_than(digests, majority)) {
		digests->outvoted = others_than(digests, majority);
		digests->outvoted_epoch = digests->index_epoch;
	}
	if (digests->outvoted)
		note_outvoted(core, digests->outvoted, update);
	/*
	 * The outvoted node leaves, which ends the epoch and perhaps the note with it: it is
	 * written once more in the next one.
	 */
	if (digests->outvoted_epoch != digests->index_epoch)
		digests->outvoted = 0;
}

/* There may be none: too few have reported so far, or copies differ. */
static void look_for_dispute(struct core *core, uint64_t own, struct update *update)
{
	struct digest_vote *digests = &core->digests;

	if (digests_differ(digests, own))
		digests->disputed |= digests->told | vm_phase_bit(core->node);
	/*
	 * A node that was not ready when the others agreed needs to hear it from a majority, too.
	 */
	if (digests->disputed || digests->agreed != core->standing.epoch || digests->waiting)
		digest_report_own(core, own, update);
}

static void digest_vote_step(struct core *core, struct update *update)
{
	struct digest_vote *digests = &core->digests;
	uint64_t own = own_digest(core), majority;

	digest_begin_vote(core, update);
	/* Answers of older epochs say nothing about the nodes that are here. */
	if (!core->standing.open || digests->index == 0 ||
	    digests->index_epoch != core->standing.epoch)
		return;
	if (find_majority(core, &majority))
		digest_follow_majority(core, own, majority, update);
	else
		look_for_dispute(core, own, update);
	/* Each node reports once in an epoch, also when the others agree without it. */
	if (update->leave == LEAVE_NO &&
	    (must_vouch(core) || !(digest_vote_sound(core) & vm_phase_bit(core->node))))
		digest_report_own(core, own, update);
}

void digest_vote_run(struct core *core, struct update *update)
{
	struct reconciler *reconciler = &core->queue.reconcilers[RECONCILER_DIGEST_VOTE];

	if (!reconcile_queue_begin(core, RECONCILER_DIGEST_VOTE, update))
		return;
	digest_vote_step(core, update);
	say_dispute(core, update);
	reconcile_queue_end(core, RECONCILER_DIGEST_VOTE, update);
	/* The judgement comes after that, and decides whether to ask again. */
	if ((reconciler->heard & ~TOPIC_OWN) || update->leave != LEAVE_NO)
		reconciler->news |= TOPIC_OWN;
}
