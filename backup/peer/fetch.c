/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/peer/fetch.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "backup/peer/arrival.h"
#include "backup/peer/serve_connection.h"
#include "base/mem.h"
#include "base/text.h"
#include "file/file.h"
#include "process/clock.h"

enum { LISTED_MAX = 200000 };

static bool row_is_valid(json_t *row)
{
	const char *vm, *uuid, *name;

	return json_unpack(row, "{ss ss ss}", "vm", &vm, "uuid", &uuid, "point", &name) == 0 &&
	       text_valid_name(vm, BACKUP_NAME_MAX) && backup_valid_uuid(uuid) &&
	       text_valid_name(name, BACKUP_NAME_MAX);
}

int peer_fetch_list(const struct peer_identity *identity, const struct peer_place *place,
		    const char *vm, json_t **ret, struct buf *why)
{
	_cleanup_(json_decrefp) json_t *rows = json_array(), *row = NULL;
	_cleanup_(peer_line_freep) struct peer_line *line = NULL;
	int r = peer_connect(identity, place, NULL, &line, why);

	r = r ?: peer_line_ask(line, json_pack("{ss ss*}", "ask", "points", "vm", vm), &row, why);
	while (r == 0 && json_object_get(row, "point")) {
		if (!row_is_valid(row))
			return backup_fail(why, -EPROTO, "the vault's list is not valid");
		if (json_array_size(rows) == LISTED_MAX)
			return backup_fail(why, -E2BIG, "the vault has more than %d restore "
					   "points: specify a VM", LISTED_MAX);
		json_object_del(row, "ok");
		json_array_append_new(rows, steal_ptr(row));
		r = peer_line_hear_ok(line, &row, why);
	}
	if (r == 0)
		*ret = steal_ptr(rows);
	return r;
}

/* The vault says when its wait has ended. The check of the sums after that has no limit. */
static int hear_after_removal(struct peer_line *line, const struct peer_fetch_wait *wait,
			      json_t **ret, struct buf *why)
{
	_cleanup_(buf_free) struct buf failure = { 0 };
	int r;

	if (wait) {
		wait->begins();
		line->end_ms = wait->end_ms;
	}
	r = peer_line_hear_ok(line, NULL, &failure);
	if (r == -ETIMEDOUT && line->end_ms && !clock_until(line->end_ms))
		return backup_fail(why, -EBUSY, "the vault is still removing a restore point of "
				   "this VM: repeat the command later, or with a longer --timeout");
	line->end_ms = 0;
	return r < 0 ? backup_fail(why, r, "%s", buf_str(&failure))
		     : peer_line_hear_ok(line, ret, why);
}

static int ask_for_record(struct peer_line *line, const char *uuid, const char *name,
			  bool is_outline, const struct peer_fetch_wait *wait,
			  struct backup_point **ret, struct buf *why)
{
	_cleanup_(json_decrefp) json_t *answer = NULL;
	int r = peer_line_ask(line,
			      json_pack("{ss ss ss so* sb}", "ask", "fetch", "uuid", uuid, "name",
					name, "outline", is_outline ? json_true() : NULL,
					"tell_waiting", true),
			      &answer, why);
	json_t *record, *disk;
	size_t i;

	if (r == 0 && json_is_true(json_object_get(answer, "waiting"))) {
		json_decref(steal_ptr(answer));
		r = hear_after_removal(line, wait, &answer, why);
	}
	if (r < 0)
		return r;
	record = json_object_get(answer, "record");
	json_array_foreach(json_object_get(record, "disks"), i, disk) {
		json_object_del(disk, "next");
		json_object_set_new(disk, "parent", json_string(""));
	}
	/* The point comes home, so its paths are this cluster's. */
	json_object_del(record, "from");
	if (peer_arrival_parse(record, uuid, ret) < 0)
		return backup_fail(why, -EPROTO, "the vault's record of %s is not valid", name);
	(*ret)->name = mem_strdup(name);
	return 0;
}

static int get_lacking(struct peer_arrival *arrival, struct buf *why)
{
	_cleanup_(json_decrefp) json_t *files = peer_arrival_lacks(arrival, NULL);
	_cleanup_(json_decrefp) json_t *wanted =
		json_pack("{sO sI sI}", "files", files, "disk", (json_int_t)arrival->disk, "offset",
			  (json_int_t)arrival->offset);
	_cleanup_(json_decrefp) json_t *thanks = json_pack("{sb}", "ok", true);
	int r = peer_line_say(arrival->line, wanted, why) ?: peer_arrival_fill(arrival, files, why);

	return r ?: peer_line_say(arrival->line, thanks, why);
}

/* It asks as a transfer does that has all disks already, so a vault of any version answers. */
int peer_fetch_outline(const struct peer_identity *identity, const struct peer_place *place,
		       const char *uuid, const char *name, const char *directory,
		       const struct peer_fetch_wait *wait, struct backup_point **ret,
		       struct buf *why)
{
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;
	_cleanup_(peer_line_freep) struct peer_line *line = NULL;
	int r = peer_connect(identity, place, NULL, &line, why)
			?: ask_for_record(line, uuid, name, true, wait, &point, why);

	if (r != 0)
		return r;
	point->path = mem_strdup(directory);
	r = get_lacking(&(struct peer_arrival){ .point = point, .line = line,
						.disk = point->n_disks }, why);
	if (r == 0)
		*ret = steal_ptr(point);
	return r;
}

static int get_rest(struct peer_arrival *arrival, struct buf *why)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", arrival->vm_path, arrival->point->name);
	int r = get_lacking(arrival, why) ?: peer_arrival_seal(arrival, why);

	if (r == 0 && (r = file_rename(arrival->point->path, path)) < 0)
		backup_fail_at(why, r, path);
	return r;
}

int peer_fetch_point(const struct peer_identity *identity, const struct peer_place *place,
		     const char *uuid, const char *name, const char *vm_path,
		     const struct peer_fetch_wait *wait, const struct backup_progress *progress,
		     struct buf *why)
{
	_cleanup_(freep) char *incoming = mem_printf("%s/" PEER_INCOMING, vm_path);
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;
	_cleanup_(peer_line_freep) struct peer_line *line = NULL;
	_cleanup_(json_decrefp) json_t *what =
		json_pack("{ss ss}", "peer", place->key, "name", name);
	struct peer_arrival arrival;
	int r;

	if (mkdir(incoming, 0700) < 0 && errno != EEXIST)
		return backup_fail_at(why, -errno, incoming);
	r = peer_connect(identity, place, NULL, &line, why)
		    ?: ask_for_record(line, uuid, name, false, wait, &point, why);
	if (r < 0)
		return r;
	arrival = (struct peer_arrival){ vm_path, point, what, line, progress };
	r = peer_arrival_begin(&arrival, why) ?: get_rest(&arrival, why);
	peer_arrival_end(&arrival, r < 0 && r == line->error);
	return r;
}
