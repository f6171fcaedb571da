/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/fencing/two_node_fence.h"

#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "clusterd/core/core_private.h"
#include "clusterd/core/executor_private.h"
#include "clusterd/core/fencing/isolation.h"
#include "clusterd/core/fencing/power_test.h"
#include "clusterd/core/leader_private.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/survive/forecast.h"
#include "clusterd/core/vm/uplink.h"
#include "messages/fence.h"
#include "messages/quorum.h"
#include "messages/witness.h"
#include "wire/limits.h"
#include "wire/message.h"

enum { REPEAT_MS = 1000, GRACES_MAX = 3 };

void two_node_fence_free(struct two_node_fence *two_node)
{
	wire_free(two_node->reply);
	wire_free(two_node->proof.reply);
}

static bool is_member(const struct core *core, uint32_t node)
{
	return (core->standing.members & vm_phase_bit(node)) != 0;
}

/* ------------------------------------------------------------------ the proof */

static void forget_proof(struct two_node_fence *two_node)
{
	wire_free(two_node->proof.reply);
	two_node->proof = (struct peer_off_proof){ 0 };
}

static bool runs_alone(const struct core *core)
{
	return core->standing.open && core->standing.alone;
}

/* Is the proof still true, as far as this node can tell? */
static bool proof_still_holds(const struct core *core, const struct peer_off_proof *proof)
{
	if (is_member(core, proof->node) || (core->standing.open && !core->standing.alone))
		return false;
	if (!proof->used && core_in_ring(core, proof->node))
		return false;
	return core->now_ms < proof->good_ms + CORE_FENCE_ANSWER_MS;
}

static void keep_proof(struct core *core, struct update *update)
{
	struct peer_off_proof *proof = &core->two_node.proof;

	if (!proof->node)
		return;
	if (runs_alone(core) && !proof->used)
		proof->base = core->standing.applied;
	if (runs_alone(core) && !proof->used)
		proof->missing_ms = core->now_ms - proof->since_ms;
	proof->used |= runs_alone(core);
	/* The proof's age counts from the end of the epoch, which shows in the step after it. */
	if (runs_alone(core) || proof->in_use)
		proof->good_ms = core->now_ms;
	proof->in_use = runs_alone(core);
	if (!proof_still_holds(core, proof))
		forget_proof(&core->two_node);
	else if (!core->standing.open)
		update_wake(update, proof->good_ms + CORE_FENCE_ANSWER_MS);
}

/*
 * A third node that went after a device was told to switch the other off may be the one that was
 * hit. The token stops at a node without power, so no epoch is opened before that is seen. NULL:
 * all are here.
 */
static const Wire__Node *who_was_hit(const struct core *core)
{
	uint64_t gone = core->two_node.hit & ~core->standing.ring;

	return gone ? state_node(core->state, (uint32_t)__builtin_ctzll(gone) + 1) : NULL;
}

/*
 * An answer from before the third node was back does not become true by that: the device is asked
 * anew.
 */
static void doubt_proof(struct core *core)
{
	struct two_node_fence *two_node = &core->two_node;
	struct peer_off_proof *proof = &two_node->proof;

	two_node->hit |= two_node->told & ~core->standing.ring & ~vm_phase_bit(two_node->other);
	if (!proof->node || !proof->device || proof->used)
		return;
	proof->doubted |= who_was_hit(core) != NULL;
	if (proof->doubted && !who_was_hit(core))
		forget_proof(two_node);
}

/*
 * A node that is seen to write is on, whatever a device reports: that switches another machine. The
 * heartbeat of a node that is off is over before the proof is. A proof that has opened an epoch
 * stays one.
 */
static bool peer_proof_is_in_doubt(const struct two_node_fence *two_node)
{
	return two_node->proof.node && two_node->proof.node == two_node->other &&
	       !two_node->proof.used && (two_node->is_beating || two_node->proof.doubted);
}

/* ------------------------------------------------------------------ on record */

/* The entry is applied, or the leader has asked the device anew. */
static bool proof_is_recorded(const struct core *core, const struct peer_off_proof *proof)
{
	const struct state *state = core->state;

	for (size_t i = state_count(state, WIRE__TABLE__TABLE_OPERATION); i-- > 0;) {
		const Wire__Operation *op = state_at(state, WIRE__TABLE__TABLE_OPERATION, i);

		if (op->kind == WIRE__OPERATION__KIND__FENCE && op->node == proof->node &&
		    op->index > proof->base)
			return true;
	}
	return false;
}

/* An entry that was proposed lately in this epoch may be on its way. */
static bool was_told_lately(struct core *core, struct update *update)
{
	struct peer_off_proof *proof = &core->two_node.proof;

	if (proof->told_epoch != core->standing.epoch ||
	    core->now_ms >= proof->told_ms + REPEAT_MS) {
		proof->told_epoch = core->standing.epoch;
		proof->told_ms = core->now_ms;
		return false;
	}
	update_wake(update, proof->told_ms + REPEAT_MS);
	return true;
}

static void propose_went_alone(struct core *core, struct update *update)
{
	struct peer_off_proof *proof = &core->two_node.proof;
	const Wire__Node *node = state_node(core->state, proof->node);
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__WentAlone went = WIRE__WENT_ALONE__INIT;

	if (!proof->node || !proof->used || proof->told || !runs_alone(core) ||
	    !core->standing.ready)
		return;
	proof->told = !node || proof_is_recorded(core, proof);
	if (proof->told || was_told_lately(core, update))
		return;
	went.node = proof->node;
	went.incarnation = node->incarnation;
	went.device = proof->device;
	went.status_only = proof->status_only;
	went.missing_ms = proof->missing_ms;
	went.text = proof->reply->text;
	went.marks = proof->reply->marks;
	went.n_marks = proof->reply->n_marks;
	went.off = !core_in_ring(core, proof->node) &&
		   core->now_ms < proof->at_ms + CORE_FENCE_ANSWER_MS;
	command.body_case = WIRE__COMMAND__BODY_WENT_ALONE;
	command.went_alone = &went;
	went.forecast = forecast_incident(core, node, NULL);
	core_propose(core, &command, update);
	wire_free(went.forecast);
}

/* ------------------------------------------------------------------ calls */

static void drop_call(struct two_node_fence *two_node, struct update *update)
{
	if (two_node->ask && !two_node->answered)
		update_cancel(update, two_node->ask);
	wire_free(steal_ptr(two_node->reply));
	two_node->ask = 0;
	two_node->answered = false;
}

bool two_node_fence_reply(struct core *core, uint64_t ask, const Wire__AgentReply *reply)
{
	struct two_node_fence *two_node = &core->two_node;

	if (!two_node->ask || two_node->ask != ask || two_node->answered)
		return false;
	two_node->answered = true;
	two_node->reply = exec_fence_answer(reply);
	return true;
}

/* Devices whose last test was good come first. */
static const Wire__Fence *next_device(const struct core *core, uint32_t other,
				      unsigned attempts, const Wire__Fence **ret_wrong)
{
	const Wire__Fence *devices[FENCE_DEVICES_MAX], *sorted[FENCE_DEVICES_MAX];
	size_t n = leader_devices(core->state, other, devices, ret_wrong), k = 0;

	for (int good = 1; good >= 0; good--)
		for (size_t i = 0; i < n; i++)
			if (fence_is_tested(devices[i], other) == good)
				sorted[k++] = devices[i];
	return n ? sorted[attempts % n] : NULL;
}

static bool is_second(const struct core *core, uint32_t other)
{
	return isolation_yields(core->state, core->node, other);
}

/* The end of the other's grace, if it is seen to write. */
static uint64_t grace_end_ms(const struct core *core)
{
	const struct two_node_fence *two_node = &core->two_node;
	const Wire__Node *node = state_node(core->state, two_node->other);
	uint64_t grace_ms = node ? isolation_set_ms(core->state, node) : 0;
	uint64_t from_ms =
		two_node->ring_ms > two_node->since_ms ? two_node->ring_ms : two_node->since_ms;
	uint64_t most_ms = two_node->closed_ms + GRACES_MAX * grace_ms;

	return from_ms + grace_ms < most_ms ? from_ms + grace_ms : most_ms;
}

/* The time until which the other counts as isolated, not as dead; 0: it was not seen to write. */
static uint64_t isolated_until_ms(const struct core *core)
{
	const struct two_node_fence *two_node = &core->two_node;
	uint64_t until_ms = grace_end_ms(core);

	return two_node->is_beating || two_node->beat_ms > until_ms ? until_ms : two_node->beat_ms;
}

/*
 * Both may have missed each other for long, and are armed again at the same moment. Where network
 * and storage fail together, each sees the other's heartbeat stop at another time, seconds apart:
 * so the second does not count from then, but from the end of the grace, when the first fences at
 * the latest.
 */
static uint64_t first_shot_ms(const struct core *core)
{
	const struct two_node_fence *two_node = &core->two_node;
	uint64_t delay_s = state_setting_number(core->state, SET_FENCE_DELAY_S);
	uint64_t from_ms =
		two_node->armed_ms > two_node->since_ms ? two_node->armed_ms : two_node->since_ms;
	bool second = is_second(core, two_node->other);
	uint64_t isolated_ms =
		second && two_node->beat_ms ? grace_end_ms(core) : isolated_until_ms(core);

	from_ms = isolated_ms > from_ms ? isolated_ms : from_ms;
	return from_ms + (second ? delay_s * 1000 : 0);
}

/* The time until which a node that was not seen since this daemon began may still be booting. */
static uint64_t booting_until_ms(const struct core *core)
{
	const struct two_node_fence *two_node = &core->two_node;

	if (two_node->seen & vm_phase_bit(two_node->other))
		return 0;
	return two_node->begun_ms + state_setting_number(core->state, SET_NODE_JOIN_GRACE_S) * 1000;
}

/* The time until which the other's device is only asked; 0: its power may be cut. */
static uint64_t spared_until_ms(const struct core *core)
{
	const struct two_node_fence *two_node = &core->two_node;
	const Wire__Node *node = state_node(core->state, two_node->other);
	uint64_t until_ms = booting_until_ms(core);

	if (node->state == WIRE__NODE__STATE__LEFT &&
	    two_node->since_ms + node->freeze_ms > until_ms)
		until_ms = two_node->since_ms + node->freeze_ms;
	return core->now_ms < until_ms ? until_ms : 0;
}

/*
 * The node of a power test that is here, while the other went: the tested device may be the
 * other's, whose own would then hit the node that is here. NULL: there is none.
 */
static const Wire__Node *who_is_tried(const struct core *core)
{
	const Wire__Node *tried = power_test_in_doubt(core->state);

	return tried && core_in_ring(core, (uint32_t)tried->id) ? tried : NULL;
}

static void take_device_answer(struct core *core, struct update *update)
{
	struct two_node_fence *two_node = &core->two_node;
	const Wire__Fence *fence =
		state_get(core->state, WIRE__TABLE__TABLE_FENCE, two_node->device);

	if (two_node->reply && two_node->reply->code == WIRE__AGENT_REPLY__CODE__OFF) {
		bool was_off = message_is(two_node->reply->text, MSG_FENCE_OFF);

		forget_proof(two_node);
		two_node->proof = (struct peer_off_proof){
			.node = two_node->other,
			.since_ms = two_node->since_ms,
			.at_ms = core->now_ms,
			.good_ms = core->now_ms,
			.device = two_node->device,
			.doubted = two_node->doubted,
			.status_only = two_node->status_only || was_off,
			.reply = steal_ptr(two_node->reply),
		};
		two_node->attempts = 0;
		two_node->failed[0] = '\0';
		keep_proof(core, update);
	} else {
		two_node->retry_ms = core->now_ms + leader_pause_ms(++two_node->attempts);
		two_node->retry_wall_ms = core->wall_ms + two_node->retry_ms - core->now_ms;
		snprintf(two_node->failed, sizeof(two_node->failed), MSG_TWO_NODES_FAILED,
			 fence ? fence->name : MSG_FENCE_REMOVED_DEVICE,
			 !two_node->reply ? MSG_TWO_NODES_SILENT
			 : two_node->reply->code == WIRE__AGENT_REPLY__CODE__ON
				 ? MSG_TWO_NODES_IS_ON
				 : two_node->reply->text);
	}
	drop_call(two_node, update);
}

/* The wait for a key counts from the first shot, so that the two keep their distance in time. */
static uint64_t power_spared_until_ms(const struct core *core)
{
	uint64_t search_ms =
		core_key_search_until_ms(core, core->two_node.other, first_shot_ms(core));
	uint64_t until_ms = spared_until_ms(core);

	return search_ms > core->now_ms && search_ms > until_ms ? search_ms : until_ms;
}

static void begin_call(struct core *core, struct update *update)
{
	struct two_node_fence *two_node = &core->two_node;
	uint64_t spared_ms = power_spared_until_ms(core), begin_ms = first_shot_ms(core);
	bool is_spared = spared_ms || who_is_tried(core) || two_node->hit;
	const Wire__Fence *wrong, *fence;

	/* From here on its power may be cut: no pause is kept after mere questions. */
	if (two_node->status_only && !is_spared)
		two_node->attempts = two_node->retry_ms = 0;
	two_node->status_only = is_spared;
	if (spared_ms)
		update_wake(update, spared_ms);
	if (two_node->retry_ms > begin_ms)
		begin_ms = two_node->retry_ms;
	if (core->now_ms < begin_ms) {
		/* The wait then has another reason, which is reported. */
		if (core->now_ms < isolated_until_ms(core))
			begin_ms = isolated_until_ms(core);
		update_wake(update, begin_ms);
		return;
	}
	fence = next_device(core, two_node->other, two_node->attempts, &wrong);
	if (!fence)
		return;
	two_node->device = fence->id;
	two_node->doubted = who_was_hit(core) != NULL;
	if (!two_node->status_only && !two_node->told)
		two_node->told = core->standing.ring;
	two_node->ask =
		core_ask_fence(core, fence, two_node->other,
			       two_node->status_only ? WIRE__FENCE_CALL__ACTION__STATUS
						     : WIRE__FENCE_CALL__ACTION__OFF_VERIFIED,
			       update);
}

/*
 * An administrator says that the other is off. Nothing of the log says so yet, for no epoch is
 * open: that comes first, and then the same confirmation is committed in it. The word does not
 * replace a disk witness; it only ends the wait before the race.
 */
bool two_node_fence_vouch(struct core *core, uint32_t other, const char *who, struct update *update)
{
	struct two_node_fence *two_node = &core->two_node;
	char text[WIRE_STRING_MAX + 64];

	if (two_node->other != other || (two_node->proof.node && !two_node->proof.doubted) ||
	    core->standing.open || is_member(core, other) || core_in_ring(core, other) ||
	    two_node->is_beating || core->digests.disputed || core->leave_ms)
		return false;
	if (!contest_needs(core).has_disk && core->now_ms >= two_node->urged_ms) {
		two_node->urged_ms = core->now_ms + WITNESS_RACE_MS;
		update_wake(update, core->now_ms + 1);
	}
	if (!core->standing.entitled || !contest_needs(core).has_disk || !contest_needs(core).power)
		return false;
	drop_call(two_node, update);
	forget_proof(two_node);
	two_node->proof = (struct peer_off_proof){
		.node = other,
		.since_ms = two_node->since_ms,
		.at_ms = core->now_ms,
		.good_ms = core->now_ms,
		.status_only = true,
		.reply = wire_new(&wire__agent_reply__descriptor),
	};
	snprintf(text, sizeof(text), MSG_FENCE_BY_WORD, who);
	two_node->proof.reply->code = WIRE__AGENT_REPLY__CODE__OFF;
	wire_set(&two_node->proof.reply->text, text);
	keep_proof(core, update);
	return true;
}

/* ------------------------------------------------------------------ the disk witness */

/* Whether a VM that runs anywhere would have no uplink here, by the agent's newest facts. */
static bool lacks_uplink(const struct core *core)
{
	Wire__Node self = *state_node(core->state, core->node);

	self.facts = core->executor->facts;
	for (size_t i = 0; self.facts && i < state_count(core->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(core->state, WIRE__TABLE__TABLE_VM, i);

		if (!vm->unmanaged && vm->n_maybe && uplink_lost(vm, &self))
			return true;
	}
	return false;
}

/* A race takes the LUN from guests that run on while their node restarts its services. */
static uint64_t guests_spared_until_ms(const struct core *core)
{
	return node_may_hold_managed(core->state, core->two_node.other) ? spared_until_ms(core) : 0;
}

/*
 * Unlike two power-offs, two races at once do no harm. So a node gives way only to one that is seen
 * to live, and loses no time after a pulled cord.
 */
static struct contest_start plan_contest(const struct core *core)
{
	const struct two_node_fence *two_node = &core->two_node;
	const uint64_t times[] = { two_node->since_ms, two_node->armed_ms, two_node->ring_ms,
				   isolated_until_ms(core), booting_until_ms(core),
				   guests_spared_until_ms(core) };
	struct contest_start start = { two_node->other, two_node->since_ms };

	for (size_t i = 0; i < ARRAY_SIZE(times) && core->now_ms >= two_node->urged_ms; i++)
		if (times[i] > start.begin_ms)
			start.begin_ms = times[i];
	if (two_node->is_beating)
		start.delay_ms = state_setting_number(core->state, SET_FENCE_DELAY_S) * 1000 *
				 (2U * lacks_uplink(core) + is_second(core, two_node->other));
	return start;
}

static void run_contest(struct core *core, const struct witness_needs *needs, bool may_act,
			struct update *update)
{
	struct contest_start start = { .rival = core->standing.emptied };

	if (may_act && !needs->has_disk)
		start = plan_contest(core);
	if (start.rival && !needs->has_disk && (core->standing.entitled || !needs->power))
		contest_run(core, needs->volume, &start, update);
	else
		contest_rest(core, update);
}

/* ------------------------------------------------------------------ why */

static const char *device_name(const struct core *core, uint64_t device)
{
	const Wire__Fence *fence = state_get(core->state, WIRE__TABLE__TABLE_FENCE, device);

	return fence ? fence->name : MSG_TWO_NODES_REMOVED;
}

static void say_call(const struct core *core, const char *other, struct buf *text)
{
	const struct two_node_fence *two_node = &core->two_node;
	_cleanup_(buf_free) struct buf last = { 0 };

	if (two_node->failed[0])
		buf_printf(&last, MSG_TWO_NODES_LAST_TIME, two_node->failed);
	/* A device that has died with its node lets each call run into its timeout. */
	buf_printf(&last, MSG_TWO_NODES_OR_WORD, other, other);
	buf_printf(text, two_node->status_only ? MSG_TWO_NODES_ASKED : MSG_TWO_NODES_ORDERED,
		   device_name(core, two_node->device), other, buf_str(&last));
}

static void say_doubt(const struct core *core, const char *other, struct buf *text)
{
	const char *device = device_name(core, core->two_node.proof.device);
	const Wire__Node *hit = who_was_hit(core);

	if (hit)
		buf_printf(text, MSG_TWO_NODES_HIT, device, other, hit->name, hit->name, other,
			   other);
	else
		buf_printf(text, MSG_TWO_NODES_BEATS_ON, device, other, other);
}

static void say_pause(const struct core *core, const char *other, const char *word,
		      struct buf *text)
{
	const struct two_node_fence *two_node = &core->two_node;
	uint64_t day_s = two_node->retry_wall_ms / 1000 % 86400;

	if (two_node->failed[0])
		buf_printf(text, MSG_TWO_NODES_PAUSE, two_node->failed, (unsigned)(day_s / 3600),
			   (unsigned)(day_s / 60 % 60), (unsigned)(day_s % 60), word);
	else
		buf_printf(text, MSG_TWO_NODES_DELAY, other);
}

/*
 * A node that may go on alone needs no more than a proof, which an administrator may be able to
 * give.
 */
static void say_entitled(const struct core *core, const char *other, struct buf *text)
{
	const struct two_node_fence *two_node = &core->two_node;
	_cleanup_(buf_free) struct buf word = { 0 };
	const Wire__Fence *wrong;

	buf_printf(&word, MSG_TWO_NODES_WORD, other, other);
	if (core_disarmed_ms(core))
		buf_printf(text, MSG_TWO_NODES_DISARMED, other, buf_str(&word));
	else if (two_node->is_beating && core->now_ms < isolated_until_ms(core))
		buf_printf(text, MSG_TWO_NODES_ISOLATED, other);
	else if (peer_proof_is_in_doubt(two_node))
		say_doubt(core, other, text);
	else if (who_is_tried(core))
		buf_printf(text, MSG_TWO_NODES_TEST, who_is_tried(core)->name, other,
			   buf_str(&word));
	else if (two_node->ask)
		say_call(core, other, text);
	else if (!next_device(core, two_node->other, 0, &wrong))
		buf_printf(text, MSG_TWO_NODES_NO_DEVICE, buf_str(&word));
	else
		say_pause(core, other, buf_str(&word), text);
}

static void say_contest(const struct core *core, uint64_t id, const char *other, struct buf *text)
{
	const Wire__Volume *volume = state_get(core->state, WIRE__TABLE__TABLE_VOLUME, id);

	if (contest_say_failure(core, id, core->two_node.other, text))
		return;
	if (core_disarmed_ms(core))
		buf_printf(text, MSG_WITNESS_DISARMED, volume->name, other);
	else if (core->now_ms < booting_until_ms(core))
		buf_printf(text, MSG_WITNESS_BOOTING, other,
			   state_setting_number(core->state, SET_NODE_JOIN_GRACE_S), volume->name);
	else if (guests_spared_until_ms(core))
		buf_printf(text, MSG_WITNESS_SPARES, volume->name, other);
	else
		buf_printf(text, MSG_WITNESS_WAITS, volume->name);
}

/* Returns whether this node would go on alone if the other were proven off. */
static bool say_state(const struct core *core, const struct witness_needs *needs, const char *other,
		      struct buf *text)
{
	_cleanup_(buf_free) struct buf start = { 0 };

	/* Where this node may not go on alone, the waiting has no end if the other never comes. */
	buf_printf(&start, MSG_TWO_NODES_START, other);
	if (core_in_ring(core, core->two_node.other)) {
		buf_append_str(text, MSG_TWO_NODES_ONLY_DAEMON);
	} else if (!core->standing.entitled && needs->power) {
		buf_printf(text, MSG_TWO_NODES_NOT_ENTITLED, other, other, buf_str(&start));
	} else if (core->digests.disputed) {
		buf_printf(text, MSG_TWO_NODES_DISPUTED, buf_str(&start));
	} else if (!needs->has_disk || !needs->power) {
		say_contest(core, needs->volume, other, text);
	} else {
		say_entitled(core, other, text);
		return true;
	}
	return false;
}

static void say_why(struct core *core, const struct witness_needs *needs)
{
	struct two_node_fence *two_node = &core->two_node;
	_cleanup_(buf_free) struct buf text = { 0 }, state = { 0 };
	const char *other = node_name(core->state, two_node->other);

	two_node->why[0] = '\0';
	two_node->needs_proof = false;
	if (core->standing.emptied && !needs->has_disk &&
	    contest_say_failure(core, needs->volume, core->standing.emptied, &state))
		snprintf(two_node->why, sizeof(two_node->why), MSG_WITNESS_NEW_STORE,
			 node_name(core->state, core->standing.emptied), buf_str(&state));
	if (!core->standing.awaited || core->standing.awaited != two_node->other ||
	    (two_node->proof.node && !peer_proof_is_in_doubt(two_node)))
		return;
	two_node->needs_proof = say_state(core, needs, other, &state) && !two_node->is_beating;
	buf_printf(&text, MSG_TWO_NODES_NO_QUORUM, node_name(core->state, core->node), other, other,
		   buf_str(&state));
	snprintf(two_node->why, sizeof(two_node->why), "%s", buf_str(&text));
}

/* ------------------------------------------------------------------ run */

/*
 * Notes which voter is missing, and since when. Rounds come and go between, for other nodes' sake.
 */
static void note_missing(struct core *core)
{
	struct two_node_fence *two_node = &core->two_node;
	uint32_t awaited = core->standing.awaited;

	if (core->standing.open || (awaited && awaited != two_node->other) ||
	    (two_node->other && is_member(core, two_node->other))) {
		two_node->other = 0;
		two_node->attempts = 0;
		two_node->retry_ms = two_node->urged_ms = 0;
		two_node->failed[0] = '\0';
		two_node->is_beating = two_node->in_ring = false;
		two_node->beat_ms = two_node->ring_ms = two_node->told = two_node->hit = 0;
	}
	if (core->standing.open)
		two_node->closed_ms = 0;
	else if (!two_node->closed_ms)
		two_node->closed_ms = core->now_ms;
	if (!awaited || two_node->other)
		return;
	two_node->other = awaited;
	two_node->since_ms = core->now_ms;
}

/* Notes until when there was a sign of the other. */
static void note_sign(bool is, bool *was, uint64_t now_ms, uint64_t *ret_until_ms)
{
	if (is || *was)
		*ret_until_ms = now_ms;
	*was = is;
}

static void note_signs(struct core *core)
{
	struct two_node_fence *two_node = &core->two_node;

	if (!two_node->other)
		return;
	note_sign(exec_sees_heartbeat(core, two_node->other), &two_node->is_beating, core->now_ms,
		  &two_node->beat_ms);
	note_sign(core_in_ring(core, two_node->other), &two_node->in_ring, core->now_ms,
		  &two_node->ring_ms);
}

/* Notes since when the cluster is armed, or from when on it will be. */
static void note_armed(struct core *core)
{
	struct two_node_fence *two_node = &core->two_node;
	uint64_t left_ms;

	cluster_clock_learn(&two_node->clock, core->state, core->now_ms);
	left_ms = core_disarmed_ms(core);
	if (left_ms || two_node->armed_ms > core->now_ms)
		two_node->armed_ms = core->now_ms + left_ms;
}

/* May this node act against the other on its own account, unless the cluster is disarmed? */
static bool may_act_alone(const struct core *core, const struct update *update)
{
	const struct two_node_fence *two_node = &core->two_node;

	return two_node->other && !core->standing.open &&
	       !is_member(core, two_node->other) && !core_in_ring(core, two_node->other) &&
	       state_node(core->state, core->node) && state_node(core->state, two_node->other) &&
	       !core->digests.disputed && !core->leave_ms && update->leave == LEAVE_NO;
}

void two_node_fence_run(struct core *core, struct update *update)
{
	struct two_node_fence *two_node = &core->two_node;
	struct witness_needs needs = { .power = true, .has_disk = true };
	uint32_t off;
	bool may_act;

	if (!two_node->begun_ms)
		two_node->begun_ms = core->now_ms;
	two_node->seen |= core->standing.ring;
	keep_proof(core, update);
	note_missing(core);
	note_signs(core);
	doubt_proof(core);
	note_armed(core);
	if (two_node->other || core->standing.emptied)
		needs = contest_needs(core);
	may_act = may_act_alone(core, update) && !core_is_disarmed(core, update);
	run_contest(core, &needs,
		    may_act || (may_act_alone(core, update) && core->now_ms < two_node->urged_ms),
		    update);
	if (!may_act || !core->standing.entitled || !needs.power || !needs.has_disk) {
		drop_call(two_node, update);
	} else {
		if (two_node->answered) {
			take_device_answer(core, update);
			doubt_proof(core);
		}
		if (!two_node->ask && !two_node->proof.node &&
		    core->standing.awaited == two_node->other)
			begin_call(core, update);
	}
	off = peer_proof_is_in_doubt(two_node) ? 0 : two_node->proof.node;
	/* The winner of the disk witness goes on whether the other is off or not. */
	if (!needs.power && needs.has_disk)
		off = two_node->other;
	replica_other_is_off(core->replica, off, update);
	propose_went_alone(core, update);
	say_why(core, &needs);
}
