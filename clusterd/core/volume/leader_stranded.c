/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The leader empties a stranded node, and has it powered off (stranded.h). */
#include "clusterd/core/leader_private.h"

#include <stdlib.h>

#include "base/cleanup.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/volume/stranded.h"
#include "clusterd/core/volume/volume.h"
#include "messages/survive.h"

enum { LOOK_AGAIN_MS = 5000 };

static bool is_alone_without(struct core *core, const Wire__Volume *volume, const Wire__Node *node,
			     struct update *update)
{
	_cleanup_(buf_free) struct buf why = { 0 };

	if (!stranded_is_fenced_for(core->state, volume) || !stranded_has_lost(volume, node) ||
	    !leader_acts(core, (uint32_t)node->id))
		return false;
	/* The budget returns with time alone. */
	update_wake(update, (core->now_ms / LOOK_AGAIN_MS + 1) * LOOK_AGAIN_MS);
	return stranded_may_begin(core->state, core->standing.ring, core_clock_ms(core), volume,
				  node, &why) &&
	       stranded_would_help(core->state, &core->loads, core->standing.ring, volume,
				   (uint32_t)node->id);
}

static void propose_stranded(struct core *core, const Wire__Node *node, uint64_t volume,
			     uint64_t missing_ms, struct update *update)
{
	Wire__NodeStranded body = WIRE__NODE_STRANDED__INIT;

	if (leader_proposed_lately(core, &core->leader->nodes[node->id].proposed_ms, update))
		return;
	body.node = (uint32_t)node->id;
	body.volume = volume;
	body.missing_ms = missing_ms;
	core_propose_body(core, &body.base, update);
}

static void watch_losses(struct core *core, const Wire__Volume *volume, struct update *update)
{
	struct watched_volume *watched = leader_watched_volume(core, volume->id);

	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(core->state, WIRE__TABLE__TABLE_NODE, i);
		uint64_t *since_ms = &watched->lost_ms[node->id];

		if (node->stranded || !is_alone_without(core, volume, node, update))
			*since_ms = 0;
		else if (!*since_ms)
			*since_ms = core->now_ms;
		if (*since_ms && leader_lasted(core, *since_ms, STRANDED_MS, update))
			propose_stranded(core, node, volume->id, core->now_ms - *since_ms, update);
	}
}

static const Wire__Volume *volume_locked_by(struct core *core, const Wire__Node *node,
					    struct update *update)
{
	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(core->state, WIRE__TABLE__TABLE_VOLUME, i);

		if (volume->wwid[0] && is_alone_without(core, volume, node, update))
			return volume;
	}
	return NULL;
}

static void watch_locks(struct core *core, const Wire__Node *node, struct update *update)
{
	const Wire__Volume *volume =
		stranded_is_leaving(node) ? NULL : volume_locked_by(core, node, update);
	uint64_t *since_ms = &core->leader->nodes[node->id].locks_ms;

	if (!volume)
		*since_ms = 0;
	else if (!*since_ms)
		*since_ms = core->now_ms;
	/* The record of an earlier boot, for an NFS volume that it still lacks, ends first. */
	if (volume && leader_lasted(core, *since_ms, STRANDED_LOCKS_MS, update))
		propose_stranded(core, node, node->stranded ? 0 : volume->id, 0, update);
}

static uint64_t bystander_targets(const struct core *core, const Wire__Vm *vm, struct buf *who)
{
	const Wire__Node *node = state_node(core->state, vm->owner);
	const Wire__Volume *volume =
		state_get(core->state, WIRE__TABLE__TABLE_VOLUME, node->stranded->volume);

	buf_printf(who, MSG_STRANDED_BY_LOSS, node->name, volume->name);
	if (!stranded_must_leave(core->state, volume, vm->owner, vm))
		return 0;
	return ~vm_phase_bit(vm->owner);
}

static void propose_power_off(struct core *core, const Wire__Node *node, struct update *update)
{
	struct watched_node *watched = &core->leader->nodes[node->id];
	Wire__FenceBegin begin = WIRE__FENCE_BEGIN__INIT;

	begin.node = (uint32_t)node->id;
	begin.incarnation = node->incarnation;
	begin.device = node_proving_device(core->state, begin.node)->id;
	begin.executor = leader_attempt(core, node, watched).executor;
	begin.stranded = true;
	if (begin.executor && !leader_proposed_lately(core, &watched->proposed_ms, update))
		core_propose_body(core, &begin.base, update);
}

/* Locks are in the way also of nodes that unmount the volume. */
static bool is_called_off(const Wire__Volume *volume, const Wire__Node *node)
{
	if (!volume || volume->wwid[0])
		return !volume;
	return !volume->fence_on_loss || !volume_is_for(volume, node) ||
	       (volume_is_mounted(volume) && volume->want != WIRE__VOLUME__WANT__WANT_ONLINE);
}

static bool has_recovered(const struct core *core, const Wire__Volume *volume,
			  const Wire__Node *node)
{
	return leader_acts(core, (uint32_t)node->id) &&
	       (volume->wwid[0] ? !stranded_has_lost(volume, node)
				: volume_is_reached(core->state, volume, (uint32_t)node->id));
}

static void lead_stranded_node(struct core *core, const Wire__Node *node, struct update *update)
{
	const Wire__Volume *volume =
		state_get(core->state, WIRE__TABLE__TABLE_VOLUME, node->stranded->volume);
	bool is_over = is_called_off(volume, node);

	if (!is_over && node->stranded->op)
		is_over = has_recovered(core, volume, node);
	else if (!is_over)
		is_over = !stranded_is_leaving(node) ||
			  !is_alone_without(core, volume, node, update);
	if (is_over)
		propose_stranded(core, node, 0, 0, update);
	if (is_over || node->stranded->op)
		return;
	if (stranded_is_ripe(core->state, core->standing.ring, node)) {
		propose_power_off(core, node, update);
	} else if (leader_lasted(core, core->leader->stranded_ms, LOOK_AGAIN_MS, update)) {
		core->leader->stranded_ms = core->now_ms;
		update_wake(update, core->now_ms + LOOK_AGAIN_MS);
		leader_send_away(core, node, bystander_targets, MOVE_CAUSE(DRAIN), update);
	}
}

void leader_stranded(struct core *core, struct update *update)
{
	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(core->state, WIRE__TABLE__TABLE_VOLUME, i);

		if (!volume->wwid[0])
			watch_losses(core, volume, update);
	}
	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(core->state, WIRE__TABLE__TABLE_NODE, i);

		watch_locks(core, node, update);
		if (node->stranded)
			lead_stranded_node(core, node, update);
	}
}

void leader_stranded_forget(struct core *core)
{
	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(core->state, WIRE__TABLE__TABLE_VOLUME, i);

		if (!volume->wwid[0])
			free(idmap_remove(&core->leader->volumes, volume->id));
	}
	for (size_t i = 0; i < ARRAY_SIZE(core->leader->nodes); i++)
		core->leader->nodes[i].locks_ms = 0;
}
