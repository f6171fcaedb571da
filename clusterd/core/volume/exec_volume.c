/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The wanted and the actual state of each volume on this node: orders to its agent, reports to the
 * log.
 */
#include "clusterd/core/executor_private.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/volume/lvm_disks.h"
#include "clusterd/core/volume/resize.h"
#include "clusterd/core/volume/volume.h"
#include "csv/reconcile.h"
#include "csv/vm_lease.h"
#include "csv/volume.h"
#include "messages/quorum.h"
#include "messages/volume.h"
#include "wire/message.h"

enum {
	REPEAT_MS = 1000,
	ORDER_MS = 10000, /* for the agent to say that it has understood */
	ROOM_STEP = 100,  /* of so many parts of its size the free room has changed: that is news */
};

void exec_volume_free(void *value)
{
	struct volume_task *task = value;

	if (!task)
		return;
	wire_free(task->order);
	wire_free(task->news);
	free(task);
}

/* The agent's news about its present order; NULL: nothing yet. */
static const Wire__VolumeNews *current_news(const struct volume_task *task)
{
	return task && task->order && task->news && task->news->order == task->order->number
		       ? task->news : NULL;
}

/* ---------------------------------------------------------------- orders */

static bool is_holding(const Wire__VolumeMember *member)
{
	return member->right == WIRE__VOLUME_MEMBER__RIGHT__ADMITTED ||
	       member->right == WIRE__VOLUME_MEMBER__RIGHT__CUTTING;
}

static void list_keys(const struct core *core, const Wire__Volume *volume, bool cut, size_t *ret_n,
		      uint64_t **ret)
{
	Wire__VolumeMember__Right right = cut ? WIRE__VOLUME_MEMBER__RIGHT__CUTTING
					      : WIRE__VOLUME_MEMBER__RIGHT__ADMITTED;

	*ret = mem_new_array(uint64_t, volume->n_members + 1);
	*ret_n = 0;
	for (size_t i = 0; i < volume->n_members; i++)
		if (volume->members[i]->right == right)
			(*ret)[(*ret_n)++] = volume_member_key(core->state, volume->members[i]);
}

/* Does another node have it still? Then the owner, though it is to let go, cuts that off first. */
static bool others_hold(const Wire__Volume *volume, uint32_t node)
{
	for (size_t i = 0; i < volume->n_members; i++)
		if (volume->members[i]->node != node && is_holding(volume->members[i]))
			return true;
	return false;
}

/* A right that is let go is not used again, also while that is on its way into the log. */
static bool may_write(const struct core *core, const Wire__VolumeMember *member, uint32_t spent)
{
	return member && member->right == WIRE__VOLUME_MEMBER__RIGHT__ADMITTED &&
	       member->incarnation == state_node(core->state, core->node)->incarnation &&
	       !member->let_go && member->admission != spent;
}

/* A node that is cut off without having let go may have guests there, which write no more. */
static bool is_cut_off(const Wire__VolumeMember *member)
{
	return member && !member->let_go &&
	       (member->right == WIRE__VOLUME_MEMBER__RIGHT__CUTTING ||
		member->right == WIRE__VOLUME_MEMBER__RIGHT__CUT);
}

/* The VM agent sees only that QEMU has died, and not that the volume agent has killed it. */
void exec_volume_explain(const struct core *core, const Wire__Vm *vm, struct local_vm *local)
{
	if (local->state != WIRE__DOMAIN_NEWS__STATE__ABSENT ||
	    local->cause != WIRE__VM_REPORT__CAUSE__CRASHED)
		return;
	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(core->state, WIRE__TABLE__TABLE_VOLUME, i);
		const Wire__VolumeNews *news =
			current_news(idmap_get(&core->executor->volumes, volume->id));

		if (!volume_has_disk_of(volume, vm) ||
		    !(is_cut_off(volume_member(volume, core->node)) ||
		      (news && news->access == WIRE__VOLUME_MEMBER__ACCESS__FENCED)))
			continue;
		free(local->text);
		local->text = mem_printf(MSG_FENCE_VOLUME_KILLED_VM, volume->name);
		return;
	}
}

static void say_goal(const struct core *core, const Wire__Volume *volume, uint32_t spent,
		     Wire__VolumeOrder *order)
{
	const Wire__Node *self = state_node(core->state, core->node);
	const Wire__VolumeMember *member = volume_member(volume, core->node);
	bool admitted = may_write(core, member, spent);
	bool owner = volume->owner == core->node;
	bool online = volume->want == WIRE__VOLUME__WANT__WANT_ONLINE &&
		      volume_is_for(volume, self);
	bool keeps = online || (owner && (volume->want == WIRE__VOLUME__WANT__WANT_MAINTENANCE ||
					  others_hold(volume, core->node)));

	/* A node that may not make a volume finds one, or waits for it. */
	if (!admitted || volume->refusal[0] || !volume_may_format(core->state, volume, core->node))
		order->volume->format = WIRE__VOLUME__FORMAT__NO_FORMAT;
	order->existing = volume->format == WIRE__VOLUME__FORMAT__EXISTING;
	order->attach = keeps;
	order->evict = is_cut_off(member);
	/* To mount an export is to open it. */
	order->mount = online && admitted && (volume->wwid[0] || !volume->refusal[0]);
	if (!keeps || !admitted)
		return;
	order->key = volume_member_key(core->state, member);
	order->own = owner && !volume->next;
	if (order->own)
		list_keys(core, volume, true, &order->n_cut, &order->cut);
}

/* While its memory is still copied or handed over, its source has it as well. */
static bool comes_alive(const Wire__Vm *vm, uint32_t node)
{
	return vm->to == node && vm->from &&
	       (vm->phase == WIRE__VM__PHASE__COPYING || vm->phase == WIRE__VM__PHASE__GO ||
		vm->phase == WIRE__VM__PHASE__RESUMING || vm->phase == WIRE__VM__PHASE__ABORTING);
}

static bool needs_lease(const struct core *core, const Wire__Volume *volume, const Wire__Vm *vm)
{
	return !vm->unmanaged && vm_holds(vm, core->node) && volume_has_disk_of(volume, vm);
}

/* The number of leases that this node needs there. It gets LEASE_CLAIMS_MAX at most. */
static size_t count_leases(const struct core *core, const Wire__Volume *volume)
{
	size_t n = 0;

	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_VM); i++)
		n += needs_lease(core, volume, state_at(core->state, WIRE__TABLE__TABLE_VM, i));
	return n;
}

static bool has_lease(const Wire__VolumeNews *news, uint64_t vm)
{
	for (size_t i = 0; i < news->n_leases; i++)
		if (news->leases[i] == vm)
			return true;
	return false;
}

static void add_lease(const struct core *core, const Wire__Vm *vm, Wire__VolumeOrder *order)
{
	Wire__Lease *lease = wire_new(&wire__lease__descriptor);

	lease->vm = vm->id;
	wire_set(&lease->uuid, vm->uuid);
	lease->generation = vm->generation;
	lease->from = comes_alive(vm, core->node) ? vm->from : 0;
	order->leases[order->n_leases++] = lease;
}

static bool is_ordered(const Wire__VolumeOrder *order, uint64_t vm)
{
	for (size_t i = 0; order && i < order->n_leases; i++)
		if (order->leases[i]->vm == vm)
			return true;
	return false;
}

/*
 * The VM's lease is on the LUN, perhaps: a call that failed says of none that it is not, and after
 * a restart nothing is known but that a guest that runs here was not started without.
 */
static bool may_have_lease(const struct core *core, const struct volume_task *task,
			   const Wire__Vm *vm)
{
	return (vm->owner == core->node && vm->phase != WIRE__VM__PHASE__STARTING &&
		vm->phase != WIRE__VM__PHASE__RESTORING) ||
	       (task && (is_ordered(task->order, vm->id) ||
			 (task->news && has_lease(task->news, vm->id))));
}

/* If there are too many, a VM that has a lease does not lose it to another. */
static void list_leases(const struct core *core, const Wire__Volume *volume,
			Wire__VolumeOrder *order)
{
	const struct volume_task *task = idmap_get(&core->executor->volumes, volume->id);
	bool has_turns = count_leases(core, volume) > LEASE_CLAIMS_MAX;
	size_t n = state_count(core->state, WIRE__TABLE__TABLE_VM);

	order->leases = mem_new_array(Wire__Lease *, LEASE_CLAIMS_MAX);
	for (int turn = has_turns ? 0 : 1; turn < 2; turn++)
		for (size_t i = 0; i < n && order->n_leases < LEASE_CLAIMS_MAX; i++) {
			const Wire__Vm *vm = state_at(core->state, WIRE__TABLE__TABLE_VM, i);

			if (needs_lease(core, volume, vm) &&
			    (!has_turns || may_have_lease(core, task, vm) == (turn == 0)))
				add_lease(core, vm, order);
		}
}

/* The part of a volume's record that does not change as things go. */
static Wire__Volume *copy_volume_definition(const Wire__Volume *volume)
{
	Wire__Volume less = *volume;

	less.n_leftovers = less.n_members = 0;
	less.leftovers = NULL;
	less.members = NULL;
	less.state = WIRE__VOLUME__STATE__OFFLINE;
	less.want = WIRE__VOLUME__WANT__WANT_ONLINE;
	less.reason = (char *)protobuf_c_empty_string;
	less.owner = less.next = less.full_percent = 0;
	less.size_mib = 0;
	less.grown = 0;
	less.cut_began_ms = less.cut_took_ms = 0;
	return wire_dup(&less.base);
}

/* This cluster was forced several times, perhaps. */
static char **list_clusters(const Wire__Forced *forced, size_t *ret_n)
{
	char **uuids = mem_new_array(char *, forced->n_earlier + 1);
	size_t n = 0;

	for (size_t i = 0; i < forced->n_earlier; i++)
		uuids[n++] = mem_strdup(forced->earlier[i]);
	uuids[n++] = mem_strdup(forced->before);
	*ret_n = n;
	return uuids;
}

/*
 * The clusters that the LUN may name as its owner. For a new volume, those that it must not name:
 * volumes that earlier clusters have made since the backup are not on record, and may be in use.
 */
static void list_before(const struct core *core, const Wire__Volume *volume,
			Wire__VolumeOrder *order)
{
	const Wire__Forced *forced = state_cluster(core->state)->forced;

	if (volume_is_untaken(core->state, volume))
		order->before = list_clusters(forced, &order->n_before);
	else if (forced && order->volume->format != WIRE__VOLUME__FORMAT__NO_FORMAT)
		order->earlier = list_clusters(forced, &order->n_earlier);
}

/* The remains of a removed volume may go. A backup may lack volumes that are in use. */
static void list_volumes(const struct core *core, const Wire__Volume *volume,
			 Wire__VolumeOrder *order)
{
	const Wire__Forced *forced = state_cluster(core->state)->forced;
	size_t n = state_count(core->state, WIRE__TABLE__TABLE_VOLUME);

	if (volume->format == WIRE__VOLUME__FORMAT__NO_FORMAT || (forced && forced->unheard))
		return;
	order->volumes = mem_new_array(uint64_t, n);
	for (size_t i = 0; i < n; i++) {
		const Wire__Volume *one = state_at(core->state, WIRE__TABLE__TABLE_VOLUME, i);

		order->volumes[order->n_volumes++] = one->id;
	}
}

static int compare_sizes(const void *a, const void *b)
{
	const Wire__VolumeDisk *x = *(const Wire__VolumeDisk *const *)a;
	const Wire__VolumeDisk *y = *(const Wire__VolumeDisk *const *)b;

	if (x->size_mib != y->size_mib)
		return x->size_mib < y->size_mib ? -1 : 1;
	return x->id < y->id ? -1 : x->id > y->id;
}

/* The smallest come first, so that a small disk does not wait for a large one. */
static void list_disks_to_make(const Wire__Volume *volume, Wire__VolumeOrder *order)
{
	_cleanup_(freep) const Wire__VolumeDisk **wanted =
		mem_new_array(const Wire__VolumeDisk *, volume->n_disks);
	size_t n = 0;

	for (size_t i = 0; order->own && i < volume->n_disks; i++)
		if (volume->disks[i]->state == WIRE__VOLUME_DISK__STATE__WANTED)
			wanted[n++] = volume->disks[i];
	if (!n || lvm_disks_have_other_hand(volume))
		return;
	qsort(wanted, n, sizeof(*wanted), compare_sizes);
	n = n < RECONCILE_MAKE_MAX ? n : RECONCILE_MAKE_MAX;
	order->make = mem_new_array(uint64_t, n);
	while (order->n_make < n) {
		order->make[order->n_make] = wanted[order->n_make]->id;
		order->n_make++;
	}
}

static Wire__VolumeOrder *make_order(const struct core *core, const Wire__Volume *volume,
				     uint32_t spent)
{
	Wire__VolumeOrder *order = wire_new(&wire__volume_order__descriptor);
	const Wire__Cluster *cluster = state_cluster(core->state);

	order->volume = copy_volume_definition(volume);
	wire_set(&order->cluster, cluster->uuid);
	order->node = core->node;
	say_goal(core, volume, spent, order);
	list_before(core, volume, order);
	list_volumes(core, volume, order);
	order->lun_mib = resize_is_wanted(volume) ? resize_goal(volume) : 0;
	order->fill = order->own && resize_may_fill(volume);
	order->spare = order->fill && lvm_disks_are_kept(volume);
	list_disks_to_make(volume, order);
	list_keys(core, volume, false, &order->n_keys, &order->keys);
	if (order->key && volume_kind(volume->driver)->has_lun)
		list_leases(core, volume, order);
	return order;
}

/* Sealed secrets of the order stay here; the shell opens them into the request. */
static void ask_order(struct core *core, const Wire__VolumeOrder *order, struct update *update)
{
	const Wire__Iscsi *iscsi = order->volume->iscsi;
	struct ask *ask = core_ask(core, AGENT_VOLUME, ORDER_MS, update);

	ask->request = wire_new(&wire__agent_request__descriptor);
	ask->request->deadline_ms = ORDER_MS;
	ask->request->body_case = WIRE__AGENT_REQUEST__BODY_VOLUME;
	ask->request->volume = wire_dup(&order->base);
	if (!iscsi || !iscsi->secret.len)
		return;
	ask->sealed = &iscsi->secret;
	ask->sealed_name = order->volume->name;
	record_bytes(&ask->request->volume->volume->iscsi->secret, NULL);
}

void exec_order_race(struct core *core, const Wire__Volume *volume, uint64_t key,
		     const Wire__WitnessRace *race, struct update *update)
{
	Wire__VolumeOrder order = WIRE__VOLUME_ORDER__INIT;

	/* The record itself is used, because the sealed secret must outlive this step. */
	order.volume = (Wire__Volume *)volume;
	order.cluster = state_cluster(core->state)->uuid;
	order.node = core->node;
	order.key = key;
	order.race = (Wire__WitnessRace *)race;
	ask_order(core, &order, update);
}

/*
 * The storage has forgotten this node, or another node has cut it off. The agent cannot tell, and
 * does not register again by itself; but here is an open epoch that has this key on record.
 */
static bool has_lost_key(struct volume_task *task)
{
	const Wire__VolumeNews *news = current_news(task);

	if (!news || !task->order->key)
		return false;
	if (news->key == task->order->key)
		task->had_key = true;
	return task->had_key && news->key != task->order->key;
}

/* Also an agent that was started anew, and knows of none. */
static bool is_to_renew(struct core *core, struct volume_task *task, struct update *update)
{
	if (!(task->news && task->news->order == 0) && !has_lost_key(task))
		return false;
	if (core->now_ms < task->renewed_ms + REPEAT_MS) {
		update_wake(update, task->renewed_ms + REPEAT_MS);
		return false;
	}
	task->renewed_ms = core->now_ms;
	return true;
}

/*
 * A volume that is mounted from before a new cluster was forced stays so, until this node has a
 * right in the new one: GFS2 may wait for nodes that are gone, and would hang.
 */
static bool keeps_old_mount(const struct core *core, const Wire__Volume *volume,
			    const struct volume_task *task)
{
	const Wire__Node *self = state_node(core->state, core->node);

	return !task->order && volume->want == WIRE__VOLUME__WANT__WANT_ONLINE &&
	       volume_is_of_before(core->state, volume) && volume_is_for(volume, self) &&
	       !may_write(core, volume_member(volume, core->node), task->spent);
}

static void tell_agent(struct core *core, const Wire__Volume *volume, struct volume_task *task,
		       struct update *update)
{
	Wire__VolumeOrder *order = make_order(core, volume, task->spent);

	order->number = task->order ? task->order->number : 0;
	if (task->order && wire_equal(&order->base, &task->order->base) &&
	    !is_to_renew(core, task, update)) {
		wire_free(order);
		return;
	}
	order->number++;
	task->had_key = false;
	if (task->news && task->news->order == 0)
		wire_free(steal_ptr(task->news));
	wire_free(task->order);
	task->order = order;
	reconcile_queue_hear(&core->queue, TOPIC_HERE);
	ask_order(core, order, update);
}

/* ---------------------------------------------------------------- reports */

void exec_volume_news(struct core *core, const Wire__VolumeNews *news)
{
	struct volume_task *task = idmap_get(&core->executor->volumes, news->volume);
	_cleanup_(freep) char *reason = NULL;

	if (!task)
		return;
	wire_free(task->news);
	task->news = wire_dup(&news->base);
	/* The reason is compared with the one on record. */
	reason = volume_keep_reason(news->reason, feature_level(core->state));
	wire_set(&task->news->reason, reason);
	reconcile_queue_hear(&core->queue, TOPIC_HERE);
	/* VMs may wait for their leases. */
	reconcile_queue_hear_vms(&core->queue);
}

static bool has_let_go(const struct volume_task *task)
{
	return !task->order->key && !task->order->mount &&
	       (task->news->access == WIRE__VOLUME_MEMBER__ACCESS__DETACHED ||
		task->news->access == WIRE__VOLUME_MEMBER__ACCESS__ATTACHED);
}

static bool room_is_news(const Wire__Volume *volume, struct volume_task *task)
{
	uint64_t size = task->news->size_mib, was = task->free_mib, is = task->news->free_mib;
	uint64_t change = was > is ? was - is : is - was;

	return size && (size != volume->size_mib || change > size / ROOM_STEP);
}

static bool is_cutting(const struct core *core, const Wire__Volume *volume, uint64_t key)
{
	for (size_t i = 0; i < volume->n_members; i++)
		if (volume->members[i]->right == WIRE__VOLUME_MEMBER__RIGHT__CUTTING &&
		    volume_member_key(core->state, volume->members[i]) == key)
			return true;
	return false;
}

static bool owner_has_news(const struct core *core, const Wire__Volume *volume,
			   struct volume_task *task)
{
	if (volume->owner != core->node)
		return false;
	if (volume->next && !task->news->owned)
		return true;
	for (size_t i = 0; i < task->news->n_cut; i++)
		if (is_cutting(core, volume, task->news->cut[i]))
			return true;
	/* These are recorded only from the volume owner. */
	return task->news->owned &&
	       (lvm_disks_are_news(volume, task->news) ||
		volume_ends_take_over(volume, task->news->faults) || room_is_news(volume, task));
}

static bool has_tried_portals(const struct core *core, const Wire__Volume *volume,
			      const Wire__VolumeNews *news)
{
	const Wire__PortalTrial *trial = volume->trial;

	return trial && trial->n_portals && news->tried == trial->number &&
	       !(trial->passed & vm_phase_bit(core->node));
}

static bool volume_needs_report(const struct core *core, const Wire__Volume *volume,
				struct volume_task *task)
{
	const Wire__VolumeMember *member = volume_member(volume, core->node);

	if (has_tried_portals(core, volume, task->news) ||
	    volume_is_new_refusal(volume, task->news->access, task->news->faults,
				  task->news->reason))
		return true;
	if (!member)
		return task->news->access != WIRE__VOLUME_MEMBER__ACCESS__DETACHED;
	/* The next owner waits for that. */
	if (member->works && volume->owner != core->node && !task->news->works)
		return true;
	/* Why it is not there yet may be all that there is to say: that a portal is silent. */
	if (task->news->access != WIRE__VOLUME_MEMBER__ACCESS__DIRECT && task->news->reason[0] &&
	    !member->reason[0])
		return true;
	/* A problem with a volume that still works is news too; so is its end, or another. */
	if (task->news->access == WIRE__VOLUME_MEMBER__ACCESS__DIRECT &&
	    resize_is_other_reason(member->reason, task->news->reason))
		return true;
	return member->access != task->news->access || member->faults != task->news->faults ||
	       (!member->let_go && has_let_go(task)) || owner_has_news(core, volume, task) ||
	       resize_is_news(volume, member, task->news);
}

static void volume_report_send(struct core *core, const Wire__Volume *volume,
			       struct volume_task *task, struct update *update)
{
	const Wire__VolumeMember *member = volume_member(volume, core->node);
	const Wire__VolumeNews *news = current_news(task);
	Wire__VolumeReport report = WIRE__VOLUME_REPORT__INIT;

	if (!news || !volume_needs_report(core, volume, task))
		return;
	if (core_said_lately(core, &task->said_ms, &task->said_epoch, REPEAT_MS, update))
		return;
	task->free_mib = news->free_mib;
	report.volume = volume->id;
	report.admission = member ? member->admission : 0;
	report.access = news->access;
	report.faults = news->faults;
	report.reason = news->reason;
	report.let_go = has_let_go(task);
	if (report.let_go)
		task->spent = report.admission;
	report.epoch = news->owned ? news->epoch : 0;
	report.known = member && member->works ? task->order->volume->epoch : 0;
	report.works = news->works;
	report.n_cut = news->n_cut;
	report.cut = news->cut;
	report.size_mib = news->size_mib;
	report.free_mib = news->free_mib;
	report.asked = news->asked;
	report.keeps = news->keeps;
	report.lun_mib = news->lun_mib;
	report.grown = news->owned ? news->grown : 0;
	report.n_made = news->owned ? news->n_made : 0;
	report.made = news->made;
	report.n_found = report.grown && volume->unlisted ? news->n_found : 0;
	report.found = news->found;
	if (has_tried_portals(core, volume, news)) {
		report.tried = news->tried;
		report.trial_reason = news->trial_reason;
	}
	core_propose_body(core, &report.base, update);
}

/* ---------------------------------------------------------------- leases of VMs */

static const Wire__LeaseRival *rival_of(const Wire__VolumeNews *news, uint64_t vm)
{
	for (size_t i = 0; i < news->n_rivals; i++)
		if (news->rivals[i]->vm == vm)
			return news->rivals[i];
	return NULL;
}

static void say_missing(const struct core *core, const Wire__Volume *volume,
			const Wire__LeaseRival *rival, char *ret_why, size_t size)
{
	if (rival && rival->node)
		snprintf(ret_why, size, MSG_VOLUME_LEASE_ELSEWHERE, volume->name,
			 node_name(core->state, rival->node));
	else if (rival)
		snprintf(ret_why, size, MSG_VOLUME_LEASE_DAMAGED, volume->name);
	else if (count_leases(core, volume) > LEASE_CLAIMS_MAX)
		snprintf(ret_why, size, MSG_VOLUME_LEASE_LIMIT, LEASE_CLAIMS_MAX, volume->name);
	else
		snprintf(ret_why, size, MSG_VOLUME_LEASE_LATE, volume->name);
}

int exec_check_leases(const struct core *core, const Wire__Vm *vm, char *ret_why, size_t size)
{
	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(core->state, WIRE__TABLE__TABLE_VOLUME, i);
		const struct volume_kind *kind = volume_kind(volume->driver);
		const struct volume_task *task = idmap_get(&core->executor->volumes, volume->id);
		const Wire__VolumeNews *news = current_news(task);
		const Wire__LeaseRival *rival = news ? rival_of(news, vm->id) : NULL;

		if (!kind || !kind->has_lun || !volume_has_disk_of(volume, vm) ||
		    (news && has_lease(news, vm->id)))
			continue;
		say_missing(core, volume, rival, ret_why, size);
		return rival ? -EBUSY : -EAGAIN;
	}
	return 0;
}

/* ---------------------------------------------------------------- all of them */

static bool has_part(const struct core *core, const Wire__Volume *volume)
{
	return volume_is_mounted(volume) &&
	       (volume_member(volume, core->node) ||
		volume_is_for(volume, state_node(core->state, core->node)));
}

/* An order without a volume ends its agent. */
static void end_agent(struct core *core, uint64_t id, struct update *update)
{
	_cleanup_(wire_freep) Wire__VolumeOrder *order =
		wire_new(&wire__volume_order__descriptor);

	order->volume = wire_new(&wire__volume__descriptor);
	order->volume->id = id;
	ask_order(core, order, update);
}

static void forget_removed_volumes(struct core *core, struct update *update)
{
	struct idmap *executor = &core->executor->volumes;

	for (size_t i = idmap_count(executor); i-- > 0;) {
		const Wire__Volume *volume;
		uint64_t id;

		idmap_at(executor, i, &id);
		volume = state_get(core->state, WIRE__TABLE__TABLE_VOLUME, id);
		if (volume && has_part(core, volume))
			continue;
		end_agent(core, id, update);
		exec_volume_free(idmap_remove(executor, id));
	}
}

static void volume_task_run(struct core *core, const Wire__Volume *volume, struct update *update)
{
	struct volume_task *task = idmap_get(&core->executor->volumes, volume->id);

	if (!has_part(core, volume))
		return;
	if (!task) {
		task = mem_new(struct volume_task);
		idmap_put(&core->executor->volumes, volume->id, task);
	}
	/* Guests that found it full can go on. */
	if (task->size_mib && volume->size_mib > task->size_mib) {
		core->executor->grown_ms = core->now_ms;
		reconcile_queue_hear_vms(&core->queue);
	}
	task->size_mib = volume->size_mib;
	if (keeps_old_mount(core, volume, task))
		return;
	tell_agent(core, volume, task, update);
	volume_report_send(core, volume, task, update);
}

void exec_run_volumes(struct core *core, struct update *update)
{
	if (!reconcile_queue_begin(core, RECONCILER_VOLUMES, update))
		return;
	forget_removed_volumes(core, update);
	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_VOLUME); i++)
		volume_task_run(core, state_at(core->state, WIRE__TABLE__TABLE_VOLUME, i), update);
	exec_tell_heartbeats(core, update);
	reconcile_queue_end(core, RECONCILER_VOLUMES, update);
}

bool exec_keeps_leases(struct core *core, struct update *update)
{
	bool keeps = false;

	if (!core->standing.open || !core->standing.ready || !digest_vote_trusted(core))
		return false;
	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(core->state, WIRE__TABLE__TABLE_VOLUME, i);
		struct volume_task *task = idmap_get(&core->executor->volumes, volume->id);
		const Wire__VolumeNews *news;

		if (!task || !task->order || !has_part(core, volume) ||
		    !volume_kind(volume->driver)->has_lun)
			continue;
		tell_agent(core, volume, task, update);
		news = current_news(task);
		/* A volume that this node does not reach it cannot change either. */
		keeps |= task->order->key && task->order->mount &&
			 !(news && (news->settled ||
				    news->access != WIRE__VOLUME_MEMBER__ACCESS__DIRECT));
	}
	return keeps;
}

/* ---------------------------------------------------------------- where guests can be */

static int compare_volume_names(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

/* An order that changes something else does not take it away until there is news of that. */
static bool volume_is_usable_here(const struct core *core, const Wire__Volume *volume)
{
	const struct volume_task *task = idmap_get(&core->executor->volumes, volume->id);

	return task && task->order && task->order->mount && task->news &&
	       !volume_is_untaken(core->state, volume) &&
	       task->news->key == task->order->key &&
	       task->news->access == WIRE__VOLUME_MEMBER__ACCESS__DIRECT;
}

/* A heartbeat that root may not write takes no time. */
static bool volume_is_written_here(const struct core *core, const Wire__Volume *volume)
{
	const struct volume_task *task = idmap_get(&core->executor->volumes, volume->id);

	return volume->fence_on_loss && volume_is_usable_here(core, volume) && task->news->write_us;
}

/* The vm agent knows only directories that are there by themselves: this adds the others. */
static void list_mounted(const struct core *core,
			 bool (*is_listed)(const struct core *core, const Wire__Volume *volume),
			 char ***list, size_t *list_n)
{
	size_t all = state_count(core->state, WIRE__TABLE__TABLE_VOLUME), n = 0;
	char **names = mem_resize(*list, *list_n + all + 1, sizeof(*names));

	for (size_t i = 0; i < *list_n; i++) {
		const Wire__Volume *volume = state_volume_named(core->state, names[i]);

		if (volume && volume_is_mounted(volume))
			free(names[i]);
		else
			names[n++] = names[i];
	}
	for (size_t i = 0; i < all; i++) {
		const Wire__Volume *volume = state_at(core->state, WIRE__TABLE__TABLE_VOLUME, i);

		if (volume_is_mounted(volume) && is_listed(core, volume))
			names[n++] = mem_strdup(volume->name);
	}
	qsort(names, n, sizeof(*names), compare_volume_names);
	*list = names;
	*list_n = n;
}

void exec_volumes_there(const struct core *core, Wire__NodeFacts *facts)
{
	list_mounted(core, volume_is_usable_here, &facts->volumes, &facts->n_volumes);
	list_mounted(core, volume_is_written_here, &facts->written_volumes,
		     &facts->n_written_volumes);
}
