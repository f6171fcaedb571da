/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/reconcile_queue.h"

#include <stdlib.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/core_private.h"
#include "clusterd/core/state/state.h"

/*
 * The topics that the reconcilers read. Cluster is the list of voters, which the digest vote
 * counts; all else that is in it changes nothing for those that do not name it.
 */
static const uint64_t topics_of[RECONCILERS] = {
	/* The index of the state with everything that was ever told is in each entry. */
	[RECONCILER_DIGEST_VOTE] = TOPIC_APPLIED | TOPIC_STANDING | TOPIC_OWN,
	[RECONCILER_LEADER] = TOPIC_TABLE(CLUSTER) | TOPIC_TABLE(SETTING) | TOPIC_TABLE(NODE) |
			      TOPIC_TABLE(VM) | TOPIC_TABLE(FENCE) | TOPIC_TABLE(VOLUME) |
			      TOPIC_TABLE(OPERATION) | TOPIC_STANDING | TOPIC_COPIES | TOPIC_OWN |
			      TOPIC_LOADS | TOPIC_VM | TOPIC_ENDING | TOPIC_TABLE(INCIDENT),
	[RECONCILER_PROOFS] = TOPIC_TABLE(CLUSTER) | TOPIC_TABLE(NODE) | TOPIC_STANDING |
			      TOPIC_NETWORKS | TOPIC_OWN,
	/* The cluster's record has the feature level: facts above it are not reported. */
	[RECONCILER_SELF] = TOPIC_TABLE(CLUSTER) | TOPIC_TABLE(NODE) | TOPIC_TABLE(VOLUME) |
			    TOPIC_HERE | TOPIC_OWN,
	[RECONCILER_WATCH] = TOPIC_TABLE(CLUSTER) | TOPIC_TABLE(NODE) | TOPIC_TABLE(VOLUME) |
			     TOPIC_TABLE(SETTING) | TOPIC_HERE | TOPIC_OWN | TOPIC_VM,
	/*
	 * Devices and VMs are looked at when a call begins, which is an operation; nodes also when
	 * it has ended.
	 */
	[RECONCILER_FENCES] = TOPIC_TABLE(OPERATION) | TOPIC_TABLE(NODE) | TOPIC_STANDING |
			      TOPIC_HERE | TOPIC_OWN,
	[RECONCILER_DEVICE_CHECKS] = TOPIC_TABLE(CLUSTER) | TOPIC_TABLE(SETTING) |
				     TOPIC_TABLE(NODE) | TOPIC_TABLE(FENCE) |
				     TOPIC_TABLE(OPERATION) | TOPIC_STANDING | TOPIC_HERE |
				     TOPIC_OWN,
	[RECONCILER_VMS] = TOPIC_TABLE(VOLUME) | TOPIC_OWN | TOPIC_VM,
	[RECONCILER_LEFTOVERS] =
		TOPIC_TABLE(VOLUME) | TOPIC_TABLE(NODE) | TOPIC_STANDING | TOPIC_HERE | TOPIC_OWN,
	[RECONCILER_VOLUMES] = TOPIC_TABLE(CLUSTER) | TOPIC_TABLE(VOLUME) | TOPIC_TABLE(NODE) |
			       TOPIC_TABLE(VM) | TOPIC_STANDING | TOPIC_HERE | TOPIC_OWN,
	[RECONCILER_BEATS] = TOPIC_TABLE(CLUSTER) | TOPIC_TABLE(SETTING) | TOPIC_TABLE(NODE) |
			     TOPIC_TABLE(VM) | TOPIC_TABLE(VOLUME) | TOPIC_STANDING | TOPIC_HERE |
			     TOPIC_OWN,
	[RECONCILER_RING] = TOPIC_TABLE(CLUSTER) | TOPIC_TABLE(NODE) | TOPIC_TABLE(SETTING) |
			    TOPIC_STANDING | TOPIC_HERE | TOPIC_OWN,
	[RECONCILER_MEASURE] =
		TOPIC_TABLE(MEASURE) | TOPIC_TABLE(NODE) | TOPIC_STANDING | TOPIC_HERE | TOPIC_OWN,
	[RECONCILER_INQUIRY] = TOPIC_TABLE(INCIDENT) | TOPIC_TABLE(NODE) | TOPIC_TABLE(FENCE) |
			       TOPIC_TABLE(OPERATION) | TOPIC_STANDING | TOPIC_HERE | TOPIC_OWN,
	[RECONCILER_BACKUP] = TOPIC_STANDING | TOPIC_BACKUP | TOPIC_OWN | TOPIC_VM,
	[RECONCILER_PEERS] = TOPIC_TABLE(CLUSTER) | TOPIC_TABLE(SETTING) | TOPIC_TABLE(NODE) |
			     TOPIC_TABLE(VOLUME) | TOPIC_STANDING | TOPIC_PEERS | TOPIC_OWN |
			     TOPIC_VM,
};

/* The reconcilers that go through VMs, and the topics that concern each VM. */
static const uint64_t topics_of_vms[RECONCILERS] = {
	[RECONCILER_LEADER] = TOPIC_TABLE(SETTING) | TOPIC_STANDING,
	[RECONCILER_WATCH] = TOPIC_VM,
	[RECONCILER_VMS] = TOPIC_TABLE(SETTING) | TOPIC_TABLE(VOLUME) | TOPIC_STANDING | TOPIC_VM,
	[RECONCILER_BACKUP] = TOPIC_STANDING,
	[RECONCILER_PEERS] = TOPIC_STANDING,
};

void reconcile_queue_init(struct reconcile_queue *queue)
{
	*queue = (struct reconcile_queue){ 0 };
	reconcile_queue_hear(queue, TOPIC_ALL);
}

void reconcile_queue_free(struct reconcile_queue *queue)
{
	for (size_t i = 0; i < RECONCILERS; i++) {
		timers_clear(&queue->reconcilers[i].dirty.timers);
		free(queue->reconcilers[i].dirty.ids);
	}
}

/* ------------------------------------------------------------------ what has changed */

static void call_all(struct reconciler *reconciler)
{
	struct dirty_vms *dirty = &reconciler->dirty;

	reconciler->news |= TOPIC_VM;
	if (dirty->all)
		return;
	dirty->all = true;
	dirty->n = 0;
	timers_clear(&dirty->timers);
}

static void dirty_add_vm(struct dirty_vms *dirty, uint64_t vm)
{
	if (dirty->all || (dirty->n && dirty->ids[dirty->n - 1] == vm))
		return;
	if (dirty->n == dirty->cap) {
		dirty->cap = dirty->cap ? dirty->cap * 2 : 16;
		dirty->ids = mem_resize(dirty->ids, dirty->cap, sizeof(*dirty->ids));
	}
	dirty->ids[dirty->n++] = vm;
}

static void reconciler_queue_vm(struct reconciler *reconciler, uint64_t vm)
{
	reconciler->news |= TOPIC_VM;
	dirty_add_vm(&reconciler->dirty, vm);
}

void reconcile_queue_hear(struct reconcile_queue *queue, uint64_t topics)
{
	for (size_t i = 0; topics && i < RECONCILERS; i++) {
		queue->reconcilers[i].news |= topics & topics_of[i];
		if (topics & topics_of_vms[i])
			call_all(&queue->reconcilers[i]);
	}
}

void reconcile_queue_hear_record(struct reconcile_queue *queue, uint64_t vm)
{
	for (size_t i = 0; i < RECONCILERS; i++)
		if (topics_of_vms[i])
			reconciler_queue_vm(&queue->reconcilers[i], vm);
}

void reconcile_queue_hear_vm(struct reconcile_queue *queue, uint64_t vm)
{
	for (size_t i = 0; i < RECONCILERS; i++)
		if (topics_of_vms[i] & TOPIC_VM)
			reconciler_queue_vm(&queue->reconcilers[i], vm);
}

void reconcile_queue_hear_vms(struct reconcile_queue *queue)
{
	reconcile_queue_hear(queue, TOPIC_VM);
}

/* ------------------------------------------------------------------ runs */

bool reconcile_queue_begin(struct core *core, enum reconciler_id id, struct update *update)
{
	struct reconciler *reconciler = &core->queue.reconcilers[id];

	reconciler->due =
		reconciler->news || (reconciler->wake_ms && core->now_ms >= reconciler->wake_ms);
	if (!reconciler->due && !core->eager) {
		if (reconciler->wake_ms)
			update_wake(update, reconciler->wake_ms);
		return false;
	}
	reconciler->heard = reconciler->news;
	reconciler->news = 0;
	reconciler->acts = core->queue.acts;
	reconciler->outer_ms = update_wakes_apart(update);
	return true;
}

void reconcile_queue_end(struct core *core, enum reconciler_id id, struct update *update)
{
	struct reconciler *reconciler = &core->queue.reconcilers[id];
	uint64_t next_ms = timers_next_ms(&reconciler->dirty.timers);

	if (next_ms)
		update_wake(update, next_ms);
	reconciler->wake_ms = update_wakes_together(update, reconciler->outer_ms);
	if (core->queue.acts != reconciler->acts)
		reconciler->news |= TOPIC_OWN;
}

void reconcile_queue_rest(struct core *core, enum reconciler_id id)
{
	struct reconciler *reconciler = &core->queue.reconcilers[id];

	reconciler->wake_ms = 0;
	reconciler->news |= topics_of[id];
	if (topics_of_vms[id])
		call_all(reconciler);
}

/* ------------------------------------------------------------------ VMs */

static int compare_ids(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return x < y ? -1 : x > y;
}

static uint64_t *all_vms(const struct state *state, size_t *ret_n)
{
	size_t n = state_count(state, WIRE__TABLE__TABLE_VM);
	uint64_t *ids = mem_new_array(uint64_t, n);

	for (size_t i = 0; i < n; i++)
		ids[i] = state_id_at(state, WIRE__TABLE__TABLE_VM, i);
	*ret_n = n;
	return ids;
}

static size_t sort_once_each(uint64_t *ids, size_t n)
{
	size_t kept = 0;

	if (n > 1)
		qsort(ids, n, sizeof(*ids), compare_ids);
	for (size_t i = 0; i < n; i++)
		if (i == 0 || ids[i] != ids[i - 1])
			ids[kept++] = ids[i];
	return kept;
}

uint64_t *reconcile_queue_take_vms(struct core *core, enum reconciler_id id, size_t *ret_n,
				   bool *ret_all)
{
	struct reconciler *reconciler = &core->queue.reconcilers[id];
	struct dirty_vms *dirty = &reconciler->dirty;
	uint64_t *ids, vm;

	*ret_all = dirty->all || core->eager;
	if (*ret_all) {
		dirty->all = false;
		dirty->n = 0;
		timers_clear(&dirty->timers);
		return all_vms(core->state, ret_n);
	}
	while (timers_take(&dirty->timers, core->now_ms, &vm))
		dirty_add_vm(dirty, vm);
	*ret_n = sort_once_each(dirty->ids, dirty->n);
	ids = dirty->ids;
	for (size_t i = 0; i < *ret_n; i++)
		timers_set(&dirty->timers, ids[i], 0);
	dirty->ids = NULL;
	dirty->n = dirty->cap = 0;
	return ids;
}

struct vm_turn reconcile_queue_begin_vm(struct core *core, uint64_t vm, struct update *update)
{
	return (struct vm_turn){ vm, core->queue.acts, update_wakes_apart(update) };
}

void reconcile_queue_end_vm(struct core *core, enum reconciler_id id, const struct vm_turn *turn,
			    struct update *update)
{
	struct reconciler *reconciler = &core->queue.reconcilers[id];

	timers_set(&reconciler->dirty.timers, turn->vm,
		   update_wakes_together(update, turn->outer_ms));
	if (core->queue.acts != turn->acts)
		reconciler_queue_vm(reconciler, turn->vm);
}
