/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/volume/volume.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/state/record_messages.h"
#include "csv/faults.h"
#include "csv/reservation_key.h"
#include "csv/volume.h"
#include "domain/volume_path.h"
#include "messages/volume.h"
#include "wire/message.h"
#include "wire/utf8.h"

enum { MARKS_MAX = 40 }; /* at the end of a message with others in it */

const Wire__Volume *volume_of_path(const struct state *state, const char *path)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);
		const char *target = volume->target;

		if (domain_path_on_volume(path, &target, 1, NULL))
			return volume;
	}
	return NULL;
}

bool volume_is_mounted(const Wire__Volume *volume)
{
	const struct volume_kind *kind = volume_kind(volume->driver);

	return kind && kind->mounted;
}

bool volume_is_unmarked_on(const Wire__Volume *volume, const Wire__NodeFacts *facts)
{
	for (size_t i = 0; volume && facts && i < facts->n_unmarked_volumes; i++)
		if (strcmp(facts->unmarked_volumes[i], volume->name) == 0)
			return true;
	return false;
}

const char *volume_unmarked_on_owner(const struct state *state, const Wire__Vm *vm,
				     const char *target)
{
	const Wire__Node *owner = state_node(state, vm->owner);
	const Wire__NodeFacts *facts = owner ? owner->facts : NULL;
	const Wire__Essence *runs = vm_in_force(vm);

	if (!facts || !facts->n_unmarked_volumes || !runs ||
	    (vm->phase != WIRE__VM__PHASE__RUN && vm->phase != WIRE__VM__PHASE__RESUMING))
		return NULL;
	for (size_t i = 0; i < runs->n_disks; i++) {
		const Wire__Disk *disk = runs->disks[i];
		const Wire__Volume *volume = volume_of_path(state, disk->source);

		if (!disk->cdrom && (!target || strcmp(disk->target, target) == 0) &&
		    volume_is_unmarked_on(volume, facts))
			return volume->name;
	}
	return NULL;
}

struct volume_iscsi volume_iscsi_of(const Wire__Volume *volume)
{
	const Wire__Iscsi *iscsi = volume->iscsi;

	if (!iscsi)
		return (struct volume_iscsi){ 0 };
	return (struct volume_iscsi){
		.target = iscsi->target,
		.portals = (const char *const *)iscsi->portals,
		.portals_n = iscsi->n_portals,
		.lun = iscsi->lun,
		.user = iscsi->user,
	};
}

const Wire__VolumeMember *volume_member(const Wire__Volume *volume, uint32_t node)
{
	for (size_t i = 0; i < volume->n_members; i++)
		if (volume->members[i]->node == node)
			return volume->members[i];
	return NULL;
}

Wire__VolumeMember *volume_member_make(Wire__Volume *volume, uint32_t node)
{
	Wire__VolumeMember *member;
	size_t at = 0;

	while (at < volume->n_members && volume->members[at]->node < node)
		at++;
	if (at < volume->n_members && volume->members[at]->node == node)
		return volume->members[at];
	member = wire_new(&wire__volume_member__descriptor);
	member->node = node;
	volume->members =
		mem_resize(volume->members, volume->n_members + 1, sizeof(*volume->members));
	memmove(&volume->members[at + 1], &volume->members[at],
		(volume->n_members - at) * sizeof(volume->members[0]));
	volume->members[at] = member;
	volume->n_members++;
	return member;
}

char *volume_keep_reason(const char *said, uint32_t level)
{
	char *kept = record_keep_text(said, level), *cut = kept;

	if (level < FEATURE_MESSAGES || strlen(kept) <= VOLUME_REASON_MAX)
		return kept;
	/* A message that was cut gets the marks at its end again. */
	cut[wire_text_fit(cut, VOLUME_REASON_MAX - MARKS_MAX)] = '\0';
	kept = record_keep_text(cut, level);
	free(cut);
	return kept;
}

uint64_t volume_member_key(const struct state *state, const Wire__VolumeMember *member)
{
	return reservation_key_make(state_cluster(state)->uuid, member->node, member->admission);
}

bool volume_is_for(const Wire__Volume *volume, const Wire__Node *node)
{
	if (node->witness || node->leaving[0])
		return false;
	return volume->n_nodes == 0 ||
	       record_has_node(volume->nodes, volume->n_nodes, (uint32_t)node->id);
}

/* ---------------------------------------------------------------- VMs on it */

bool volume_is_reached(const struct state *state, const Wire__Volume *volume, uint32_t node)
{
	const Wire__Node *record = state_node(state, node);
	const Wire__NodeFacts *facts = record ? record->facts : NULL;

	for (size_t i = 0; facts && i < facts->n_volumes; i++)
		if (strcmp(facts->volumes[i], volume->name) == 0)
			return true;
	return false;
}

void volume_sort_state(const struct state *state, Wire__Essence *essence)
{
	size_t kept = 0;

	for (size_t i = 0; i < essence->n_local_state; i++) {
		char *line = essence->local_state[i];
		/* The line is a name without a slash, and then the path. */
		const char *path = strchr(line, '/');

		if (!path || !volume_of_path(state, path)) {
			essence->local_state[kept++] = line;
			continue;
		}
		essence->state = mem_resize(essence->state, essence->n_state + 1, sizeof(char *));
		essence->state[essence->n_state++] = mem_strdup(path);
		free(line);
	}
	essence->n_local_state = kept;
}

bool volume_has_part_of(const Wire__Volume *volume, const Wire__Essence *essence)
{
	for (size_t i = 0; i < essence->n_disks; i++)
		if (volume_holds(volume->target, essence->disks[i]->source))
			return true;
	for (size_t i = 0; i < essence->n_state; i++)
		if (volume_holds(volume->target, essence->state[i]))
			return true;
	return false;
}

/* Another layer lies beside its image. NULL: there are no more. *at begins with 0. */
static const Wire__SnapshotLayer *next_device_layer(const Wire__Vm *vm, size_t *at)
{
	size_t position = 0;

	for (size_t s = 0; s < vm->n_snapshots; s++)
		for (size_t l = 0; l < vm->snapshots[s]->n_layers; l++)
			if (vm->snapshots[s]->layers[l]->device && position++ == *at) {
				++*at;
				return vm->snapshots[s]->layers[l];
			}
	return NULL;
}

bool volume_has_layer_of(const Wire__Volume *volume, const Wire__Vm *vm)
{
	const Wire__SnapshotLayer *layer;

	for (size_t at = 0; (layer = next_device_layer(vm, &at));)
		if (volume_holds(volume->target, layer->below) ||
		    volume_holds(volume->target, layer->top))
			return true;
	return false;
}

bool volume_has_disk_of(const Wire__Volume *volume, const Wire__Vm *vm)
{
	const Wire__Essence *is = vm_in_force(vm);

	if (vm->disk_move && (volume_holds(volume->target, vm->disk_move->to) ||
			      volume_holds(volume->target, vm->disk_move->from)))
		return true;
	return (is && volume_has_part_of(volume, is)) || volume_has_layer_of(volume, vm) ||
	       (vm->essence && volume_has_part_of(volume, vm->essence));
}

const Wire__Vm *volume_user(const struct state *state, const Wire__Volume *volume, bool idle)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (vm->image[0] && volume_holds(volume->target, vm->image))
			return vm;
		if ((idle || vm->n_maybe) && volume_has_disk_of(volume, vm))
			return vm;
		if (idle && vm_before_edit(vm) && volume_has_part_of(volume, vm->live) &&
		    feature_level(state) >= FEATURE_SAVED_DISKS)
			return vm;
	}
	return NULL;
}

/* ---------------------------------------------------------------- nodes cut off */

/* A right that is not known to be over is one. */
static bool may_hold(const Wire__VolumeMember *member)
{
	return member && member->right != WIRE__VOLUME_MEMBER__RIGHT__NONE &&
	       member->right != WIRE__VOLUME_MEMBER__RIGHT__CUT;
}

const Wire__Volume *volume_held_by(const struct state *state, const Wire__Node *node)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);
		const struct volume_kind *kind = volume_kind(volume->driver);

		if (may_hold(volume_member(volume, (uint32_t)node->id)) &&
		    (node->state == WIRE__NODE__STATE__UP ||
		     (kind && kind->cuts && node->state != WIRE__NODE__STATE__OFF)))
			return volume;
	}
	return NULL;
}

/* The records are true only where they are all that others know, too. */
static const char *is_open_question(const struct state *state, const struct core_standing *standing)
{
	if (!standing->open)
		return MSG_VOLUME_LOCKS_NO_QUORUM;
	/* The node may have been admitted anew at the end of the epoch before. */
	if (state_epoch(state) != standing->epoch || standing->index < standing->committed)
		return MSG_VOLUME_LOCKS_BEHIND;
	return standing->disputed;
}

/* Others may have registered any node since, and not by keys of this cluster. */
bool volume_is_of_before(const struct state *state, const Wire__Volume *volume)
{
	const Wire__Forced *forced = state_cluster(state)->forced;

	return forced && volume->id < forced->index && volume->taken < forced->index;
}

bool volume_is_untaken(const struct state *state, const Wire__Volume *volume)
{
	const struct volume_kind *kind = volume_kind(volume->driver);

	return kind && kind->has_lun && volume_is_of_before(state, volume);
}

bool volume_is_foreign(const struct state *state, const Wire__Volume *volume)
{
	return volume_is_untaken(state, volume) &&
	       volume->format != WIRE__VOLUME__FORMAT__TAKE_OVER;
}

/* Do the volume's nodes have locks there? */
static bool has_locks(const struct volume_kind *kind)
{
	return kind && kind->has_locks;
}

const Wire__Volume *volume_waits_for(const struct state *state, const Wire__Volume *volume)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *other = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);

		if (other->id != volume->id && has_locks(volume_kind(volume->driver)) &&
		    has_locks(volume_kind(other->driver)) && volume_is_untaken(state, other))
			return other;
	}
	return NULL;
}

/* A node whose key is registered can still write. */
bool volume_ends_take_over(const Wire__Volume *volume, uint32_t faults)
{
	return volume->format == WIRE__VOLUME__FORMAT__TAKE_OVER && !(faults & VOLUME_FOREIGN);
}

bool volume_is_new_refusal(const Wire__Volume *volume, Wire__VolumeMember__Access access,
			   uint32_t faults, const char *reason)
{
	return volume->format == WIRE__VOLUME__FORMAT__EXISTING && !volume->refusal[0] &&
	       (faults & VOLUME_REFUSED) &&
	       (access == WIRE__VOLUME_MEMBER__ACCESS__ATTACHED ||
		message_is(reason, MSG_DIR_STILL_BEATS));
}

static bool was_removed(const struct state *state, uint32_t node)
{
	const Wire__Cluster *cluster = state_cluster(state);

	for (size_t i = 0; cluster && i < cluster->n_gone; i++)
		if (cluster->gone[i]->id == node)
			return true;
	return false;
}

/*
 * A node that was cut off, and has the volume still, gets no new right before it lets go or boots.
 */
static bool may_be_admitted(const Wire__VolumeMember *member, const Wire__Node *record)
{
	return !member || member->right != WIRE__VOLUME_MEMBER__RIGHT__CUT || member->let_go ||
	       member->incarnation != record->incarnation;
}

/*
 * Why a node may write to a volume whose storage can cut nodes off; NULL: it cannot. record: NULL,
 * if the node was removed.
 */
static const char *may_write_to(const struct state *state, const Wire__Volume *volume,
				uint32_t node, const Wire__Node *record, bool there)
{
	if (volume_is_of_before(state, volume))
		return MSG_VOLUME_LOCKS_NOT_TAKEN_OVER;
	if (may_hold(volume_member(volume, node)))
		return MSG_VOLUME_LOCKS_NOT_CUT_OFF;
	/* A node that lags behind does not know whether the other one was admitted meanwhile. */
	if (there && record && volume->want == WIRE__VOLUME__WANT__WANT_ONLINE &&
	    volume_is_for(volume, record) && may_be_admitted(volume_member(volume, node), record))
		return MSG_VOLUME_LOCKS_WILL_JOIN;
	return NULL;
}

/* No other node has its locks, or waits for them. */
static bool is_for_that_alone(const Wire__Volume *volume, uint32_t node)
{
	return volume->n_nodes == 1 && volume->nodes[0] == node;
}

/* There is no record of what the node had since the backup. */
static bool is_older_than_life(const struct state *state, uint32_t node)
{
	const Wire__Cluster *cluster = state_cluster(state);

	return cluster->forced && cluster->forced->restore && node_is_unheard(state, node);
}

bool volume_locks_bind(const struct state *state, uint32_t node)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);

		const Wire__VolumeMember *member = volume_member(volume, node);

		/* Also once it is cut off: what was begun because of them goes on. */
		if (has_locks(volume_kind(volume->driver)) && !is_for_that_alone(volume, node) &&
		    member && member->right != WIRE__VOLUME_MEMBER__RIGHT__NONE)
			return true;
	}
	return false;
}

/* Another node is up that can own the volume, and so cuts off dead nodes (csv/rights.h). */
static bool is_cut_by_others(const struct state *state, const Wire__Volume *volume, uint32_t node)
{
	for (size_t i = 0; i < volume->n_members; i++) {
		const Wire__VolumeMember *member = volume->members[i];
		const Wire__Node *record = state_node(state, member->node);

		if (member->node != node && record && record->state == WIRE__NODE__STATE__UP &&
		    member->right == WIRE__VOLUME_MEMBER__RIGHT__ADMITTED && !member->let_go &&
		    member->incarnation == record->incarnation &&
		    member->access != WIRE__VOLUME_MEMBER__ACCESS__NO_ACCESS &&
		    member->access != WIRE__VOLUME_MEMBER__ACCESS__FENCED)
			return true;
	}
	return false;
}

/* An administrator's word that a node is off may be wrong: its storage comes first if it can. */
static bool is_about_to_be_cut(const struct state *state, uint32_t node)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);

		if (has_locks(volume_kind(volume->driver)) && !volume_is_of_before(state, volume) &&
		    may_hold(volume_member(volume, node)) && is_cut_by_others(state, volume, node))
			return true;
	}
	return false;
}

const char *volume_may_write(const struct state *state, const struct core_standing *standing,
			     uint32_t node)
{
	bool there = (standing->ring | standing->members) & vm_phase_bit(node);
	const char *why = is_open_question(state, standing);
	const Wire__Node *record = state_node(state, node);
	bool asked = false;

	if (!why && !record && !was_removed(state, node))
		why = MSG_VOLUME_LOCKS_NO_NODE;
	if (!why && !there && record && record->state == WIRE__NODE__STATE__OFF)
		return record->vouched && is_about_to_be_cut(state, node)
			       ? MSG_VOLUME_LOCKS_CONFIRMED_ONLY
			       : NULL;
	if (!why && is_older_than_life(state, node))
		why = MSG_VOLUME_LOCKS_OLD_BACKUP;
	for (size_t i = 0; !why && i < state_count(state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);
		const struct volume_kind *kind = volume_kind(volume->driver);

		/* Where no node can be cut off, nothing waits for that. */
		if (!has_locks(kind) || is_for_that_alone(volume, node))
			continue;
		asked = true;
		why = may_write_to(state, volume, node, record, there);
	}
	return why || asked ? why : MSG_VOLUME_LOCKS_NONE;
}

/* Do writes of that node to that file or device reach nothing? Node 0: could a cut do that? */
static bool is_cut_off(const struct state *state, const char *path, uint32_t node)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);
		const struct volume_kind *kind = volume_kind(volume->driver);
		const Wire__VolumeMember *member = volume_member(volume, node);

		if (volume_holds(volume->target, path))
			return kind && kind->cuts && !volume_is_of_before(state, volume) &&
			       (!node ||
				(member && member->right == WIRE__VOLUME_MEMBER__RIGHT__CUT));
	}
	return false;
}

static bool disks_cut_off(const struct state *state, const Wire__Essence *is, uint32_t node,
			  bool *any)
{
	for (size_t i = 0; i < is->n_disks; i++) {
		const Wire__Disk *disk = is->disks[i];

		if (disk->readonly || disk->cdrom)
			continue;
		if (!is_cut_off(state, disk->source, node))
			return false;
		*any = true;
	}
	return true;
}

bool volume_cuts_off(const struct state *state, const Wire__Vm *vm, uint32_t node)
{
	const Wire__Essence *is = vm->essence;
	const Wire__SnapshotLayer *layer;
	bool any = false;

	if (!is || is->n_local_state)
		return false;
	for (size_t i = 0; i < is->n_state; i++)
		if (!is_cut_off(state, is->state[i], node))
			return false;
	/* The guest writes to the device before it is switched, and a merge does. */
	for (size_t at = 0; (layer = next_device_layer(vm, &at));)
		if (!is_cut_off(state, layer->below, node))
			return false;
	/* The definition with which it was started may differ from the present one. */
	return disks_cut_off(state, is, node, &any) &&
	       disks_cut_off(state, vm_in_force(vm), node, &any) && any;
}

bool volume_could_cut_off(const struct state *state, const Wire__Vm *vm)
{
	return volume_cuts_off(state, vm, 0);
}

/* The node is there, was the owner in this life, and has not said yet that it has stopped. */
static bool may_be_making(const Wire__VolumeMember *member, const Wire__Node *node)
{
	return member->works && !member->let_go && member->incarnation == node->incarnation;
}

bool volume_may_format(const struct state *state, const Wire__Volume *volume, uint32_t node)
{
	bool wipes = volume->format != WIRE__VOLUME__FORMAT__TAKE_OVER;

	for (size_t i = 0; wipes && i < volume->n_members; i++) {
		const Wire__VolumeMember *member = volume->members[i];
		const Wire__Node *other = state_node(state, member->node);

		if (member->node == node || !other || other->state == WIRE__NODE__STATE__OFF)
			continue;
		if (member->right == WIRE__VOLUME_MEMBER__RIGHT__CUTTING ||
		    (member->right == WIRE__VOLUME_MEMBER__RIGHT__ADMITTED &&
		     (other->state != WIRE__NODE__STATE__UP || may_be_making(member, other))))
			return false;
	}
	return volume->owner == node && !volume->next;
}

/* ---------------------------------------------------------------- the machine's view */

/* Volumes that it owns; each costs it work. */
static unsigned owned_by(const struct state *state, uint32_t node)
{
	unsigned n = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);

		n += volume->owner == node;
	}
	return n;
}

/*
 * Also a node that left in order and is gone since. Its guests are not suspected for long, but here
 * the others wait for its locks, and without Corosync it cannot go on with its own.
 */
static bool is_lost(const Wire__Node *node, uint64_t ring)
{
	return node->state == WIRE__NODE__STATE__LOST ||
	       (node->state == WIRE__NODE__STATE__LEFT &&
		!(ring & vm_phase_bit((uint32_t)node->id)));
}

/* A volume that is mounted from before a new cluster was forced is not that one's. */
static enum volume_access access_of(const struct state *state, const Wire__Volume *volume,
				    const Wire__VolumeMember *member)
{
	enum volume_access access = (enum volume_access)member->access;
	bool is_mount = access == VOLUME_DIRECT || access == VOLUME_PAUSED;

	return is_mount && volume_is_untaken(state, volume) ? VOLUME_ATTACHED : access;
}

/* The node does nothing; or, as a takeover wipes nothing, it may do what another one does, too. */
static bool is_helpless(const Wire__Volume *volume, const Wire__VolumeMember *member)
{
	return ((member->faults & VOLUME_REFUSED) && !(member->faults & VOLUME_LATE)) ||
	       ((member->faults & VOLUME_NO_PATH) &&
		volume->format == WIRE__VOLUME__FORMAT__TAKE_OVER);
}

static struct volume_node describe_volume_node(const struct state *state,
					       const Wire__Volume *volume, const Wire__Node *node,
					       uint64_t ready, bool lost)
{
	const Wire__VolumeMember *member = volume_member(volume, (uint32_t)node->id);
	struct volume_node ret = {
		.id = (uint32_t)node->id,
		.wanted = volume_is_for(volume, node),
		.here = node->state == WIRE__NODE__STATE__UP &&
			(ready & vm_phase_bit((uint32_t)node->id)),
		.lost = lost,
		.dead = node->state == WIRE__NODE__STATE__OFF,
		.owns = owned_by(state, (uint32_t)node->id),
	};

	if (!member)
		return ret;
	ret.same_life = member->incarnation == node->incarnation;
	ret.right = (enum volume_right)member->right;
	ret.access = access_of(state, volume, member);
	ret.let_go = member->let_go;
	ret.helpless = is_helpless(volume, member);
	return ret;
}

void volume_view_fill(const struct state *state, const Wire__Volume *volume, uint64_t ready,
		      uint64_t ring, struct volume_node room[VOLUME_NODES_MAX],
		      struct volume_rights_view *ret)
{
	const struct volume_kind *kind = volume_kind(volume->driver);
	bool half_lost = half_is_lost(state, ring);
	size_t n = state_count(state, WIRE__TABLE__TABLE_NODE);

	*ret = (struct volume_rights_view){
		.cuts = kind && kind->cuts,
		.untaken = volume_is_untaken(state, volume),
		.want = (enum volume_want)volume->want,
		.state = (enum volume_state)volume->state,
		.owner = volume->owner,
		.next = volume->next,
		.making = volume->format != WIRE__VOLUME__FORMAT__NO_FORMAT,
		.nodes = room,
	};
	for (size_t i = 0; i < n && i < VOLUME_NODES_MAX; i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		room[ret->nodes_n++] = describe_volume_node(state, volume, node, ready,
							    !half_lost && is_lost(node, ring));
	}
}
