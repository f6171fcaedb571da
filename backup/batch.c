/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/batch.h"

#include <errno.h>
#include <string.h>

#include "backup/chain.h"
#include "backup/join.h"
#include "backup/pin.h"
#include "backup/remove.h"
#include "base/mem.h"
#include "file/file.h"

#define NONE SIZE_MAX

struct fate {
	bool goes;
	size_t heirs;	   /* points that stay, and would get its data */
	size_t last_child; /* that was counted; its disks count once */
};

/* A parent is older, and mostly the point before. */
static size_t find_parent(const struct backup_catalogue *catalogue, size_t child, const char *name)
{
	while (*name && child-- > 0)
		if (strcmp(catalogue->points[child]->name, name) == 0)
			return child;
	return NONE;
}

static void decide(const struct backup_catalogue *catalogue, struct fate *fates)
{
	for (size_t i = catalogue->n; i-- > 0;) {
		const struct backup_point *point = catalogue->points[i];

		if (fates[i].heirs > 1 || point->flaw ||
		    (fates[i].goes && backup_pin_read(point).is_pinned))
			fates[i].goes = false;
		for (size_t k = 0; k < point->n_disks; k++) {
			size_t at = find_parent(catalogue, i, point->disks[k].parent);

			if (at == NONE || !fates[at].goes)
				continue;
			if (!fates[i].goes &&
			    !backup_disk_seems_good(point, point->disks[k].target))
				fates[at].goes = false;
			if (fates[at].last_child != i)
				fates[at].heirs += fates[i].goes ? fates[i].heirs : 1;
			fates[at].last_child = i;
		}
	}
}

/* The disk's own image, and those right below it that go. */
static size_t images_to_join(const struct backup_catalogue *catalogue, const struct fate *fates,
			     size_t at, const struct backup_disk *disk)
{
	size_t n = 1;

	while (disk && (at = find_parent(catalogue, at, disk->parent)) != NONE && fates[at].goes) {
		disk = backup_point_disk(catalogue->points[at], disk->target);
		n++;
	}
	return n;
}

static int join_all(const struct backup_catalogue *catalogue, const struct fate *fates,
		    const struct backup_progress *progress, struct buf *why)
{
	int r = 0;

	for (size_t i = catalogue->n; r == 0 && i-- > 0;) {
		const struct backup_point *point = catalogue->points[i];
		struct backup_join_order orders[BACKUP_DISKS_MAX];
		size_t count = 0;

		for (size_t k = 0; !fates[i].goes && k < point->n_disks; k++) {
			orders[count] = (struct backup_join_order){
				point, point->disks[k].target,
				images_to_join(catalogue, fates, i, &point->disks[k])
			};
			count += orders[count].n > 1;
		}
		r = backup_join_going(catalogue, orders, count, progress, why);
	}
	return r;
}

/* The store is read again, because only it knows which joins were made. */
static int discard_unneeded(const struct backup_catalogue *before, const struct fate *fates,
			    const struct backup_progress *progress, struct buf *why)
{
	_cleanup_(freep) char *vm_path = file_path_above(before->points[0]->path);
	_cleanup_(backup_catalogue_free) struct backup_catalogue now = { 0 };
	_cleanup_(freep) bool *is_needed = mem_new_array(bool, before->n);
	int r = backup_catalogue_read(vm_path, &now, why);

	for (size_t i = 0; r == 0 && i < before->n; i++)
		if (now.n != before->n || strcmp(now.points[i]->name, before->points[i]->name) != 0)
			return backup_fail(why, -ESTALE, "%s has changed in the meantime", vm_path);
	for (size_t i = now.n; r == 0 && i-- > 0;) {
		const struct backup_point *point = now.points[i];
		_cleanup_(buf_free) struct buf need = { 0 };
		bool goes = fates[i].goes && !is_needed[i];

		for (size_t k = 0; goes && k < now.n && now.points[k]->flaw; k++)
			goes = backup_refuse_if_needed(now.points[k], point->name, &need) == 0;
		if (goes && (r = backup_discard(point->path, progress)) < 0)
			backup_fail_at(why, r, point->path);
		for (size_t k = 0; !goes && k < point->n_disks; k++) {
			size_t at = find_parent(&now, i, point->disks[k].parent);

			if (at != NONE)
				is_needed[at] = true;
		}
	}
	return r;
}

int backup_remove_batch(const struct backup_catalogue *catalogue,
			const struct backup_candidate *candidates,
			const struct backup_progress *progress, struct buf *why)
{
	_cleanup_(freep) struct fate *fates = mem_new_array(struct fate, catalogue->n);
	_cleanup_(buf_free) struct buf more = { 0 };
	bool any_goes = false;
	int r;

	for (size_t i = 0; i < catalogue->n; i++) {
		fates[i] = (struct fate){ !candidates[i].is_kept, 0, NONE };
		any_goes |= fates[i].goes;
	}
	if (!any_goes)
		return 0;
	decide(catalogue, fates);
	r = join_all(catalogue, fates, progress, why);
	if (r == -ENOSPC || r == -EINPROGRESS)
		discard_unneeded(catalogue, fates, progress, &more);
	return r < 0 ? r : discard_unneeded(catalogue, fates, progress, why);
}
