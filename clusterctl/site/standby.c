/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/site/standby.h"

#include <errno.h>
#include <libnbd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/json_field.h"
#include "backup/delta.h"
#include "backup/image.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/backup/find_vms.h"
#include "clusterctl/backup/store_watch.h"
#include "clusterctl/backup/unlock.h"
#include "clusterctl/client/job.h"
#include "clusterctl/site/copy_volume.h"
#include "clusterctl/site/note.h"
#include "clusterctl/vm/new_disk.h"
#include "file/file.h"

#define MARKER "marker"
#define IMAGE_ENDING ".img"

char *standby_directory(const char *volume, const char *uuid)
{
	return mem_printf("%s/.clusterd/standby/%s", volume, uuid);
}

char *standby_image(const char *volume, const char *uuid, const char *target)
{
	return mem_printf("%s/.clusterd/standby/%s/%s" IMAGE_ENDING, volume, uuid, target);
}

char *standby_point(const char *volume, const char *uuid)
{
	_cleanup_(freep) char *directory = standby_directory(volume, uuid);
	_cleanup_(json_decrefp) json_t *marker = note_read(directory, MARKER);

	if (!marker || json_object_get(marker, "toward"))
		return NULL;
	return mem_strdup(field_text(json_object_get(marker, "shows"), "point"));
}

/* ---- what is to be written ---- */

struct standby_disk {
	const struct backup_disk *disk;
	char *path;
	bool is_new;		/* its image is made anew */
	struct backup_delta *delta;
};

struct update {
	const char *volume, *directory;
	const struct backup_point *point;
	const struct backup_point *base; /* that the images show; NULL: none */
	struct standby_disk *disks;
	struct buf *why;
};

static void update_free(struct update *update)
{
	for (size_t i = 0; i < update->point->n_disks; i++) {
		free(update->disks[i].path);
		backup_delta_free(update->disks[i].delta);
	}
	free(update->disks);
}

static const char *format_of(const struct backup_disk *disk)
{
	return strcmp(disk->format, "qcow2") == 0 ? "qcow2" : "raw";
}

/* A name alone may come again, from the other cluster. */
static json_t *point_mark(const struct backup_point *point)
{
	return point ? json_pack("{s:s,s:I}", "point", point->name, "at_ms",
				 (json_int_t)point->at_ms)
		     : NULL;
}

/* The point of a mark, beside the given one; NULL: it is gone. */
static struct backup_point *point_of_mark(const struct backup_point *beside, const json_t *mark)
{
	_cleanup_(freep) char *vm_path = file_path_above(beside->path);
	_cleanup_(freep) char *path = mem_printf("%s/%s", vm_path, field_text(mark, "point"));
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };

	if (!mark || backup_point_open(path, &point, &why) < 0 ||
	    (json_int_t)point->at_ms != field_number(mark, "at_ms"))
		return NULL;
	return steal_ptr(point);
}

static int survey_disk(struct update *update, size_t index)
{
	struct standby_disk *disk = &update->disks[index];
	const struct backup_disk *now = &update->point->disks[index];
	const struct backup_disk *then =
		update->base ? backup_point_disk(update->base, now->target) : NULL;
	const struct backup_point *base;
	struct stat st;

	disk->disk = now;
	disk->path = standby_image(update->volume, update->point->uuid, now->target);
	disk->is_new = !then || then->size != now->size ||
		       strcmp(format_of(then), format_of(now)) != 0 || lstat(disk->path, &st) < 0 ||
		       !S_ISREG(st.st_mode) || st.st_nlink != 1;
	base = disk->is_new ? NULL : update->base;
	if (base && strcmp(base->name, update->point->name) == 0)
		return 0;
	job_step(0, "verifying the checksums of %s", now->target);
	return backup_delta_check(update->point, base, now->target, NULL, update->why)
		       ?: backup_delta_open(update->point, base, now->target, NULL, &disk->delta,
					    update->why);
}

/* An image grows by no more than is written, and not beyond the size of its disk. */
static int check_room(struct update *update, uint64_t reserve)
{
	uint64_t needed = 0, there = copy_volume_room(update->volume);
	char texts[3][TEXT_QUANTITY_SIZE];

	for (size_t i = 0; i < update->point->n_disks; i++) {
		const struct standby_disk *disk = &update->disks[i];
		uint64_t written = disk->delta ? backup_delta_bytes(disk->delta, 0) : 0, had = 0;
		struct stat st;

		if (lstat(disk->path, &st) == 0 && st.st_nlink == 1)
			had = (uint64_t)st.st_blocks * 512;
		if (disk->is_new)
			there += had;
		else if (had + written > disk->disk->size)
			written = had < disk->disk->size ? disk->disk->size - had : 0;
		needed += written;
	}
	if (!needed || needed + reserve <= there)
		return 0;
	return backup_fail(update->why, -ENOSPC,
			   "the disks need %s on %s, which has %s free and must keep %s in "
			   "reserve: free up space, or choose another volume",
			   text_format_bytes(texts[0], needed), update->volume,
			   text_format_bytes(texts[1], there),
			   text_format_bytes(texts[2], reserve));
}

/* ---- writing ---- */

static int write_extent(void *context, const struct backup_extent *extent, struct buf *why)
{
	struct backup_image *image = context;
	int r = extent->data
			? nbd_pwrite(image->nbd, extent->data, extent->length, extent->offset, 0)
			: nbd_zero(image->nbd, extent->length, extent->offset, 0);

	job_advance(NULL, extent->data ? extent->length : 0);
	return r < 0 ? backup_image_fail(image, why) : 0;
}

static int write_disk(const struct standby_disk *disk, struct buf *why)
{
	_cleanup_(backup_image_freep) struct backup_image *image = NULL;
	const char *format = format_of(disk->disk);
	_cleanup_(freep) char *said = NULL;
	int r;

	if (!disk->delta)
		return 0;
	if (disk->is_new && new_disk_create(disk->path, format, disk->disk->size, true, &said) < 0)
		return backup_fail(why, -EIO, "cannot create %s: %s", disk->path, said);
	job_step(backup_delta_bytes(disk->delta, 0), "writing standby disk %s", disk->disk->target);
	r = backup_image_reopen_as(disk->path, format, &image, why);
	if (r == 0)
		r = backup_delta_read(disk->delta, 0, write_extent, image, NULL, why);
	return r < 0 ? r : backup_image_finish(image, why);
}

static bool image_stays(const struct update *update, const char *path)
{
	for (size_t i = 0; update && i < update->point->n_disks; i++)
		if (!update->disks[i].is_new && strcmp(update->disks[i].path, path) == 0)
			return true;
	return false;
}

/* Unlinks the marker, and then all that an update does not go on with. */
static int clear(const char *directory, const struct update *update, struct buf *why)
{
	_cleanup_(argv_free) struct argv names = { 0 };
	int r = note_remove(directory, MARKER) ?: backup_directory_list(directory, &names);

	for (size_t i = 0; r == 0 && i < names.count; i++) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", directory, names.items[i]);

		if (!image_stays(update, path) && unlink(path) < 0 && errno != ENOENT)
			r = -errno;
	}
	return r < 0 ? backup_fail(why, r, "%s cannot be emptied: %s", directory, strerror(-r)) : 0;
}

static int put_marker(struct update *update, const struct backup_point *shows,
		      const struct backup_point *toward)
{
	int r = note_write(update->directory, MARKER,
			   json_pack("{s:o,s:o*}", "shows", point_mark(shows), "toward",
				     point_mark(toward)));

	return r < 0 ? backup_fail(update->why, r, "%s cannot be written: %s", update->directory,
				   strerror(-r)) : 0;
}

static int make_directories(struct update *update)
{
	_cleanup_(freep) char *all = file_path_above(update->directory);
	_cleanup_(freep) char *ours = file_path_above(all);
	const char *const paths[] = { ours, all, update->directory };

	for (size_t i = 0; i < ARRAY_SIZE(paths); i++)
		if (mkdir(paths[i], 0700) < 0 && errno != EEXIST)
			return backup_fail(update->why, -errno, "cannot create %s: %s", paths[i],
					   strerror(errno));
	return 0;
}

static int write_all(struct update *update)
{
	const struct backup_point *point = update->point;
	bool is_anew = !update->base || update->base->n_disks != point->n_disks, differs = false;
	int r = make_directories(update);

	for (size_t i = 0; i < point->n_disks; i++) {
		is_anew |= update->disks[i].is_new;
		differs |= update->disks[i].delta != NULL;
	}
	if (r < 0 || !differs)
		return r;
	r = is_anew ? clear(update->directory, update, update->why)
		    : put_marker(update, update->base, point);
	for (size_t i = 0; r == 0 && i < point->n_disks; i++)
		r = write_disk(&update->disks[i], update->why);
	return r < 0 ? r : put_marker(update, point, NULL);
}

/* -EBADMSG comes before anything is written. */
static int take_step(const char *volume, const struct backup_point *base,
		     const struct backup_point *point, uint64_t reserve, struct buf *why)
{
	_cleanup_(freep) char *directory = standby_directory(volume, point->uuid);
	_cleanup_(update_free) struct update update = {
		volume, directory, point, base, mem_new_array(struct standby_disk, point->n_disks),
		why
	};
	int r = 0;

	buf_reset(why);
	for (size_t i = 0; r == 0 && i < point->n_disks; i++)
		r = survey_disk(&update, i);
	return r ?: check_room(&update, reserve) ?: write_all(&update);
}

bool standby_update(struct ctl *ctl, const char *volume, const struct backup_point *point,
		    uint64_t reserve, struct ctl_error *ret_error)
{
	_cleanup_(store_watch_endp) struct store_watch *of_store __attribute__((unused)) =
		store_watch_begin(ctl, point->path);
	_cleanup_(store_watch_endp) struct store_watch *of_volume __attribute__((unused)) =
		store_watch_begin(ctl, volume);
	_cleanup_(freep) char *directory = standby_directory(volume, point->uuid);
	_cleanup_(json_decrefp) json_t *marker = note_read(directory, MARKER);
	const json_t *begun = json_object_get(marker, "toward");
	_cleanup_(backup_point_freep) struct backup_point *shown =
		point_of_mark(point, json_object_get(marker, "shows"));
	_cleanup_(backup_point_freep) struct backup_point *toward = point_of_mark(point, begun);
	_cleanup_(buf_free) struct buf why = { 0 };
	const struct backup_point *base = shown;
	int r;

	if (!backup_keys_open(point) || (shown && !backup_keys_open(shown)))
		unlock_by_cluster(ctl);
	/* The daemon closes a connection that is idle for long. */
	ctl_disconnect(ctl);
	if (begun)
		base = shown && toward && take_step(volume, shown, toward, reserve, &why) == 0
			       ? toward
			       : NULL;
	r = take_step(volume, base, point, reserve, &why);
	/* The damage may be in images that only the base needs. */
	if ((r == -EBADMSG || r == -ENOKEY) && base)
		r = take_step(volume, NULL, point, reserve, &why);
	if (r == -EBADMSG)
		buf_append_str(&why, "; choose an earlier restore point with --point");
	if (r < 0)
		*ret_error = store_error(r, &why);
	return r == 0;
}

bool standby_remove(const char *volume, const char *uuid, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *directory = standby_directory(volume, uuid);
	_cleanup_(buf_free) struct buf why = { 0 };
	int r = backup_is_directory(directory) ? clear(directory, NULL, &why) : 0;

	if (r < 0)
		*ret_error = store_error(r, &why);
	rmdir(directory);
	return r == 0;
}
