/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/backup/frozen_disk.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <signal.h>
#include <string.h>

#include "agents/backup/work.h"
#include "agents/vm/snapshot_overlay.h"
#include "backup/qcow2.h"
#include "base/digest.h"
#include "base/mem.h"
#include "domain/device/changes_file.h"
#include "file/file.h"
#include "image/qemu_img.h"
#include "process/run.h"

/* NFS may remember an earlier time and size until the file is opened. */
static int look_at(const char *path, struct stat *ret, struct buf *why)
{
	_cleanup_(closep) int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0 || fstat(fd, ret) < 0)
		return backup_fail(why, -errno, "%s cannot be read: %s", path, strerror(errno));
	return 0;
}

/* The record is right where a header is not: after a crash during a merge in the middle. */
static void add_recorded(const Wire__Disk *record, struct frozen_disk *disk)
{
	size_t at = 0;

	if (strcmp(record->source, disk->layers[0].path) != 0) {
		while (at < record->n_chain && strcmp(record->chain[at], disk->layers[0].path) != 0)
			at++;
		at++;
	}
	for (; at < record->n_chain && record->chain[at][0] == '/'; at++)
		disk->layers[disk->n++] = (struct backup_layer){ record->chain[at], "qcow2" };
}

/*
 * The record of a VM at rest is from its last run, and other tools may have linked the images anew.
 * QEMU follows the header of the last layer, as it does at the next start.
 */
static void drop_unlinked(struct frozen_disk *disk)
{
	for (size_t i = 1; i < disk->n; i++)
		if (!overlay_names(disk->layers[i - 1].path, disk->layers[i].path))
			disk->n = i;
}

/* The record has no formats. None is ever guessed, since a guest writes all of a raw image. */
static int find_last_format(struct frozen_disk *disk, struct buf *why)
{
	const char *above = disk->layers[disk->n - 2].path;
	_cleanup_(freep) char *real = realpath(above, NULL);
	struct backup_qcow2 header;

	if (!real || backup_qcow2_read(real, &header) < 0 || !*header.backing_format)
		return backup_fail(why, -EBADMSG,
				   "%s does not specify the format of its backing file %s",
				   above, disk->layers[disk->n - 1].path);
	memcpy(disk->last_format, header.backing_format, sizeof(disk->last_format));
	disk->layers[disk->n - 1].format = disk->last_format;
	return 0;
}

int frozen_disk_find(const Wire__BackupOrder *order, const Wire__SnapshotLayer *layer,
		     struct frozen_disk *disk, struct buf *why)
{
	const Wire__Disk *record = NULL;
	size_t most;
	int r = 0;

	for (size_t i = 0; i < order->n_disks; i++)
		if (strcmp(order->disks[i]->target, layer->target) == 0)
			record = order->disks[i];
	most = 1 + (record ? record->n_chain : 0);
	disk->layers = mem_new_array(struct backup_layer, most);
	disk->seen = mem_new_array(struct stat, most);
	disk->layers[disk->n++] = (struct backup_layer){ layer->below, layer->format };
	if (record && strcmp(layer->format, "qcow2") == 0)
		add_recorded(record, disk);
	if (backup_order_is_at_rest(order))
		drop_unlinked(disk);
	else if (layer->device)
		disk->changes = mem_printf("%s" CHANGES_FILE_ENDING, layer->top);
	for (size_t i = 0; r == 0 && i < disk->n; i++)
		r = look_at(disk->layers[i].path, &disk->seen[i], why);
	return r == 0 && disk->n > 1 ? find_last_format(disk, why) : r;
}

void frozen_disk_free(struct frozen_disk *disk)
{
	free(disk->layers);
	free(disk->seen);
	free(disk->changes);
	*disk = (struct frozen_disk){ 0 };
}

int frozen_disk_open(const struct frozen_disk *disk, struct backup_image **ret, struct buf *why)
{
	_cleanup_(freep) char *name = backup_image_name(disk->layers, disk->n, false);

	return backup_image_open(name, disk->layers[0].path, NULL, ret, why);
}

/*
 * qemu-nbd refuses a bitmap that is missing or marked in-use. It would take one that has stopped
 * recording, so qemu-img is asked for that.
 */
static bool is_recording(const char *name, const char *bitmap)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv words = { 0 };
	const struct run run = { .argv = &words, .output_max = 1 << 20, .death_signal = SIGKILL };
	json_auto_t *info = NULL;
	json_t *bitmaps, *one;
	size_t i;

	qemu_img_info(&words, name, NULL);
	if (run_program(&run, NULL, 0, RUN_FOREVER, &result) < 0 || !result.exited || result.status)
		return false;
	info = json_loads(buf_str(&result.output), 0, NULL);
	bitmaps = qemu_img_info_bitmaps(info);
	json_array_foreach(bitmaps, i, one) {
		const char *its_name, *flag;

		if (json_unpack(one, "{ss s[s!]}", "name", &its_name, "flags", &flag) == 0 &&
		    strcmp(its_name, bitmap) == 0)
			return strcmp(flag, "auto") == 0;
	}
	return false;
}

static bool add_bitmap(const struct frozen_disk *disk, const struct backup_layer *layer,
		       const char *bitmap, uint64_t size_before, uint8_t *clusters,
		       const struct backup_progress *progress)
{
	_cleanup_(backup_image_freep) struct backup_image *image = NULL;
	_cleanup_(freep) char *name = backup_image_name(layer, 1, true);
	_cleanup_(buf_free) struct buf why = { 0 };

	return name && strcmp(layer->format, "qcow2") == 0 && is_recording(name, bitmap) &&
	       backup_image_open(name, layer->path, bitmap, &image, &why) == 0 &&
	       image->size >= size_before && image->size <= disk->size &&
	       backup_image_mark(image, BACKUP_EXTENTS_DIRTY, clusters, progress, &why) == 0;
}

/*
 * Each image has the bitmap for its own time as the top. All are needed, down to the one where the
 * bitmap began: that job's top, or the image into which this was merged. If neither is in the
 * chain, a part may have been lost in a merge, or this is another disk with the same target.
 */
uint8_t *frozen_disk_changes(const struct frozen_disk *disk, uint64_t job,
			     const struct backup_disk *before,
			     const struct backup_progress *progress)
{
	_cleanup_(freep) char *bitmap = mem_printf("clusterd-%" PRIu64, job);
	_cleanup_(freep) uint8_t *clusters = backup_clusters_new(disk->size);

	if (before->size > disk->size)
		return NULL;
	/* A bitmap grows with its image, but the new part may show what nobody has written. */
	if (before->size < disk->size)
		backup_clusters_add(clusters, before->size, disk->size - before->size);
	for (size_t i = 0; i < disk->n; i++) {
		const struct backup_layer *layer = &disk->layers[i];
		const struct backup_layer beside = { disk->changes, "qcow2" };

		if (!add_bitmap(disk, disk->changes ? &beside : layer, bitmap, before->size,
				clusters, progress))
			break;
		if (strcmp(layer->path, before->top) == 0 ||
		    strcmp(layer->path, before->source) == 0)
			return steal_ptr(clusters);
	}
	return NULL;
}

uint64_t frozen_disk_stamp(const struct frozen_disk *disk, uint64_t generation)
{
	uint64_t digest = digest_add_u64(digest_start(), generation);

	for (const struct stat *st = disk->seen; st < disk->seen + disk->n; st++) {
		const uint64_t parts[] = { st->st_ino, (uint64_t)st->st_size,
					   (uint64_t)st->st_mtim.tv_sec,
					   (uint64_t)st->st_mtim.tv_nsec,
					   (uint64_t)st->st_ctim.tv_sec,
					   (uint64_t)st->st_ctim.tv_nsec };

		if (!S_ISREG(st->st_mode))
			return 0;
		for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
			digest = digest_add_u64(digest, parts[i]);
	}
	/* Any reader of JSON keeps 53 bits. */
	return digest_finish(digest) >> 11;
}

int frozen_disk_check(const struct frozen_disk *disk, struct buf *why)
{
	for (size_t i = 0; i < disk->n; i++) {
		const struct stat *then = &disk->seen[i];
		struct stat now = { 0 };
		int r = look_at(disk->layers[i].path, &now, why);

		if (r < 0)
			return r;
		/* udev touches the node of a device, and may make it anew. */
		if (S_ISBLK(then->st_mode) && now.st_rdev == then->st_rdev)
			continue;
		if (now.st_ino != then->st_ino || now.st_size != then->st_size ||
		    now.st_mtim.tv_sec != then->st_mtim.tv_sec ||
		    now.st_mtim.tv_nsec != then->st_mtim.tv_nsec)
			return backup_fail(
				why, -ESTALE,
				"%s was modified while it was being copied, so the copy is invalid",
				disk->layers[i].path);
	}
	return 0;
}
