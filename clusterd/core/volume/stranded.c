/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/volume/stranded.h"

#include <string.h>

#include "base/cleanup.h"
#include "clusterd/core/fencing/disarm.h"
#include "clusterd/core/log/voters.h"
#include "clusterd/core/placement/outlook.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/volume/volume.h"
#include "clusterd/core/witness/disk_witness.h"
#include "csv/faults.h"
#include "csv/volume.h"
#include "messages/survive.h"

static bool names_volume(char *const *names, size_t n, const Wire__Volume *volume)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(names[i], volume->name) == 0)
			return true;
	return false;
}

/* A volume that is merely absent from the facts may not have been looked for yet. */
bool stranded_has_lost(const Wire__Volume *volume, const Wire__Node *node)
{
	const Wire__VolumeMember *member = volume_member(volume, (uint32_t)node->id);

	if (node->state != WIRE__NODE__STATE__UP || !node->facts)
		return false;
	if (volume->wwid[0])
		return member && (member->faults & VOLUME_KEEPS_LOCKS) && !member->let_go;
	if (!volume_is_mounted(volume))
		return names_volume(node->facts->lost_volumes, node->facts->n_lost_volumes, volume);
	return member && (member->access == WIRE__VOLUME_MEMBER__ACCESS__PAUSED ||
			  member->access == WIRE__VOLUME_MEMBER__ACCESS__NO_ACCESS);
}

bool stranded_is_fenced_for(const struct state *state, const Wire__Volume *volume)
{
	return volume->wwid[0] ? feature_level(state) >= FEATURE_KEPT_LOCKS : volume->fence_on_loss;
}

bool stranded_hits(const Wire__Volume *volume, const Wire__Vm *vm)
{
	const Wire__Essence *essence = vm_in_force(vm);

	for (size_t i = 0; essence && i < essence->n_disks; i++)
		if (!essence->disks[i]->cdrom &&
		    volume_holds(volume->target, essence->disks[i]->source))
			return true;
	return volume_has_layer_of(volume, vm);
}

size_t stranded_count_vms(const struct state *state, const Wire__Volume *volume, uint32_t node)
{
	size_t n = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		n += vm_holds(vm, node) && stranded_hits(volume, vm);
	}
	return n;
}

static bool is_writer(const Wire__Volume *volume, const Wire__Node *node)
{
	return node->state == WIRE__NODE__STATE__UP && node->facts && node->facts->agent_ok &&
	       names_volume(node->facts->written_volumes, node->facts->n_written_volumes, volume);
}

static bool is_yet_to_go(const Wire__Node *node)
{
	return stranded_is_leaving(node) && node->state == WIRE__NODE__STATE__UP;
}

static bool is_stranded_for_locks(const struct state *state, const Wire__Node *node)
{
	const Wire__Volume *volume =
		node->stranded ? state_get(state, WIRE__TABLE__TABLE_VOLUME, node->stranded->volume)
			       : NULL;

	return volume && volume->wwid[0];
}

/* A node that was powered off for its locks says nothing about an NFS server. */
static bool was_stranded_before(const struct state *state, const Wire__Node *node)
{
	return is_stranded_for_locks(state, node) ? is_yet_to_go(node) : node->stranded != NULL;
}

/* A node that is off, or was shut down, says nothing about the storage, and is not in the way. */
static bool others_write(const struct state *state, uint64_t ring, const Wire__Volume *volume,
			 const Wire__Node *node, struct buf *why)
{
	size_t writers = 0, before = why->len;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *other = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		bool is_here = ring & vm_phase_bit((uint32_t)other->id);
		bool counts = is_here && volume_is_for(volume, other);

		if (other->id == node->id)
			continue;
		if (counts && stranded_has_lost(volume, other))
			buf_printf(why, MSG_STRANDED_OTHER_LOST, other->name);
		else if (was_stranded_before(state, other))
			buf_printf(why, MSG_STRANDED_OTHER_FENCED, other->name);
		else if (other->state == WIRE__NODE__STATE__LOST ||
			 (other->state == WIRE__NODE__STATE__UP && !is_here))
			buf_printf(why, MSG_STRANDED_OTHER_MISSING, other->name);
		else if (counts && !is_writer(volume, other))
			buf_printf(why, MSG_STRANDED_OTHER_UNPROVEN, other->name);
		if (why->len > before)
			return false;
		writers += counts;
	}
	if (!writers)
		buf_append_str(why, MSG_STRANDED_NO_OTHER);
	return writers;
}

/*
 * Each node that keeps locks must go, but one after the other, so that each sees the quorum. While
 * DLM waits for a missing node to be cut off, no node can release its locks.
 */
static bool others_need_locks(const struct state *state, uint64_t ring, const Wire__Volume *volume,
			      const Wire__Node *node, struct buf *why)
{
	size_t users = 0, before = why->len;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *other = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		const Wire__VolumeMember *member = volume_member(volume, (uint32_t)other->id);
		bool is_here = ring & vm_phase_bit((uint32_t)other->id);
		bool is_user = member && !member->let_go &&
			       (member->right == WIRE__VOLUME_MEMBER__RIGHT__ADMITTED ||
				member->right == WIRE__VOLUME_MEMBER__RIGHT__CUTTING);

		if (other->id == node->id)
			continue;
		if (is_yet_to_go(other))
			buf_printf(why, MSG_STRANDED_OTHER_FENCED, other->name);
		else if (is_user && (other->state == WIRE__NODE__STATE__LOST ||
				     (other->state == WIRE__NODE__STATE__UP && !is_here)))
			buf_printf(why, MSG_STRANDED_OTHER_MISSING, other->name);
		if (why->len > before)
			return false;
		users += is_user && is_here;
	}
	if (!users)
		buf_append_str(why, MSG_STRANDED_NO_OTHER);
	return users;
}

static bool others_keep_quorum(const struct state *state, uint64_t ring, uint32_t node)
{
	const Wire__Volume *witness = witness_in_force(state);
	struct voters voters;
	size_t left = 0;

	state_voters(state, &voters);
	for (size_t i = 0; i < voters.n; i++) {
		const Wire__Node *voter = state_node(state, voters.nodes[i]);

		left += voter && voter->id != node && voter->state == WIRE__NODE__STATE__UP &&
			(ring & vm_phase_bit(voters.nodes[i])) &&
			(!witness || witness_is_reached(state, witness, voters.nodes[i], NULL));
	}
	return left >= (voters.n == 2 ? 1 : voters_majority(&voters));
}

bool stranded_may_fence(const struct state *state, uint64_t ring, const Wire__Volume *volume,
			const Wire__Node *node, struct buf *why)
{
	if (!(volume->wwid[0] ? others_need_locks : others_write)(state, ring, volume, node, why))
		return false;
	if (!others_keep_quorum(state, ring, (uint32_t)node->id))
		buf_append_str(why, MSG_STRANDED_NO_QUORUM);
	else if (!node_proving_device(state, (uint32_t)node->id))
		buf_append_str(why, MSG_STRANDED_NO_DEVICE);
	else
		return true;
	return false;
}

/* A hanging VM can resume when its volume returns, so it is killed only for a place elsewhere. */
bool stranded_would_help(const struct state *state, const struct loads *loads, uint64_t ring,
			 const Wire__Volume *volume, uint32_t node)
{
	const struct failure death = { FAILURE_NODE, vm_phase_bit(node) };
	_cleanup_(freep) struct fate *fates = NULL;
	struct projected_usage projected;
	bool helps = false;
	size_t n;

	if (volume->wwid[0])
		return true;
	projected_make(state, loads, ring, &projected);
	n = outlook_find_hit(state, &projected, &death, &fates);
	outlook_place(state, &projected, &death, fates, n, NULL, NULL);
	for (size_t i = 0; i < n; i++)
		helps |= fates[i].to && !fates[i].vm->no_ha && stranded_hits(volume, fates[i].vm);
	projected_free(&projected);
	return helps && !state_cluster(state)->halt;
}

bool stranded_may_begin(const struct state *state, uint64_t ring, uint64_t clock_ms,
			const Wire__Volume *volume, const Wire__Node *node, struct buf *why)
{
	struct fence_budget budget = fence_budget(state, clock_ms);

	if (!stranded_may_fence(state, ring, volume, node, why))
		return false;
	if (!disarm_left_ms(state, clock_ms) && fence_budget_left(&budget))
		return true;
	buf_append_str(why, MSG_STRANDED_HELD);
	return false;
}

/* A node that loses its storage network loses all volumes of that server at once. */
bool stranded_must_leave(const struct state *state, const Wire__Volume *volume, uint32_t id,
			 const Wire__Vm *vm)
{
	const Wire__Node *node = state_node(state, id);
	_cleanup_(buf_free) struct buf why = { 0 };

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *other = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);

		if (stranded_is_fenced_for(state, other) && stranded_has_lost(other, node) &&
		    stranded_hits(other, vm) &&
		    (other->wwid[0] || others_write(state, nodes_up(state), other, node, &why)))
			return false;
	}
	return !stranded_hits(volume, vm);
}

const Wire__Vm *stranded_bystander(const struct state *state, const Wire__Volume *volume,
				   uint32_t node)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (vm_holds(vm, node) && stranded_must_leave(state, volume, node, vm))
			return vm;
	}
	return NULL;
}

bool stranded_is_ripe(const struct state *state, uint64_t ring, const Wire__Node *node)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	const Wire__Volume *volume;

	if (!stranded_is_leaving(node))
		return false;
	volume = state_get(state, WIRE__TABLE__TABLE_VOLUME, node->stranded->volume);
	return volume && stranded_is_fenced_for(state, volume) && stranded_has_lost(volume, node) &&
	       stranded_may_fence(state, ring, volume, node, &why) &&
	       !stranded_bystander(state, volume, (uint32_t)node->id);
}

bool stranded_is_leaving(const Wire__Node *node)
{
	return node->stranded && node->stranded->incarnation == node->incarnation;
}

bool stranded_was_ordered_off(const Wire__Node *node)
{
	return stranded_is_leaving(node) && node->stranded->op;
}

bool stranded_holds_up_starts(const struct state *state)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (is_yet_to_go(node) && is_stranded_for_locks(state, node))
			return true;
	}
	return false;
}

bool stranded_owns(const struct state *state, const Wire__Operation *op)
{
	const Wire__Node *node = state_node(state, op->node);

	return node && node->stranded && node->stranded->op == op->id;
}
