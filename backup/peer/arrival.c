/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/peer/arrival.h"

#include <errno.h>
#include <libnbd.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "backup/blocks.h"
#include "backup/encrypted.h"
#include "backup/headers.h"
#include "backup/join.h"
#include "backup/keys.h"
#include "backup/peer/serve_connection.h"
#include "backup/peer/stream.h"
#include "backup/pin.h"
#include "backup/qcow2.h"
#include "backup/remove.h"
#include "backup/sums.h"
#include "base/mem.h"
#include "base/text.h"
#include "file/file.h"
#include "process/clock.h"

#define NOTE PEER_INCOMING "/note.json"

enum {
	NOTE_MAX = 1 << 20,
	NOTE_EVERY_MS = 2000,
	WRITER_GONE_S = 20 * 60,
	SECTOR = 512,
	CHAIN_LONG = 64, /* images; it leaves room for a site's own points on top */
	JOIN_MIN = 16,
	POINT_NAME_MAX = 36, /* the names of a chain must fit into a path together */
	SMALL_FILE_MAX = (128 << 20) + SEAL_ADDED_BYTES,
	SMALL_FILES_MAX = 16,
};

#define YEAR_10000_MS UINT64_C(253402300800000)

/* ---------------------------------------------------------------- the record */

bool peer_arrival_valid_name(const char *name)
{
	return text_valid_name(name, POINT_NAME_MAX) && !name[strspn(name, "0123456789T-")];
}

static bool files_are_valid(const struct backup_point *point)
{
	for (size_t i = 0; i < point->n_files; i++) {
		const struct backup_file *file = &point->files[i];

		/* A removal would take it for a leftover of the record, a pin or its own mark. */
		if (strstr(file->name, BACKUP_RECORD) || strcmp(file->name, BACKUP_PIN_FILE) == 0 ||
		    strcmp(file->name, BACKUP_WARNING) == 0)
			return false;
		if (!backup_point_disk_of(point, file) &&
		    (file->sum.length > SMALL_FILE_MAX || strstr(file->name, BACKUP_IMAGE_ENDING)))
			return false;
	}
	return point->n_files <= point->n_disks + SMALL_FILES_MAX;
}

int peer_arrival_parse(json_t *record, const char *uuid, struct backup_point **ret)
{
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;

	/* These tell of the sender's own files. */
	json_object_del(record, "verified");
	for (size_t i = 0; i < json_array_size(json_object_get(record, "disks")); i++)
		json_object_del(json_array_get(json_object_get(record, "disks"), i), "stamp");
	if (json_dumpb(record, NULL, 0, JSON_COMPACT) > PEER_RECORD_MAX ||
	    backup_point_parse(record, &point) < 0 || strcmp(point->uuid, uuid) != 0 ||
	    point->at_ms >= YEAR_10000_MS || !files_are_valid(point))
		return -EBADMSG;
	*ret = steal_ptr(point);
	return 0;
}

static uint64_t size_on_line(const struct peer_arrival *arrival, size_t index)
{
	const struct backup_disk *disk = &arrival->point->disks[index];

	return arrival->encrypts ? disk->size : backup_point_image_size(arrival->point, disk);
}

/* ---------------------------------------------------------------- the note */

static json_t *read_note(const char *vm_path)
{
	_cleanup_(freep) char *path = mem_printf("%s/" NOTE, vm_path);
	json_t *note = NULL;

	backup_file_read_json(path, NOTE_MAX, &note);
	return note;
}

static int write_note(const struct peer_arrival *arrival, bool is_open, struct buf *why)
{
	_cleanup_(freep) char *path = mem_printf("%s/" NOTE, arrival->vm_path);
	_cleanup_(json_decrefp) json_t *note = NULL;
	struct utsname host = { 0 };
	int r = file_sync(arrival->point->path);

	uname(&host);
	note = json_pack("{sO ss sI sI ss sI}", "what", arrival->what, "directory",
			 strrchr(arrival->point->path, '/') + 1, "disk", (json_int_t)arrival->disk,
			 "offset", (json_int_t)arrival->offset, "writer",
			 is_open ? host.nodename : "", "at_s",
			 (json_int_t)(clock_wall_ms() / 1000));
	if (r == 0)
		r = backup_file_write_json(path, note);
	return r < 0 ? backup_fail_at(why, r, path) : 0;
}

char *peer_arrival_begun(const char *vm_path, const char *key)
{
	_cleanup_(json_decrefp) json_t *note = read_note(vm_path);
	const char *peer, *name;
	json_int_t disk, offset;

	if (json_unpack(note, "{s{ss ss} sI sI}", "what", "peer", &peer, "name", &name, "disk",
			&disk, "offset", &offset) < 0 || strcmp(peer, key) != 0)
		return NULL;
	return disk || offset ? mem_strdup(name) : NULL;
}

static bool image_is_as_made(const struct backup_point *point, const struct backup_disk *disk)
{
	_cleanup_(freep) char *path = backup_point_image_path(point, disk->target);
	_cleanup_(freep) char *backing = backup_qcow2_backing(disk->parent, disk->target);
	struct backup_qcow2 header;

	return backup_qcow2_read(path, &header) == 0 && header.is_plain &&
	       header.size == backup_point_image_size(point, disk) &&
	       strcmp(header.backing, backing) == 0 &&
	       (!*backing || strcmp(header.backing_format, "qcow2") == 0);
}

/* A store may have no locks between nodes, so another node's fresh work is never continued. */
static bool resume(struct peer_arrival *arrival)
{
	_cleanup_(json_decrefp) json_t *note = read_note(arrival->vm_path);
	struct backup_point *point = arrival->point;
	const char *directory, *writer;
	json_int_t disk, offset, at_s;
	struct utsname host = { 0 };
	json_t *what;
	bool is_good;

	uname(&host);
	if (json_unpack(note, "{so ss sI sI ss sI}", "what", &what, "directory", &directory, "disk",
			&disk, "offset", &offset, "writer", &writer, "at_s", &at_s) < 0 ||
	    !json_equal(what, arrival->what) ||
	    strncmp(directory, PEER_ARRIVING, strlen(PEER_ARRIVING)) != 0 ||
	    !text_valid_name(directory + 1, BACKUP_NAME_MAX) || disk < 0 || offset < 0 ||
	    (size_t)disk + (offset > 0) > point->n_disks || offset % SECTOR ||
	    (*writer && strcmp(writer, host.nodename) != 0 &&
	     at_s > (json_int_t)(clock_wall_ms() / 1000) - WRITER_GONE_S))
		return false;
	point->path = mem_printf("%s/%s", arrival->vm_path, directory);
	is_good = backup_is_directory(point->path) &&
		  (!offset || (uint64_t)offset < size_on_line(arrival, (size_t)disk));
	for (size_t i = 0; is_good && i < (size_t)disk + (offset > 0); i++)
		is_good = image_is_as_made(point, &point->disks[i]);
	if (!is_good) {
		free(steal_ptr(point->path));
		return false;
	}
	arrival->disk = (size_t)disk;
	arrival->offset = (uint64_t)offset;
	return true;
}

int peer_arrival_begin(struct peer_arrival *arrival, struct buf *why)
{
	_cleanup_(freep) char *stem = mem_printf("%s/" PEER_ARRIVING, arrival->vm_path);
	_cleanup_(argv_free) struct argv names = { 0 };
	int r;

	if (resume(arrival))
		return write_note(arrival, true, why);
	backup_directory_list(arrival->vm_path, &names);
	for (size_t i = 0; i < names.count; i++) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", arrival->vm_path, names.items[i]);

		if (strncmp(path, stem, strlen(stem)) == 0)
			backup_discard(path, arrival->progress);
	}
	arrival->point->path = backup_path_unique(stem);
	r = mkdir(arrival->point->path, 0700) < 0 ? -errno : file_sync(arrival->vm_path);
	return r < 0 ? backup_fail_at(why, r, arrival->point->path)
		     : write_note(arrival, true, why);
}

void peer_arrival_end(struct peer_arrival *arrival, bool may_go_on)
{
	_cleanup_(freep) char *note = mem_printf("%s/" NOTE, arrival->vm_path);
	_cleanup_(buf_free) struct buf why = { 0 };

	if (may_go_on) {
		write_note(arrival, false, &why);
		return;
	}
	unlink(note);
	if (arrival->point->path)
		backup_discard(arrival->point->path, arrival->progress);
}

/* ---------------------------------------------------------------- small files */

static bool is_content_of(const struct backup_file *file, const struct buf *content)
{
	struct backup_sum sum = { content->len };

	backup_sha256(buf_str(content), content->len, sum.sha256);
	return backup_sum_equal(&sum, &file->sum);
}

/* The sender's sums are of the files as they go over the line. */
static struct backup_point as_on_line(const struct peer_arrival *arrival,
				      const struct backup_point *point)
{
	struct backup_point view = *point;

	if (!arrival->encrypts)
		view.encryption = (struct backup_encryption){ 0 };
	return view;
}

static bool has_content(const struct peer_arrival *arrival, const struct backup_point *point,
			const struct backup_file *file, struct buf *content)
{
	const struct backup_point view = as_on_line(arrival, point);
	_cleanup_(buf_free) struct buf why = { 0 };

	buf_reset(content);
	return backup_point_get(&view, file->name, file->sum.length, content, &why) == 0 &&
	       is_content_of(file, content);
}

static int put_content(const struct peer_arrival *arrival, const char *name,
		       const struct buf *content, struct buf *why)
{
	const struct backup_point view = as_on_line(arrival, arrival->point);

	return backup_point_put(&view, name, content, why);
}

json_t *peer_arrival_lacks(struct peer_arrival *arrival, const struct backup_point *base)
{
	const struct backup_point *point = arrival->point;
	_cleanup_(buf_free) struct buf content = { 0 }, ignored = { 0 };
	json_t *names = json_array();

	for (size_t i = 0; i < point->n_files; i++) {
		const struct backup_file *file = &point->files[i];
		_cleanup_(freep) char *path = mem_printf("%s/%s", point->path, file->name);

		if (backup_point_disk_of(point, file) ||
		    (has_content(arrival, point, file, &content) && file_sync(path) == 0))
			continue;
		unlink(path);
		if (!base || !has_content(arrival, base, file, &content) ||
		    put_content(arrival, file->name, &content, &ignored) < 0)
			json_array_append_new(names, json_string(file->name));
		backup_progress_step(arrival->progress, 0);
	}
	return names;
}

static int get_file(struct peer_arrival *arrival, const char *name, struct buf *why)
{
	const struct backup_file *file = backup_point_file(arrival->point, name);
	_cleanup_(peer_stream_free) struct peer_stream stream = {
		arrival->line, file->sum.length, .room = arrival->room
	};
	_cleanup_(buf_free) struct buf content = { 0 };
	int r = peer_stream_get_all(&stream, &content, why);

	if (r == 0 && !is_content_of(file, &content))
		return backup_fail(why, -EBADMSG, "%s does not match its checksum", name);
	return r ?: put_content(arrival, name, &content, why);
}

/* ---------------------------------------------------------------- disks */

static int put_extent(struct backup_image *image, const struct backup_extent *extent,
		      struct buf *why)
{
	int r = 0;

	if (extent->offset % SECTOR || extent->length % SECTOR)
		return backup_fail(why, -EILSEQ, "the sender's data is not aligned to sectors");
	if (extent->data)
		r = nbd_pwrite(image->nbd, extent->data, extent->length, extent->offset, 0);
	else if (extent->length)
		r = nbd_zero(image->nbd, extent->length, extent->offset, 0);
	return r < 0 ? backup_image_fail(image, why) : 0;
}

static int open_image(struct peer_arrival *arrival, struct backup_image **ret, struct buf *why)
{
	const struct backup_disk *disk = &arrival->point->disks[arrival->disk];
	_cleanup_(freep) char *path = backup_point_image_path(arrival->point, disk->target);
	_cleanup_(freep) char *backing = backup_qcow2_backing(disk->parent, disk->target);
	const struct backup_encryption *encryption = &arrival->point->encryption;
	uint64_t size = size_on_line(arrival, arrival->disk);

	if (arrival->offset)
		return arrival->encrypts ? backup_encrypted_reopen(path, encryption, ret, why)
					 : backup_image_reopen(path, ret, why);
	unlink(path);
	if (arrival->encrypts)
		return backup_encrypted_create(path, backing, size, encryption, ret, why);
	return backup_image_create(path, backing, size, ret, why);
}

/* The image's length counts, because a sector on the line can take a cluster and a table there. */
static int take_room(struct peer_arrival *arrival, const struct backup_image *image,
		     uint64_t *length, struct buf *why)
{
	uint64_t before = *length;
	struct stat st;

	if (!arrival->room)
		return 0;
	if (stat(image->label, &st) < 0)
		return backup_fail_at(why, -errno, image->label);
	if ((uint64_t)st.st_size > before)
		*length = (uint64_t)st.st_size;
	/* A transfer that goes on has had room for its earlier part. */
	if (!before && arrival->offset)
		return 0;
	return peer_room_take(arrival->room, *length - before, arrival->line, why);
}

/* What was written beyond the note is the point's content, too, and is only written again. */
static int get_disk(struct peer_arrival *arrival, struct buf *why)
{
	_cleanup_(backup_image_freep) struct backup_image *image = NULL;
	_cleanup_(peer_stream_free) struct peer_stream stream = {
		arrival->line, size_on_line(arrival, arrival->disk), arrival->offset,
		.marked = arrival->offset
	};
	_cleanup_(buf_free) struct buf ignored = { 0 };
	uint64_t noted_ms = clock_ms(), length = 0;
	int r = open_image(arrival, &image, why);

	while (r == 0) {
		struct backup_extent extent = { 0 };

		r = take_room(arrival, image, &length, why);
		if (r == 0)
			r = peer_stream_get(&stream, &extent, why);
		if (r == 0)
			r = put_extent(image, &extent, why);
		if (r != 0 || extent.length || clock_ms() - noted_ms < NOTE_EVERY_MS)
			continue;
		if (nbd_flush(image->nbd, 0) < 0)
			return backup_image_fail(image, why);
		arrival->offset = stream.marked;
		r = write_note(arrival, true, why);
		noted_ms = clock_ms();
	}
	if (r < 0) {
		if (image && arrival->line->error && backup_image_finish(image, &ignored) == 0)
			arrival->offset = stream.marked;
		return r;
	}
	r = backup_image_finish(image, why);
	if (r < 0)
		return r;
	arrival->disk++;
	arrival->offset = 0;
	return write_note(arrival, true, why);
}

int peer_arrival_fill(struct peer_arrival *arrival, const json_t *files, struct buf *why)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < json_array_size(files); i++)
		r = get_file(arrival, json_string_value(json_array_get(files, i)), why);
	while (r == 0 && arrival->disk < arrival->point->n_disks)
		r = get_disk(arrival, why);
	return r;
}

/* ---------------------------------------------------------------- sealing */

/*
 * The new image takes in the small ones below it, and is built on a large one. So a chain stays
 * short however many points are kept, and no older file changes.
 */
static int shorten_chain(struct peer_arrival *arrival, const char *target, struct buf *why)
{
	_cleanup_(backup_chain_free) struct backup_chain chain = { 0 };
	int r = backup_chain_read(arrival->point, target, &chain, why);
	uint64_t bytes = 0;
	size_t n = 0;

	if (r < 0 || chain.n <= CHAIN_LONG)
		return r;
	for (; n < chain.n; n++) {
		uint64_t length = backup_point_image(chain.points[n], target)->sum.length;

		if (n >= JOIN_MIN && chain.n - n < CHAIN_LONG && length > bytes)
			break;
		bytes += length;
	}
	r = peer_room_take(arrival->room, bytes, arrival->line, why);
	if (r == 0)
		r = backup_join(arrival->point, target, n, arrival->progress, why);
	/* A count of another connection during the join has forgotten these bytes. */
	return r < 0 ? r : peer_room_check(arrival->room, arrival->line, why);
}

int peer_arrival_seal(struct peer_arrival *arrival, struct buf *why)
{
	struct backup_point *point = arrival->point;
	int r = 0;

	for (size_t i = 0; i < point->n_files; i++) {
		struct backup_file *file = &point->files[i];
		_cleanup_(freep) char *path = mem_printf("%s/%s", point->path, file->name);

		r = backup_point_disk_of(point, file) && point->has_block_sums
			    ? backup_blocks_renew(path, NULL, arrival->progress, &file->sum)
			    : backup_sum_file(path, arrival->progress, &file->sum);
		if (r < 0)
			return backup_fail_at(why, r, path);
		file->checked_blocks = 0;
		file->checked_ms = clock_wall_ms();
		file->is_damaged = false;
	}
	point->arrived_ms = clock_wall_ms();
	r = backup_point_save(point, why);
	if (r == 0)
		backup_headers_save(point, arrival->progress);
	for (size_t i = 0; r == 0 && i < point->n_disks; i++)
		r = shorten_chain(arrival, point->disks[i].target, why);
	return r;
}
