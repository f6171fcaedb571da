/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This node's lease, and what it has heard of others': between the log and clusterd-beat. */
#include "clusterd/core/executor_private.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "clusterd/core/fencing/network_disks.h"
#include "clusterd/core/fencing/self_fence.h"
#include "clusterd/core/log/voters.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/volume/volume.h"
#include "csv/volume.h"
#include "fence/lease.h"
#include "messages/fence.h"
#include "wire/message.h"

enum { REPEAT_MS = 1000, VOLUMES_MAX = 2, KILLED_WITHIN_MS = 10000 };

/* The VM agent sees only that QEMU has died, and may report that before or after clusterd-beat. */
void exec_self_fence_explain(const struct core *core, struct local_vm *local)
{
	uint64_t over_ms = core->executor->beats_over_ms;

	if (!over_ms || local->state != WIRE__DOMAIN_NEWS__STATE__ABSENT ||
	    local->cause != WIRE__VM_REPORT__CAUSE__CRASHED ||
	    local->state_ms + BEATS_END_MS < over_ms ||
	    local->state_ms > over_ms + KILLED_WITHIN_MS)
		return;
	free(local->text);
	local->text = mem_strdup(MSG_SELF_FENCE_KILLED_VM);
}

void exec_self_fence_news(struct core *core, const Wire__BeatsState *state)
{
	struct local_vm *local;

	if (state->over && core->executor->beats_lost != state->session) {
		core->executor->beats_over_ms = core->now_ms;
		idmap_each (&core->executor->vms, i, local)
			exec_self_fence_explain(core, local);
	}
	reconcile_queue_hear(&core->queue, TOPIC_HERE);
	wire_free(core->executor->beats);
	core->executor->beats = wire_dup(&state->base);
	if (state->over)
		core->executor->beats_lost = state->session;
}

bool exec_awaits_reset(const struct core *core)
{
	return core->executor->beats && core->executor->beats->doomed;
}

const char *exec_lease_in_words(const struct core *core)
{
	const Wire__BeatsState *beats = core->executor->beats;

	if (beats && beats->over)
		return MSG_SELF_FENCE_ENDED_HERE;
	if (beats && beats->by_volumes)
		return MSG_SELF_FENCE_BY_VOLUME;
	return NULL;
}

void exec_self_fence_free(struct executor *executor)
{
	wire_free(executor->beats);
	buf_free(&executor->beats_order);
}

/* Its clusterd-beat would kill a guest whose writes go on (network_disks.h). */
static bool beat_is_too_old(const struct core *core)
{
	const Wire__BeatsState *beats = core->executor->beats;

	return beats && !beats->knows_network_disks &&
	       network_disks_are_on(core->state, core->node);
}

/* Such a session only tells why there is no lease: it is neither held nor ever armed. */
static bool is_held_back(const Wire__SelfFence *fence)
{
	return !fence->lease_ms && strcmp(fence->why, NETWORK_DISKS_OLD_WATCHDOG) == 0;
}

/* ------------------------------------------------------------------ what it is to do */

static bool is_awaited_here(const struct core *core, const Wire__Node *node)
{
	return self_fence_is_awaited(node) &&
	       (node->self_fence->voters & ~node->self_fence->silent & vm_phase_bit(core->node));
}

static void add_suspects(const struct core *core, Wire__BeatsOrder *order)
{
	size_t n = state_count(core->state, WIRE__TABLE__TABLE_NODE);

	order->suspects = mem_new_array(Wire__BeatsSuspect *, n);
	for (size_t i = 0; i < n; i++) {
		const Wire__Node *node = state_at(core->state, WIRE__TABLE__TABLE_NODE, i);
		Wire__BeatsSuspect *suspect;

		order->on |= node->self_fence != NULL;
		if (!is_awaited_here(core, node))
			continue;
		suspect = wire_new(&wire__beats_suspect__descriptor);
		suspect->node = (uint32_t)node->id;
		suspect->session = node->self_fence->session;
		suspect->silent_ms =
			lease_silent_ms(node->self_fence->lease_ms, node->self_fence->watchdog_ms);
		order->suspects[order->n_suspects++] = suspect;
	}
}

/*
 * All VMs of the cluster are named, wherever they are: the log may have sent one here, or found one
 * here, without this node having heard of it.
 */
static void add_guests(const struct core *core, Wire__BeatsOrder *order)
{
	size_t n = state_count(core->state, WIRE__TABLE__TABLE_VM);

	order->guests = mem_new_array(char *, n);
	for (size_t i = 0; i < n; i++) {
		const Wire__Vm *vm = state_at(core->state, WIRE__TABLE__TABLE_VM, i);

		if (!vm->unmanaged)
			order->guests[order->n_guests++] = mem_strdup(vm->uuid);
	}
}

/*
 * The log has to allow this node to write to the volume, even if its agent has not reported that
 * yet. A directory that the cluster does not mount is there by itself. A volume that the node has
 * to let go of is not touched any more: its agent waits for that.
 */
bool self_fence_beats_on(const struct state *state, uint32_t node, const Wire__Volume *volume)
{
	const Wire__VolumeMember *member = volume_member(volume, node);
	const Wire__Node *self = state_node(state, node);

	/* A store of backups may be slow, and must not displace a volume that VMs depend on. */
	if (volume->want != WIRE__VOLUME__WANT__WANT_ONLINE || !volume_is_for(volume, self) ||
	    volume->for_backups)
		return false;
	if (!volume_is_mounted(volume))
		return volume->declared_shared;
	return member && member->incarnation == self->incarnation &&
	       member->right == WIRE__VOLUME_MEMBER__RIGHT__ADMITTED && !member->let_go &&
	       !volume_is_of_before(state, volume);
}

static void add_volume(const struct core *core, const Wire__Volume *volume, Wire__BeatsOrder *order)
{
	const struct volume_kind *kind = volume_kind(volume->driver);
	const char *place = kind && kind->has_lun ? volume->wwid : volume->target;
	size_t nodes = state_count(core->state, WIRE__TABLE__TABLE_NODE);
	const Wire__Node *last = state_at(core->state, WIRE__TABLE__TABLE_NODE, nodes - 1);
	Wire__BeatsVolume *one;

	if (!*place)
		return;
	one = wire_new(&wire__beats_volume__descriptor);
	one->id = volume->id;
	wire_set(&one->place, place);
	one->last = (uint32_t)last->id;
	if (kind && kind->has_lun)
		one->key = volume_member_key(core->state, volume_member(volume, core->node));
	order->volumes[order->n_volumes++] = one;
}

/* All nodes have to choose the same: first come those that all of them have. */
static void add_volumes(const struct core *core, Wire__BeatsOrder *order)
{
	size_t n = state_count(core->state, WIRE__TABLE__TABLE_VOLUME);

	order->volumes = mem_new_array(Wire__BeatsVolume *, VOLUMES_MAX);
	for (int of_some = 0; of_some < 2; of_some++)
		for (size_t i = 0; i < n && order->n_volumes < VOLUMES_MAX; i++) {
			const Wire__Volume *volume =
				state_at(core->state, WIRE__TABLE__TABLE_VOLUME, i);

			if ((volume->n_nodes > 0) == (of_some > 0) &&
			    self_fence_beats_on(core->state, core->node, volume))
				add_volume(core, volume, order);
		}
}

static void add_voters(const struct core *core, Wire__BeatsOrder *order)
{
	struct voters voters;

	state_voters(core->state, &voters);
	order->electorate = voters_nodes(&voters);
	order->disk = core->disk_id;
	order->disks = mem_new_array(uint64_t, BEATS_NODES);
	for (size_t i = 0; i < voters.n; i++) {
		order->disks[voters.nodes[i] - 1] = voters.disks[i];
		if (voters.nodes[i] > order->n_disks)
			order->n_disks = voters.nodes[i];
	}
}

/* Takes the order, and gives it if it is another one than the last. */
static void self_fence_send_order(struct core *core, Wire__BeatsOrder *order, struct update *update)
{
	struct buf packed = { 0 };

	wire_pack(&order->base, &packed);
	if (packed.len == core->executor->beats_order.len &&
	    memcmp(packed.data, core->executor->beats_order.data, packed.len) == 0) {
		buf_free(&packed);
		wire_free(order);
		return;
	}
	buf_free(&core->executor->beats_order);
	core->executor->beats_order = packed;
	core->executor->beats_session = order->session;
	wire_free(update->beats);
	update->beats = order;
}

static Wire__BeatsOrder *new_order(const struct core *core)
{
	Wire__BeatsOrder *order = wire_new(&wire__beats_order__descriptor);

	wire_set(&order->cluster, state_cluster(core->state)->uuid);
	order->node = core->node;
	return order;
}

/*
 * This node was removed, and the log knows of no session of it. The node may stay on for long, and
 * must not repeat heartbeats on volumes as the voter that it was.
 */
void exec_retire_self_fence(struct core *core, struct update *update)
{
	if (core->outside[0])
		self_fence_send_order(core, new_order(core), update);
}

/*
 * The quorum may go right after the entry that has ended the session. Only the session is taken out
 * of the last order, because the other records may not be checked yet.
 */
void exec_drop_ended_session(struct core *core, struct update *update)
{
	const struct buf *last = &core->executor->beats_order;
	const Wire__Node *self = state_node(core->state, core->node);
	ProtobufCMessage *copy;
	Wire__BeatsOrder *order;

	/* A copy of the records that may be wrong could lack a session on which others rely. */
	if (core->digests.disputed || core->digests.copied || update->leave != LEAVE_NO)
		return;
	if (!core->executor->beats_session || !self || self->self_fence ||
	    wire_unpack(&wire__beats_order__descriptor, last->data, last->len, &copy) < 0)
		return;
	order = (Wire__BeatsOrder *)copy;
	order->session = order->voters = 0;
	order->starve = false;
	self_fence_send_order(core, order, update);
}

/* An administrator wants to see that its watchdog works (power_test.h). */
static bool is_to_be_reset(const struct core *core, const Wire__Node *self)
{
	const Wire__Operation *op =
		self->rehearsal ? state_operation(core->state, self->rehearsal->op) : NULL;

	return op && op->kind == WIRE__OPERATION__KIND__RESET_TEST &&
	       !node_may_hold_managed(core->state, core->node);
}

void exec_order_self_fence(struct core *core, struct update *update)
{
	const Wire__Node *self = state_node(core->state, core->node);
	Wire__BeatsOrder *order;

	if (!self || !state_cluster(core->state))
		return;
	order = new_order(core);
	order->on = self_fence_is_wanted(core->state);
	add_suspects(core, order);
	if (order->on) {
		add_voters(core, order);
		add_volumes(core, order);
	}
	if (self->self_fence && !is_held_back(self->self_fence)) {
		order->session = self->self_fence->session;
		order->voters = self->self_fence->voters;
		order->starve = is_to_be_reset(core, self);
		add_guests(core, order);
	}
	self_fence_send_order(core, order, update);
}

/* ------------------------------------------------------------------ its reports */

static bool step_proposed_lately(struct core *core, struct update *update)
{
	struct executor *executor = core->executor;

	if (executor->beats_epoch == core->standing.epoch &&
	    core->now_ms < executor->beats_ms + REPEAT_MS) {
		update_wake(update, executor->beats_ms + REPEAT_MS);
		return true;
	}
	executor->beats_epoch = core->standing.epoch;
	executor->beats_ms = core->now_ms;
	return false;
}

static void take_step(struct core *core, Wire__SelfFenceSet__What what, Wire__SelfFence *state,
		      struct update *update)
{
	const Wire__SelfFence *fence = core_self(core)->self_fence;
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__SelfFenceSet set = WIRE__SELF_FENCE_SET__INIT;

	if (step_proposed_lately(core, update))
		return;
	set.what = what;
	set.session = fence ? fence->session : 0;
	set.state = state;
	if (what == WIRE__SELF_FENCE_SET__WHAT__BEGIN)
		set.lost = core->executor->beats_lost;
	command.body_case = WIRE__COMMAND__BODY_SELF_FENCE_SET;
	command.self_fence_set = &set;
	core_propose(core, &command, update);
}

static void self_fence_propose_arm(struct core *core, const Wire__BeatsState *beats,
				   struct update *update)
{
	Wire__SelfFence state = WIRE__SELF_FENCE__INIT;

	state.why = beats->why;
	if (!*beats->why) {
		state.lease_ms = beats->lease_ms;
		state.watchdog_ms = beats->watchdog_ms;
		state.weak = beats->weak;
		state.device = beats->device;
	}
	take_step(core, WIRE__SELF_FENCE_SET__WHAT__ARM, &state, update);
}

static void hold_session_back(struct core *core, const Wire__SelfFence *fence,
			      struct update *update)
{
	Wire__SelfFence state = WIRE__SELF_FENCE__INIT;

	state.why = (char *)NETWORK_DISKS_OLD_WATCHDOG;
	if (fence->lease_ms || !beat_is_too_old(core))
		take_step(core, WIRE__SELF_FENCE_SET__WHAT__END, NULL, update);
	else if (!is_held_back(fence))
		take_step(core, WIRE__SELF_FENCE_SET__WHAT__ARM, &state, update);
}

/* A clusterd-beat that has not reported yet may hear all voters. */
static bool is_heard_by_enough(const struct core *core)
{
	const Wire__BeatsState *beats = core->executor->beats;

	return self_fence_is_backed(core->state, core->node, beats ? beats->present : UINT64_MAX);
}

/* A witness has no guests that could end. */
static bool is_wanted_here(const struct core *core)
{
	const Wire__Node *self = core_self(core);

	return self_fence_is_wanted(core->state) && !self->witness &&
	       !self_fence_pause_ms(self, core_clock_ms(core)) && is_heard_by_enough(core);
}

/* A session with other voters than those of today, or that cannot be held on, gives way. */
static bool is_to_end(const struct core *core, const Wire__SelfFence *fence,
		      const Wire__BeatsState *beats)
{
	struct voters voters;

	state_voters(core->state, &voters);
	return !is_wanted_here(core) || fence->voters != voters_nodes(&voters) ||
	       (beats && (beats->over || (fence->lease_ms && *beats->why)));
}

static void run_own(struct core *core, struct update *update)
{
	uint64_t pause_ms = self_fence_pause_ms(core_self(core), core_clock_ms(core));
	const Wire__SelfFence *fence = core_self(core)->self_fence;
	const Wire__BeatsState *beats = core->executor->beats;

	if (pause_ms)
		update_wake(update, core->now_ms + pause_ms);
	if (!fence) {
		if (is_wanted_here(core))
			take_step(core, WIRE__SELF_FENCE_SET__WHAT__BEGIN, NULL, update);
		return;
	}
	if (beats && beats->session != fence->session)
		beats = NULL;
	if (exec_awaits_reset(core))
		return;
	if (is_to_end(core, fence, beats))
		take_step(core, WIRE__SELF_FENCE_SET__WHAT__END, NULL, update);
	else if (is_held_back(fence) || beat_is_too_old(core))
		hold_session_back(core, fence, update);
	else if (beats && !fence->lease_ms &&
		 (*beats->why ? strcmp(beats->why, fence->why) != 0
			      : beats->lease_ms && beats->watchdog_ms))
		self_fence_propose_arm(core, beats, update);
}

static bool is_silent(const struct core *core, const Wire__Node *node)
{
	const Wire__BeatsState *beats = core->executor->beats;

	for (size_t i = 0; beats && i < beats->n_silent; i++)
		if (beats->silent[i]->node == node->id &&
		    beats->silent[i]->session == node->self_fence->session)
			return true;
	return false;
}

static void tell_silence(struct core *core, const Wire__Node *node, struct update *update)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__SelfFenceSilent silent = WIRE__SELF_FENCE_SILENT__INIT;

	silent.node = (uint32_t)node->id;
	silent.session = node->self_fence->session;
	command.body_case = WIRE__COMMAND__BODY_SELF_FENCE_SILENT;
	command.self_fence_silent = &silent;
	core_propose(core, &command, update);
}

/* All are reported at once: a whole rack may be cut off. A node in the ring was not reset yet. */
static void run_others(struct core *core, struct update *update)
{
	bool is_first = true;

	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(core->state, WIRE__TABLE__TABLE_NODE, i);

		if (!is_awaited_here(core, node) || !is_silent(core, node) ||
		    core_in_ring(core, (uint32_t)node->id))
			continue;
		if (is_first && step_proposed_lately(core, update))
			return;
		is_first = false;
		tell_silence(core, node, update);
	}
}

/* The order names thousands of VMs, but only says which are managed: most changes keep it. */
static bool order_stands(const struct core *core)
{
	return !core->eager && core->queue.reconcilers[RECONCILER_BEATS].heard == TOPIC_TABLE(VM) &&
	       core->executor->beats_watched == core->executor->watched &&
	       !core_self(core)->rehearsal;
}

void exec_run_self_fence(struct core *core, struct update *update)
{
	if (!reconcile_queue_begin(core, RECONCILER_BEATS, update))
		return;
	run_own(core, update);
	run_others(core, update);
	if (!order_stands(core))
		exec_order_self_fence(core, update);
	core->executor->beats_watched = core->executor->watched;
	reconcile_queue_end(core, RECONCILER_BEATS, update);
}
