/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The step KEEP: a draft becomes a point, and older ones are removed and checked. */
#include "backup/keep.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "agents/backup/removals.h"
#include "agents/backup/work.h"
#include "backup/batch.h"
#include "backup/candidate.h"
#include "backup/chain.h"
#include "backup/draft.h"
#include "backup/hold.h"
#include "backup/remove.h"
#include "backup/store.h"
#include "backup/sums.h"
#include "base/mem.h"
#include "file/file.h"
#include "process/clock.h"

/* Peers need these as the base of the next point that they get. */
static void keep_pinned(const struct backup_work *work, const char *vm_path,
			const struct backup_catalogue *catalogue,
			struct backup_candidate *candidates)
{
	_cleanup_(argv_free) struct argv names = { 0 };

	backup_holds_read(vm_path, &names);
	for (size_t i = 0; i < work->order->n_pinned; i++) {
		const char *slash = strrchr(work->order->pinned[i], '/');

		argv_add(&names, slash ? slash + 1 : work->order->pinned[i]);
	}
	for (size_t i = 0; i < catalogue->n; i++)
		for (size_t k = 0; k < names.count; k++)
			candidates[i].is_kept |=
				!strcmp(names.items[k], catalogue->points[i]->name);
}

static void choose(struct backup_work *work, const struct backup_catalogue *catalogue,
		   const struct retention *retention, struct backup_candidate *candidates)
{
	struct backup_point *const *points = catalogue->points;
	size_t first = 0;

	for (; first < catalogue->n && points[first]->flaw; first++) {
		backup_work_remark(work, "%s is kept until an administrator removes it: %s",
				   points[first]->name, points[first]->flaw);
		candidates[first].is_kept = true;
	}
	for (size_t i = first; i < catalogue->n; i++) {
		candidates[i] = backup_candidate_of(points[i], work->order->cluster);
		backup_progress_step(&work->alive, 0);
	}
	backup_keep_choose(retention, candidates + first, catalogue->n - first);
}

/* The newest go first: their images are small, and nothing is joined twice into the large one. */
static void remove_singly(struct backup_work *work, const char *vm_path,
			  const struct backup_catalogue *catalogue,
			  const struct backup_candidate *candidates)
{
	struct backup_point *const *points = catalogue->points;

	for (size_t all = catalogue->n, n = all; n-- > 0;) {
		_cleanup_(buf_free) struct buf why = { 0 };
		int r = candidates[n].is_kept
				? 0
				: backup_remove(vm_path, points[n]->name, &work->alive, &why);

		if (r < 0)
			backup_work_remark(work, "%s was not removed: %s", points[n]->name,
					   buf_str(&why));
		/* Damage that was not known voids the choice. */
		for (size_t i = 0; r == -EBADMSG && i < all; i++)
			if (candidates[i].is_kept && candidates[i].is_good &&
			    !backup_point_seems_good(points[i]))
				return;
	}
}

static void remove_unkept(struct backup_work *work, const char *vm_path,
			  const struct backup_catalogue *catalogue,
			  const struct retention *retention, json_t *removals)
{
	_cleanup_(freep) struct backup_candidate *candidates =
		mem_new_array(struct backup_candidate, catalogue->n);
	_cleanup_(buf_free) struct buf why = { 0 };
	const struct backup_vm_record vm = { work->order->vm_id, work->order->born_ms,
					     work->order->keep };

	choose(work, catalogue, retention, candidates);
	keep_pinned(work, vm_path, catalogue, candidates);
	backup_candidates_keep_checked(catalogue, work->unchecked, candidates);
	backup_candidates_keep_earlier(catalogue, &vm, candidates);
	if (work->order->frequent)
		backup_keep_defer(candidates, catalogue->n);
	for (size_t i = 0; i < catalogue->n; i++)
		if (!candidates[i].is_kept)
			removals_add(removals, catalogue->points[i]);
	removals_save(removals, vm_path);
	if (!work->order->frequent)
		remove_singly(work, vm_path, catalogue, candidates);
	else if (backup_remove_batch(catalogue, candidates, &work->alive, &why) < 0)
		backup_work_remark(work, "older backups were not removed: %s", buf_str(&why));
}

static void finish_removals(struct backup_work *work, const char *vm_path, json_t *removals)
{
	_cleanup_(backup_catalogue_free) struct backup_catalogue before = { 0 };
	_cleanup_(buf_free) struct buf ignored = { 0 }, why = { 0 };

	backup_catalogue_read(vm_path, &before, &ignored);
	if (backup_remove_finish(vm_path, &work->alive, &why) < 0)
		backup_work_remark(work, "an interrupted removal was abandoned: %s", buf_str(&why));
	for (size_t i = 0; i < before.n; i++)
		if (backup_point_is_gone(before.points[i]->path))
			removals_add(removals, before.points[i]);
}

static int remove_and_tell(struct backup_work *work, const char *vm_path,
			   const struct retention *retention, struct buf *why)
{
	_cleanup_(backup_catalogue_free) struct backup_catalogue catalogue = { 0 };
	_cleanup_(json_decrefp) json_t *removals = removals_read(vm_path);
	int r;

	finish_removals(work, vm_path, removals);
	r = backup_catalogue_read(vm_path, &catalogue, why);
	if (r == 0)
		remove_unkept(work, vm_path, &catalogue, retention, removals);
	removals_tell(removals, vm_path, work);
	return r;
}

struct yielding {
	struct backup_work *work;
	const char *vm_path;
	struct backup_progress alive;
	uint64_t next_ms;
};

/* A merge can take hours, and survives the death of its process at any moment. */
static void yield_to_restore(void *context, uint64_t bytes)
{
	enum { LOOK_MS = 500 };
	struct yielding *yielding = context;

	backup_progress_step(&yielding->alive, bytes);
	if (clock_ms() < yielding->next_ms)
		return;
	yielding->next_ms = clock_ms() + LOOK_MS;
	if (!backup_lock_is_demanded(yielding->vm_path))
		return;
	/* An unfinished image can be as large as the disk, and nothing goes on with it. */
	backup_remove_leftovers(yielding->vm_path, &yielding->alive);
	backup_work_remark(yielding->work, "the removal of older backups gave way to a restore, "
			   "a mount or a pin, and begins again after the next backup");
	backup_work_end(yielding->work);
	_exit(0);
}

static int remove_or_yield(struct backup_work *work, const char *vm_path,
			   const struct retention *retention, struct buf *why)
{
	struct yielding yielding = { .work = work, .vm_path = vm_path, .alive = work->alive };
	int r;

	work->alive = (struct backup_progress){ yield_to_restore, &yielding };
	r = remove_and_tell(work, vm_path, retention, why);
	work->alive = yielding.alive;
	return r;
}

static void apply_retention(struct backup_work *work, const char *vm_path)
{
	const char *keep = *work->order->keep ? work->order->keep : RETENTION_DEFAULT;
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(closep) int lock = -1;
	struct retention retention;
	int r = retention_parse(keep, &retention);

	if (r < 0)
		backup_fail(&why, r, "'%s' is not a valid retention policy", keep);
	if (r == 0)
		r = backup_lock(vm_path, BACKUP_LOCK_EXCLUSIVE, &lock, &why);
	if (r == 0)
		r = remove_or_yield(work, vm_path, &retention, &why);
	if (r == 0)
		return;
	if (r != -EBUSY)
		backup_work_remark(work, "no older backup was removed: %s", buf_str(&why));
	else if (!work->order->frequent)
		backup_work_remark(work,
				   "older backups are kept until the next backup, because one of "
				   "them is in use");
}

/* Nothing else may ever read the images that each new point is built on. False: it is unknown. */
static bool check_old_images(struct backup_work *work, const char *path)
{
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(closep) int lock = -1;
	int r = backup_point_open_locked(path, &point, &lock, &why);

	if (r == 0)
		r = backup_sums_check_due(point, &work->alive, &work->unchecked, &why);
	if (r == -EBADMSG) {
		work->board->damaged = true;
		work->board->succeeded = false;
		backup_work_remark(work,
				   "this backup cannot be restored, because %s: the next backup "
				   "will copy that disk in full",
				   buf_str(&why));
	} else if (r < 0 && r != -EBUSY) {
		backup_work_remark(work, "older backups could not be checked, so all are kept: %s",
				   buf_str(&why));
		return false;
	}
	return true;
}

void backup_work_keep(struct backup_work *work)
{
	_cleanup_(freep) char *vm_path = NULL, *name = NULL, *final = NULL, *path = NULL;
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;
	_cleanup_(closep) int lock = -1;
	int r;

	if (!backup_work_place(work, &vm_path, &name))
		return;
	final = backup_draft_point_name(name);
	path = mem_printf("%s/%s", vm_path, final ?: name);
	r = backup_work_lock(work, vm_path, &lock, &work->text);
	if (r == 0 && final)
		r = backup_draft_keep(vm_path, name, &work->text);
	if (r == 0)
		r = backup_point_open(path, &point, &work->text);
	if (r == 0 && *point->from)
		r = backup_fail(&work->text, -EEXIST,
				"a restore point named %s was already received from a peer",
				point->name);
	if (r != 0)
		return;
	backup_work_succeed(work, point);
	backup_drafts_delete(vm_path, point->job, &work->alive);
	closep(&lock);
	/* Retention must know of damage, or it would remove the last good points. */
	if (check_old_images(work, path))
		apply_retention(work, vm_path);
}
