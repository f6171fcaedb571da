/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/remove.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "backup/join.h"
#include "backup/pin.h"
#include "backup/qcow2.h"
#include "backup/store.h"
#include "base/mem.h"
#include "file/file.h"

#define TRASH ".trash"

static int delete_entry(const char *path, const struct stat *st, int type, struct FTW *place)
{
	remove(path);
	return 0;
}

/* Files that stay, as open ones do on NFS, go with the next removal. */
static void delete_tree(const char *path, const struct backup_progress *progress)
{
	nftw(path, delete_entry, 8, FTW_DEPTH | FTW_PHYS | FTW_MOUNT);
	backup_progress_step(progress, 0);
}

int backup_discard(const char *path, const struct backup_progress *progress)
{
	_cleanup_(freep) char *above = file_path_above(path);
	_cleanup_(freep) char *stem = mem_printf("%s/" TRASH, above);
	_cleanup_(freep) char *trash = backup_path_unique(stem);
	int r = file_rename(path, trash);

	if (r == 0)
		delete_tree(trash, progress);
	return r;
}

static void delete_by_prefix(const char *directory, const char *prefix,
			     const struct backup_progress *progress)
{
	_cleanup_(argv_free) struct argv names = { 0 };

	backup_directory_list(directory, &names);
	for (size_t i = 0; i < names.count; i++) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", directory, names.items[i]);

		if (strncmp(names.items[i], prefix, strlen(prefix)) == 0)
			delete_tree(path, progress);
	}
}

/* Headers count here, because a point whose record is lost can still be restored by hand. */
int backup_refuse_if_needed(const struct backup_point *other, const char *name, struct buf *why)
{
	_cleanup_(freep) char *prefix = mem_printf("../%s/", name);
	_cleanup_(argv_free) struct argv files = { 0 };
	int r = backup_directory_list(other->path, &files);

	if (r < 0)
		return backup_fail_at(why, r, other->path);
	for (size_t i = 0; i < files.count; i++) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", other->path, files.items[i]);
		const char *ending = strrchr(files.items[i], '.');
		struct backup_qcow2 header;

		if (!ending || strcmp(ending, BACKUP_IMAGE_ENDING) != 0)
			continue;
		r = backup_qcow2_read(path, &header);
		if (r < 0 && r != -EBADMSG)
			return backup_fail_at(why, r, path);
		if (r == 0 && strncmp(header.backing, prefix, strlen(prefix)) == 0)
			return backup_fail(why, -EBADMSG,
					   "%s depends on %s, and has a damaged " BACKUP_RECORD,
					   other->name, name);
	}
	return 0;
}

static int free_others(const struct backup_catalogue *catalogue, const struct backup_point *point,
		       const struct backup_progress *progress, struct buf *why)
{
	_cleanup_(freep) struct backup_join_order *orders = NULL;
	size_t n = 0;
	int r;

	for (size_t i = 0; i < catalogue->n; i++) {
		const struct backup_point *other = catalogue->points[i];

		for (size_t k = 0; other != point && k < other->n_disks; k++) {
			const struct backup_disk *disk = &other->disks[k];

			if (strcmp(disk->parent, point->name) != 0)
				continue;
			orders = mem_resize(orders, n + 1, sizeof(*orders));
			orders[n++] = (struct backup_join_order){ other, disk->target, 2 };
		}
	}
	r = backup_join_going(catalogue, orders, n, progress, why);
	for (size_t i = 0; r == 0 && i < catalogue->n; i++) {
		if (catalogue->points[i] != point)
			r = backup_refuse_if_needed(catalogue->points[i], point->name, why);
		backup_progress_step(progress, 0);
	}
	return r;
}

/* ---------------------------------------------------------------- removing */

/* Whether it, or a point below it, has an image that takes in the data of a later one. */
static bool may_show_newer_data(const char *vm_path, const struct backup_point *point)
{
	_cleanup_(backup_catalogue_free) struct backup_catalogue now = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };

	if (backup_catalogue_read(vm_path, &now, &why) < 0)
		return true;
	for (size_t i = 0; i < now.n && now.points[i]->sequence <= point->sequence; i++)
		for (size_t k = 0; k < now.points[i]->n_disks; k++) {
			const char *name = now.points[i]->disks[k].heir;
			const struct backup_point *heir =
				name ? backup_catalogue_find(&now, name) : NULL;

			if (name && (!heir || heir->flaw || heir->sequence > point->sequence))
				return true;
		}
	return false;
}

static int remove_point(const char *vm_path, const char *name,
			const struct backup_progress *progress, struct buf *why)
{
	_cleanup_(backup_catalogue_free) struct backup_catalogue catalogue = { 0 };
	const struct backup_point *point;
	int r = backup_catalogue_read(vm_path, &catalogue, why);
	bool was_going;

	if (r < 0)
		return r;
	point = backup_catalogue_find(&catalogue, name);
	if (!point)
		return backup_fail(why, -ENOENT, "%s has no backup %s", vm_path, name);
	if (backup_pin_read(point).is_pinned)
		return backup_fail(why, -EBUSY,
				   "%s is pinned: run clusterctl vm backup unpin first", name);
	was_going = backup_is_going(point);
	backup_mark_going(point);
	r = free_others(&catalogue, point, progress, why);
	if (r == -EBADMSG)
		buf_printf(why, ": %s is kept until the backups that depend on it are removed",
			   name);
	if (r == 0 && (r = backup_discard(point->path, progress)) < 0)
		backup_fail_at(why, r, point->path);
	/* The marks also warn those who read the images by hand. */
	if (r < 0 && !(was_going && r == -EINPROGRESS) && !may_show_newer_data(vm_path, point))
		backup_unmark_going(point);
	return r;
}

static void delete_leftovers(const char *vm_path, const struct backup_catalogue *catalogue,
			     const struct backup_progress *progress)
{
	delete_by_prefix(vm_path, TRASH ".", progress);
	delete_by_prefix(vm_path, BACKUP_REMOVALS ".new.", progress);
	for (size_t i = 0; i < catalogue->n; i++) {
		delete_by_prefix(catalogue->points[i]->path, BACKUP_SCRATCH ".", progress);
		delete_by_prefix(catalogue->points[i]->path, BACKUP_RECORD ".new.", progress);
	}
}

void backup_remove_leftovers(const char *vm_path, const struct backup_progress *progress)
{
	_cleanup_(backup_catalogue_free) struct backup_catalogue catalogue = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };

	backup_catalogue_read(vm_path, &catalogue, &why);
	delete_leftovers(vm_path, &catalogue, progress);
}

static void list_unfinished(const char *vm_path, struct argv *ret)
{
	static const char *const unfinished[] = { BACKUP_DRAFT, BACKUP_ARRIVING ".", TRASH "." };
	_cleanup_(argv_free) struct argv names = { 0 };

	backup_directory_list(vm_path, &names);
	for (size_t i = 0; i < names.count; i++) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", vm_path, names.items[i]);

		for (size_t k = 0; k < ARRAY_SIZE(unfinished); k++)
			if (strncmp(names.items[i], unfinished[k], strlen(unfinished[k])) == 0 &&
			    backup_is_directory(path))
				argv_add(ret, names.items[i]);
	}
}

bool backup_has_unfinished(const char *vm_path)
{
	_cleanup_(argv_free) struct argv names = { 0 };

	list_unfinished(vm_path, &names);
	return names.count;
}

int backup_remove_unfinished(const char *vm_path, struct buf *why)
{
	_cleanup_(argv_free) struct argv names = { 0 };

	list_unfinished(vm_path, &names);
	for (size_t i = 0; i < names.count; i++) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", vm_path, names.items[i]);
		int r = backup_discard(path, NULL);

		if (r < 0)
			return backup_fail_at(why, r, path);
	}
	return 0;
}

/* That point is left to the caller; NULL = none. */
static int finish_others(const char *vm_path, const char *name,
			 const struct backup_progress *progress, struct buf *why)
{
	_cleanup_(backup_catalogue_free) struct backup_catalogue catalogue = { 0 };
	int r = backup_catalogue_read(vm_path, &catalogue, why);

	delete_leftovers(vm_path, &catalogue, progress);
	for (size_t i = 0; r == 0 && i < catalogue.n; i++)
		r = backup_join_finish(catalogue.points[i], progress, why);
	for (size_t i = catalogue.n; r == 0 && i-- > 0;) {
		const struct backup_point *point = catalogue.points[i];

		if (backup_is_going(point) && (!name || strcmp(name, point->name) != 0))
			r = remove_point(vm_path, point->name, progress, why);
	}
	return r;
}

int backup_remove_finish(const char *vm_path, const struct backup_progress *progress,
			 struct buf *why)
{
	return finish_others(vm_path, NULL, progress, why);
}

int backup_remove(const char *vm_path, const char *name, const struct backup_progress *progress,
		  struct buf *why)
{
	_cleanup_(buf_free) struct buf others = { 0 };
	int r;

	/* An earlier removal that fails hinders only those that need the same images. */
	finish_others(vm_path, name, progress, &others);
	r = remove_point(vm_path, name, progress, why);
	if (r == -EINPROGRESS && others.len)
		buf_printf(why, ", because %s", buf_str(&others));
	return r;
}
