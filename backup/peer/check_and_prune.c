/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the receiver does after a point has arrived, when the sender no longer waits. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "backup/batch.h"
#include "backup/candidate.h"
#include "backup/headers.h"
#include "backup/hold.h"
#include "backup/peer/serve_connection.h"
#include "backup/pin.h"
#include "backup/remove.h"
#include "backup/sums.h"
#include "base/mem.h"
#include "file/file.h"
#include "process/clock.h"

enum { LOOK_EVERY_MS = 1000 };

struct removal {
	struct peer_visit *visit;
	const char *vm_path;
	uint64_t look_ms;
};

/* A failover must not wait for the join of a whole disk, and a removal may die at any step. */
static void on_removing(void *context, uint64_t bytes)
{
	struct removal *removal = context;

	backup_progress_step(&removal->visit->working, 0);
	if (clock_ms() < removal->look_ms)
		return;
	removal->look_ms = clock_ms() + LOOK_EVERY_MS;
	if (!backup_is_locked(removal->vm_path, BACKUP_TAKEOVER_LOCK))
		return;
	peer_visit_log(removal->visit, "has older restore points that are kept during a takeover",
		       removal->vm_path);
	_exit(0);
}

static uint32_t within_limits(uint32_t keep)
{
	return keep > RETENTION_POINTS_MAX ? RETENTION_POINTS_MAX : keep ?: 1;
}

/*
 * Damaged points take no place from good ones, partial points none from complete ones, and those
 * made by hand none from the rest. Points of others, and pinned ones, are not counted.
 */
static void choose(const struct peer_visit *visit, const struct backup_catalogue *catalogue,
		   const char *vm_path, uint32_t keep, struct backup_candidate *candidates)
{
	_cleanup_(argv_free) struct argv held = { 0 };
	uint32_t keep_complete = keep, keep_regular = keep;

	backup_holds_read(vm_path, &held);
	for (size_t i = catalogue->n; i-- > 0;) {
		const struct backup_point *point = catalogue->points[i];
		bool is_theirs = strcmp(point->from, visit->partner->key) == 0 &&
				 !backup_pin_read(point).is_pinned;
		bool is_complete = !backup_point_is_partial(point);
		bool is_regular = is_complete && !point->by_hand;
		bool has_place = is_regular ? keep_regular : is_complete ? keep_complete : keep;

		candidates[i].local_s = point->at_ms / 1000;
		candidates[i].bytes = backup_point_bytes(point);
		candidates[i].is_kept = !is_theirs || has_place;
		if (is_theirs && has_place && backup_point_seems_good(point)) {
			keep -= keep > 0;
			keep_complete -= is_complete && keep_complete;
			keep_regular -= is_regular;
		}
		for (size_t k = 0; k < held.count; k++)
			candidates[i].is_kept |= strcmp(held.items[k], point->name) == 0;
		backup_progress_step(&visit->working, 0);
	}
}

static int remove_older(struct peer_visit *visit, const char *vm_path, uint32_t keep,
			uint64_t unchecked, struct buf *why)
{
	_cleanup_(backup_catalogue_free) struct backup_catalogue catalogue = { 0 };
	_cleanup_(freep) struct backup_candidate *candidates = NULL;
	_cleanup_(buf_free) struct buf unfinished = { 0 };
	_cleanup_(closep) int lock = -1;
	_cleanup_(argv_free) struct argv gone = { 0 };
	struct removal removal = { visit, vm_path };
	const struct backup_progress removing = { on_removing, &removal };
	int r = backup_lock(vm_path, BACKUP_LOCK_EXCLUSIVE, &lock, why);

	if (r < 0)
		return r;
	backup_remove_finish(vm_path, &removing, &unfinished);
	r = backup_catalogue_read(vm_path, &catalogue, why);
	if (r < 0)
		return r;
	candidates = mem_new_array(struct backup_candidate, catalogue.n);
	choose(visit, &catalogue, vm_path, within_limits(keep), candidates);
	backup_candidates_keep_checked(&catalogue, unchecked, candidates);
	backup_keep_defer(candidates, catalogue.n);
	r = backup_remove_batch(&catalogue, candidates, &removing, why);
	backup_catalogue_gone(&catalogue, &gone);
	for (size_t i = 0; i < gone.count; i++) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", vm_path, gone.items[i]);

		peer_visit_log(visit, "had a restore point removed by --keep", path);
	}
	return r;
}

void peer_mend_headers(struct peer_visit *visit, const char *vm_path, unsigned int how)
{
	_cleanup_(argv_free) struct argv said = { 0 };

	backup_headers_mend(vm_path, how, &visit->working, &said);
	for (size_t i = 0; i < said.count; i++) {
		_cleanup_(freep) char *text = mem_printf("%s: %s", vm_path, said.items[i]);

		peer_visit_log(visit, "has a damaged restore point", text);
	}
}

static int check_below(struct peer_visit *visit, const char *path, uint64_t *ret_unchecked,
		       struct buf *why)
{
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;
	_cleanup_(closep) int lock = -1;
	int r = backup_point_open_locked(path, &point, &lock, why);

	return r < 0 ? r : backup_sums_check_due(point, &visit->working, ret_unchecked, why);
}

void peer_tidy(struct peer_visit *visit, const char *vm_path, const char *name, uint32_t keep)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", vm_path, name);
	_cleanup_(buf_free) struct buf why = { 0 };
	uint64_t unchecked = 0;
	int r;

	if (!visit->site->handler)
		peer_visit_log(visit, "sent", path);
	r = check_below(visit, path, &unchecked, &why);
	if (r == 0 && visit->site->handler)
		r = remove_older(visit, vm_path, keep, unchecked, &why);
	if (r < 0 && r != -EBUSY)
		peer_visit_log(visit, "has older restore points that were not checked or removed",
			       buf_str(&why));
}

void peer_tidy_backlog(struct peer_visit *visit, const char *vm_path, uint32_t keep)
{
	_cleanup_(backup_catalogue_free) struct backup_catalogue catalogue = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };
	size_t theirs = 0;

	if (!visit->site->handler || backup_catalogue_read(vm_path, &catalogue, &why) < 0)
		return;
	for (size_t i = 0; i < catalogue.n; i++)
		theirs += strcmp(catalogue.points[i]->from, visit->partner->key) == 0;
	if (theirs > within_limits(keep) + 2 * BACKUP_BATCH)
		remove_older(visit, vm_path, keep, 0, &why);
}
