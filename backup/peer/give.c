/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A vault gives a cluster its own backups, for as long as its administrator allows that. */
#include <errno.h>
#include <string.h>

#include "backup/chain.h"
#include "backup/headers.h"
#include "backup/peer/room.h"
#include "backup/peer/serve_connection.h"
#include "backup/peer/stream.h"
#include "backup/store.h"
#include "backup/sums.h"
#include "base/mem.h"
#include "base/text.h"
#include "file/file.h"

static int list_if_allowed(struct peer_visit *visit, struct backup_vms *ret, struct buf *why)
{
	return visit->site->may_restore(visit->site->context, visit->partner, why)
		       ?: backup_store_list(visit->partner->store, ret, why);
}

static bool is_theirs(const struct peer_visit *visit, const struct backup_vm *vm)
{
	_cleanup_(freep) char *owner = vm ? peer_room_owner(vm->path) : NULL;

	return owner && strcmp(owner, visit->partner->name) == 0;
}

static int say(struct peer_visit *visit, json_t *answer, struct buf *why)
{
	int r = peer_line_say(visit->line, answer, why);

	json_decref(answer);
	return r;
}

/* ---------------------------------------------------------------- the list */

/* This is an upper limit, because the images of a chain overlap. */
static uint64_t bytes_to_fetch(const struct backup_point *point)
{
	uint64_t stored = backup_sums_bytes(point), whole = 0;

	for (size_t i = 0; i < point->n_disks; i++)
		whole += point->disks[i].size;
	return stored < whole ? stored : whole;
}

static int list_vm(struct peer_visit *visit, const struct backup_vm *vm, const char *name,
		   struct buf *why)
{
	_cleanup_(backup_catalogue_free) struct backup_catalogue all = { 0 };
	bool is_meant = !name || strcasecmp(name, vm->uuid) == 0;
	int r = backup_catalogue_read(vm->path, &all, why);

	for (size_t i = 0; !is_meant && i < all.n; i++)
		is_meant = !all.points[i]->flaw && strcmp(all.points[i]->vm, name) == 0;
	for (size_t i = 0; r == 0 && is_meant && i < all.n; i++) {
		const struct backup_point *point = all.points[i];

		if (point->flaw)
			continue;
		r = say(visit,
			json_pack("{sb ss ss ss sI sI sI sI sb sb}", "ok", true, "point",
				  point->name, "vm", point->vm, "uuid", vm->uuid, "fetch_bytes",
				  (json_int_t)bytes_to_fetch(point), "at_ms",
				  (json_int_t)point->at_ms, "arrived_ms",
				  (json_int_t)point->arrived_ms, "stored_bytes",
				  (json_int_t)backup_point_bytes(point), "encrypted",
				  backup_point_is_encrypted(point), "damaged",
				  !backup_point_seems_good(point)),
			why);
	}
	backup_progress_step(&visit->working, 0);
	return r;
}

int peer_give_list(struct peer_visit *visit, json_t *question, struct buf *why)
{
	const char *name = json_string_value(json_object_get(question, "vm"));
	_cleanup_(backup_vms_free) struct backup_vms vms = { 0 };
	int r = list_if_allowed(visit, &vms, why);

	for (size_t i = 0; r == 0 && i < vms.n; i++)
		if (is_theirs(visit, &vms.items[i]))
			r = list_vm(visit, &vms.items[i], name, why);
	return r ?: say(visit, json_pack("{sb}", "ok", true), why);
}

/* ---------------------------------------------------------------- one point */

static int give_file(struct peer_visit *visit, const struct backup_point *point, const char *name,
		     struct buf *why)
{
	const struct backup_file *file = backup_point_file(point, name);
	_cleanup_(freep) char *path = mem_printf("%s/%s", point->path, name);
	_cleanup_(peer_stream_free) struct peer_stream stream = { visit->line };

	if (!file)
		return backup_fail(why, -EPROTO, "the restore point has no such file");
	stream.size = file->sum.length;
	return peer_stream_put_file(&stream, path, why);
}

static int give_disk(struct peer_visit *visit, const struct backup_point *point,
		     const struct backup_disk *disk, uint64_t offset, struct buf *why)
{
	_cleanup_(backup_delta_freep) struct backup_delta *delta = NULL;
	_cleanup_(peer_stream_free) struct peer_stream stream = {
		visit->line, backup_point_image_size(point, disk), offset
	};
	int r = backup_delta_open_stored(point, NULL, disk->target, &visit->working, &delta, why);

	r = r ?: backup_delta_read(delta, offset, peer_stream_put, &stream, &visit->working, why);
	return r ?: peer_stream_end(&stream, why);
}

static int give_wanted(struct peer_visit *visit, const struct backup_point *point, bool is_outline,
		       struct buf *why)
{
	_cleanup_(json_decrefp) json_t *wanted = NULL;
	int r = peer_line_hear(visit->line, &wanted, why);
	json_int_t disk, offset;
	json_t *files;

	if (r < 0)
		return r;
	if (json_unpack(wanted, "{so sI sI}", "files", &files, "disk", &disk, "offset", &offset) ||
	    disk < 0 || offset < 0 || offset % 512 || json_array_size(files) > point->n_files ||
	    (is_outline && (size_t)disk < point->n_disks))
		return backup_fail(why, -EPROTO, "the restore point has no such part");
	for (size_t i = 0; r == 0 && i < json_array_size(files); i++)
		r = give_file(visit, point, json_string_value(json_array_get(files, i)) ?: "", why);
	for (size_t i = (size_t)disk; r == 0 && i < point->n_disks; i++, offset = 0)
		r = give_disk(visit, point, &point->disks[i], (uint64_t)offset, why);
	return r;
}

/*
 * A restore waits for the merges of an expiry as long as its cluster stays on the line. Version
 * 0.2.0 would take the news of that for the answer, so it goes only to those who ask for it.
 */
static int await_lock(struct peer_visit *visit, const char *vm_path, bool tells, int *ret_fd,
		      struct buf *why)
{
	int r = backup_lock(vm_path, BACKUP_LOCK_SHARED, ret_fd, why);

	if (r != -EBUSY)
		return r;
	if (tells)
		say(visit, json_pack("{sb sb}", "ok", true, "waiting", true), why);
	while (r == -EBUSY && !visit->line->error) {
		buf_reset(why);
		r = peer_admit_lock(visit, vm_path, false, ret_fd, why);
	}
	if (r == 0 && tells)
		r = say(visit, json_pack("{sb sb}", "ok", true, "waiting", false), why);
	return r;
}

int peer_give_point(struct peer_visit *visit, json_t *question, struct buf *why)
{
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;
	_cleanup_(backup_vms_free) struct backup_vms vms = { 0 };
	_cleanup_(freep) char *path = NULL;
	_cleanup_(closep) int lock = -1;
	bool is_outline = json_is_true(json_object_get(question, "outline"));
	int r = list_if_allowed(visit, &vms, why);
	const char *uuid, *name;

	if (r < 0)
		return r;
	if (json_unpack(question, "{ss ss}", "uuid", &uuid, "name", &name) < 0 ||
	    !text_valid_name(name, BACKUP_NAME_MAX) ||
	    !is_theirs(visit, backup_vms_find(&vms, uuid)))
		return backup_fail(why, -ENOENT, "the vault has no such backup of this cluster");
	path = mem_printf("%s/%s", backup_vms_find(&vms, uuid)->path, name);
	r = await_lock(visit, backup_vms_find(&vms, uuid)->path,
		       json_is_true(json_object_get(question, "tell_waiting")), &lock, why);
	r = r ?: backup_point_open(path, &point, why);
	if (r < 0)
		return r;
	peer_mend_headers(visit, backup_vms_find(&vms, uuid)->path,
			  BACKUP_MEND_REPAIR | BACKUP_MEND_BYPASS);
	/* An outline has no images, and reading them all can take hours. */
	if (!is_outline || !backup_point_seems_good(point))
		r = backup_sums_check(point, &visit->working, why);
	if (r < 0)
		return r;
	peer_visit_log(visit, is_outline ? "reads the definition in" : "fetches", path);
	r = say(visit, json_pack("{sb so}", "ok", true, "record", backup_point_json(point)), why);
	r = r ?: give_wanted(visit, point, is_outline, why);
	/* A close before the cluster has read all would reset the line. */
	return r ?: peer_line_hear_ok(visit->line, NULL, why);
}
