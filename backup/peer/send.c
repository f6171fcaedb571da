/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/peer/send.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "backup/hold.h"
#include "backup/keys.h"
#include "backup/peer/arrival.h"
#include "backup/peer/long_work.h"
#include "backup/peer/serve_connection.h"
#include "backup/peer/stream.h"
#include "backup/store.h"
#include "backup/sums.h"
#include "base/mem.h"
#include "file/file.h"
#include "process/clock.h"

enum { OFFERED_MAX = 400, ATTEMPTS_MAX = 8, LOCK_RETRY_MS = 200, HOLD_AGAIN_MS = 3600 * 1000 };

/* A peer that only says ALIVE is given so long; the first while this site's store is locked. */
enum { QUICK_ANSWER_MS = 15 * 60 * 1000 };

struct sending {
	const struct peer_send *send;
	const char *vm_path;
	uint64_t done, total, line_bytes;
	char checked[2 * BACKUP_NAME_MAX + 2]; /* the point and base whose sums were good */
	struct peer_sent *sent;
	json_t *refused; /* the names of older backups that the peer does not take */
};

/* One connection. */
struct attempt {
	struct sending *all;
	struct backup_progress moved, working, reading;
	struct peer_line *line;
	json_t *offered; /* the peer's answer to the offer */
	struct backup_catalogue catalogue;
	const struct backup_point *point, *base;
	struct backup_delta *deltas[BACKUP_DISKS_MAX];
	uint64_t held_ms;
	bool is_older;	 /* a newer point follows */
	bool is_hopeful; /* it has failed, but the next one may not */
};

static void attempt_free(struct attempt *attempt)
{
	for (size_t i = 0; i < BACKUP_DISKS_MAX; i++)
		backup_delta_free(attempt->deltas[i]);
	if (attempt->line)
		attempt->all->line_bytes += attempt->line->sent_bytes;
	peer_line_free(attempt->line);
	json_decref(attempt->offered);
	backup_catalogue_free(&attempt->catalogue);
}

static void hold(struct attempt *attempt)
{
	backup_hold(attempt->all->vm_path, attempt->all->send->place->key, attempt->point->name,
		    attempt->base ? attempt->base->name : NULL);
	attempt->held_ms = clock_ms();
}

static void on_moved(void *context, uint64_t bytes)
{
	const struct sending *all = ((struct attempt *)context)->all;

	all->send->moved(all->send->context, all->done, all->total);
}

static void on_working(void *context, uint64_t bytes)
{
	peer_line_alive(((struct attempt *)context)->line);
	on_moved(context, 0);
}

static void on_reading(void *context, uint64_t bytes)
{
	struct attempt *attempt = context;

	attempt->all->done += bytes;
	if (clock_ms() - attempt->held_ms > HOLD_AGAIN_MS)
		hold(attempt);
	on_working(context, 0);
}

static int ask_within(struct attempt *attempt, uint64_t timeout_ms, json_t *question, json_t **ret,
		      struct buf *why)
{
	int r;

	attempt->line->end_ms = clock_ms() + timeout_ms;
	r = peer_line_ask(attempt->line, question, ret, why);
	attempt->line->end_ms = 0;
	return r;
}

/* Waiting is no progress, so the caller's watch ends it. */
static int lock_points(struct attempt *attempt, int *ret_fd, struct buf *why)
{
	size_t before = why->len;
	int r;

	while ((r = backup_lock(attempt->all->vm_path, BACKUP_LOCK_SHARED, ret_fd, why)) ==
	       -EBUSY) {
		buf_truncate(why, before);
		peer_line_alive(attempt->line);
		clock_sleep(LOCK_RETRY_MS);
	}
	return r;
}

/* ---------------------------------------------------------------- choosing */

static bool is_own(const struct sending *all, const struct backup_point *point)
{
	return !point->flaw && !backup_point_is_foreign(point, all->send->cluster) &&
	       strcmp(point->uuid, all->send->uuid) == 0;
}

static int make_offer(const struct sending *all, json_t **ret, uint64_t *ret_answer_ms,
		      struct buf *why)
{
	_cleanup_(backup_catalogue_free) struct backup_catalogue catalogue = { 0 };
	_cleanup_(json_decrefp) json_t *points = json_array();
	int r = backup_catalogue_read(all->vm_path, &catalogue, why);
	const struct backup_point *newest = NULL;

	if (r < 0)
		return r;
	for (size_t i = catalogue.n; i-- > 0 && !catalogue.points[i]->flaw;) {
		const struct backup_point *point = catalogue.points[i];

		if (!newest && is_own(all, point))
			newest = point;
		if (json_array_size(points) < OFFERED_MAX)
			json_array_append_new(points, json_pack("[s I I]", point->name,
								(json_int_t)point->at_ms,
								(json_int_t)point->job));
	}
	if (!newest)
		return backup_fail(why, -ENODATA, "%s has no backup that was created at this site",
				   all->vm_path);
	*ret = json_pack("{ss ss ss sO so}", "ask", "offer", "uuid", all->send->uuid, "vm",
			 newest->vm, "points", points, "replica",
			 backup_replica_json(all->send->replica));
	*ret_answer_ms = peer_long_work_ms(newest);
	return 0;
}

/* A node may lack the store or its cluster, so a refusal leads to the next address. */
static int offer(struct attempt *attempt, struct buf *why)
{
	const struct peer_send *send = attempt->all->send;
	_cleanup_(json_decrefp) json_t *question = NULL;
	_cleanup_(buf_free) struct buf others = { 0 };
	uint64_t used = 0, answer_ms = 0;
	int first = 0, r = make_offer(attempt->all, &question, &answer_ms, why);

	while (r == 0) {
		struct buf *text = first ? &others : why;

		r = peer_connect(send->identity, send->place, &used, &attempt->line, text);
		if (r < 0)
			break;
		attempt->line->patience_ms = send->patience_ms;
		attempt->line->moved = &attempt->moved;
		r = ask_within(attempt, answer_ms, json_incref(question), &attempt->offered, text);
		if (r == 0)
			return 0;
		first = first ?: r;
		peer_line_free(steal_ptr(attempt->line));
		r = 0;
	}
	return first ?: r;
}

static bool is_listed(const json_t *names, const char *name)
{
	for (size_t i = 0; i < json_array_size(names); i++)
		if (strcmp(json_string_value(json_array_get(names, i)) ?: "", name) == 0)
			return true;
	return false;
}

/* The position behind the newest of the first n points that the peer has, or had; 0: none. */
static size_t behind_sent(const struct attempt *attempt, size_t n)
{
	const json_t *has = json_object_get(attempt->offered, "has");
	const char *last_sent = attempt->all->send->last_sent ?: "";

	for (; n > 0; n--) {
		const struct backup_point *point = attempt->catalogue.points[n - 1];

		if (is_own(attempt->all, point) &&
		    (is_listed(has, point->name) || strcmp(point->name, last_sent) == 0))
			break;
	}
	return n;
}

static size_t first_unsent(const struct attempt *attempt)
{
	return behind_sent(attempt, attempt->catalogue.n);
}

/* The point is at or behind that position. */
static bool is_missed(const struct attempt *attempt, const struct backup_point *point, size_t first)
{
	return is_own(attempt->all, point) && !point->for_replica &&
	       (first || point->at_ms >= attempt->all->send->since_ms);
}

static const struct backup_point *newest_point(const struct attempt *attempt)
{
	const json_t *has = json_object_get(attempt->offered, "has");

	for (size_t i = attempt->catalogue.n; i-- > 0;) {
		const struct backup_point *point = attempt->catalogue.points[i];

		if (is_own(attempt->all, point) &&
		    (is_listed(has, point->name) || backup_point_seems_good(point)))
			return point;
	}
	return NULL;
}

/* After a failover, the store may have backups that are older than points which the peer made. */
static size_t first_sendable(const struct attempt *attempt)
{
	size_t first = first_unsent(attempt), n = attempt->catalogue.n;

	while (n > first &&
	       strcmp(attempt->catalogue.points[n - 1]->from, attempt->all->send->place->key) != 0)
		n--;
	return n;
}

static void choose_older(struct attempt *attempt)
{
	const char *begun = json_string_value(json_object_get(attempt->offered, "begun")) ?: "";
	const struct sending *all = attempt->all;
	size_t first = first_unsent(attempt);

	for (size_t i = first_sendable(attempt); i < attempt->catalogue.n; i++) {
		const struct backup_point *point = attempt->catalogue.points[i];
		bool is_due = (is_own(all, point) && strcmp(point->name, begun) == 0) ||
			      (all->send->each_backup && is_missed(attempt, point, first));

		if (point == attempt->point)
			return;
		if (is_due && !is_listed(all->refused, point->name) &&
		    backup_point_seems_good(point)) {
			attempt->point = point;
			attempt->is_older = true;
			return;
		}
	}
}

/* A sender that died after its point had arrived has not named the backups before that one. */
static size_t first_untold(const struct attempt *attempt)
{
	const char *last_sent = attempt->all->send->last_sent ?: "";
	size_t first = first_unsent(attempt), before = first ? behind_sent(attempt, first - 1) : 0;

	if (before && strcmp(attempt->catalogue.points[before - 1]->name, last_sent) == 0)
		return before;
	return first;
}

static void note_skipped(const struct attempt *attempt)
{
	const json_t *has = json_object_get(attempt->offered, "has");
	size_t first = first_untold(attempt);

	for (size_t i = first; i < attempt->catalogue.n; i++) {
		const struct backup_point *point = attempt->catalogue.points[i];

		if (point->sequence < attempt->point->sequence && !is_listed(has, point->name) &&
		    is_missed(attempt, point, first))
			argv_add(&attempt->all->sent->skipped, point->name);
	}
}

/* A cluster must be able to run the VM, so it gets the clear data, and encrypts by its own key. */
static bool decrypts(const struct attempt *attempt)
{
	return !attempt->all->send->is_vault && backup_point_is_encrypted(attempt->point);
}

/* Each site encrypts a point in its own way, so a vault has other bytes of a received one. */
static bool may_be_base(const struct attempt *attempt, const struct backup_point *base)
{
	const struct backup_point *point = attempt->point;
	bool is_vault = attempt->all->send->is_vault;
	bool is_opaque = is_vault && backup_point_is_encrypted(point);

	if (is_vault ? !backup_encryption_equal(&base->encryption, &point->encryption)
		     : !backup_keys_open(base))
		return false;
	return is_listed(json_object_get(attempt->offered, is_opaque ? "encrypted_bases" : "bases"),
			 base->name) &&
	       !(is_opaque && *base->from) && backup_point_seems_good(base);
}

static bool knows_format_2(const struct attempt *attempt)
{
	return json_integer_value(json_object_get(attempt->offered, "format")) >= BACKUP_FORMAT;
}

/* No point is sent after a newer one, or the peer would take it for the newest. */
static int choose(struct attempt *attempt, struct buf *why)
{
	const struct backup_catalogue *catalogue = &attempt->catalogue;

	attempt->point = newest_point(attempt);
	if (!attempt->point)
		return backup_fail(why, -EBADMSG, "all backups in %s are damaged: create a new one",
				   attempt->all->vm_path);
	choose_older(attempt);
	if (attempt->all->send->is_vault && backup_point_is_encrypted(attempt->point) &&
	    !knows_format_2(attempt))
		return backup_fail(why, -EPROTONOSUPPORT, "the vault is too old for encrypted "
				   "backups: upgrade the package clusterd-vault there");
	for (size_t i = catalogue->n; !attempt->base && i-- > 0;)
		if (may_be_base(attempt, catalogue->points[i]))
			attempt->base = catalogue->points[i];
	return 0;
}

/* An image must not be smaller than the one that it is built on. */
static const struct backup_point *base_of(const struct attempt *attempt, size_t index)
{
	const struct backup_disk *disk = &attempt->point->disks[index];
	const struct backup_disk *before =
		attempt->base ? backup_point_disk(attempt->base, disk->target) : NULL;

	return before && before->size <= disk->size ? attempt->base : NULL;
}

static int get_clear(struct attempt *attempt, const struct backup_file *file, struct buf *ret,
		     struct buf *why)
{
	_cleanup_(buf_free) struct buf ignored = { 0 };
	int r = backup_point_get(attempt->point, file->name, file->sum.length, ret, why);

	/* The check notes the damage, so that the next order passes this point over. */
	if (r == -EBADMSG || r == -ENOENT)
		backup_sums_check_file(attempt->point, file->name, &attempt->working, &ignored);
	return r;
}

static int describe_in_clear(struct attempt *attempt, json_t *record, struct buf *why)
{
	json_object_del(record, "encryption");
	for (size_t i = 0; i < attempt->point->n_files; i++) {
		const struct backup_file *file = &attempt->point->files[i];
		_cleanup_(seal_wipe_buf) struct buf clear = { 0 };
		char sha256[BACKUP_SHA256_SIZE];
		int r;

		if (backup_point_disk_of(attempt->point, file))
			continue;
		r = get_clear(attempt, file, &clear, why);
		if (r < 0)
			return r;
		backup_sha256(buf_str(&clear), clear.len, sha256);
		json_object_update_new(
			json_object_get(json_object_get(record, "files"), file->name),
			json_pack("{sI ss}", "length", (json_int_t)clear.len, "sha256", sha256));
	}
	return 0;
}

/* The receiver sums its own images, so a plain point can be described in either format. */
static int describe(struct attempt *attempt, json_t **ret_wanted, struct buf *why)
{
	_cleanup_(json_decrefp) json_t *record = backup_point_json(attempt->point);
	int r = decrypts(attempt) ? describe_in_clear(attempt, record, why) : 0;
	json_t *disk;
	size_t i;

	if (!knows_format_2(attempt))
		json_object_set_new(record, "format", json_integer(1));
	json_array_foreach(json_object_get(record, "disks"), i, disk) {
		json_object_del(disk, "next");
		json_object_set_new(disk, "parent",
				    json_string(base_of(attempt, i) ? attempt->base->name : ""));
	}
	return r ?: ask_within(attempt, QUICK_ANSWER_MS,
			       json_pack("{ss ss sO}", "ask", "point", "name", attempt->point->name,
					 "record", record),
			       ret_wanted, why);
}

/* An image goes as extents, whatever the peer asks for. */
static bool is_wanted(const struct backup_point *point, const struct backup_file *file,
		      const json_t *wanted)
{
	return is_listed(json_object_get(wanted, "files"), file->name) &&
	       !backup_point_disk_of(point, file);
}

/* A check rewrites the record, which without the lock could undo that of a join. */
static int check_files(struct attempt *attempt, const json_t *wanted, struct buf *why)
{
	const struct backup_point *point = attempt->point;
	int r = 0;

	for (size_t i = 0; r == 0 && i < point->n_files; i++)
		if (is_wanted(point, &point->files[i], wanted))
			r = backup_sums_check_file(point, point->files[i].name, &attempt->working,
						   why);
	return r;
}

/* Chooses the point, and hears what the peer lacks of it. Only this much needs the lock. */
static int prepare(struct attempt *attempt, json_t **ret_wanted, struct buf *why)
{
	_cleanup_(closep) int lock = -1;
	int r = lock_points(attempt, &lock, why);

	if (r == 0)
		r = backup_catalogue_read(attempt->all->vm_path, &attempt->catalogue, why);
	if (r == 0)
		r = choose(attempt, why);
	if (r < 0)
		return r;
	hold(attempt);
	r = describe(attempt, ret_wanted, why);
	/* Such a point must not hold up all newer ones. A lack of space, for example, passes. */
	if (r == -EREMOTE && attempt->is_older &&
	    (strstr(buf_str(why), PEER_NAME_TAKEN) || strstr(buf_str(why), PEER_MALFORMED))) {
		json_array_append_new(attempt->all->refused, json_string(attempt->point->name));
		attempt->is_hopeful = true;
	}
	if (r < 0 || json_is_true(json_object_get(*ret_wanted, "had")))
		return r;
	r = check_files(attempt, *ret_wanted, why);
	for (size_t i = 0; r == 0 && i < attempt->point->n_disks; i++)
		r = (attempt->all->send->is_vault ? backup_delta_open_stored : backup_delta_open)(
			attempt->point, base_of(attempt, i), attempt->point->disks[i].target,
			&attempt->working, &attempt->deltas[i], why);
	return r;
}

/* ---------------------------------------------------------------- sending */

static int send_in_clear(const struct backup_point *point, const struct backup_file *file,
			 struct peer_stream *stream, struct buf *why)
{
	_cleanup_(seal_wipe_buf) struct buf clear = { 0 };
	int r = backup_point_get(point, file->name, file->sum.length, &clear, why);

	stream->size = clear.len;
	r = r ?: peer_stream_put(stream, &(struct backup_extent){ 0, clear.len, clear.data }, why);
	return r ?: peer_stream_end(stream, why);
}

static int send_files(struct attempt *attempt, const json_t *wanted, struct buf *why)
{
	const struct backup_point *point = attempt->point;
	int r = 0;

	for (size_t i = 0; r == 0 && i < point->n_files; i++) {
		const struct backup_file *file = &point->files[i];
		_cleanup_(freep) char *path = mem_printf("%s/%s", point->path, file->name);
		_cleanup_(peer_stream_free) struct peer_stream stream = {
			.line = attempt->line, .size = file->sum.length,
			.rate = attempt->all->send->rate
		};

		if (is_wanted(point, file, wanted))
			r = decrypts(attempt) ? send_in_clear(point, file, &stream, why)
					      : peer_stream_put_file(&stream, path, why);
	}
	return r;
}

static int send_disks(struct attempt *attempt, size_t first, uint64_t offset, struct buf *why)
{
	const struct backup_point *point = attempt->point;
	struct sending *all = attempt->all;
	uint64_t total = 0, left = 0;
	int r = 0;

	for (size_t i = 0; i < point->n_disks; i++) {
		total += backup_delta_bytes(attempt->deltas[i], 0);
		if (i >= first)
			left += backup_delta_bytes(attempt->deltas[i], i == first ? offset : 0);
	}
	all->total = total;
	all->done = total - left;
	for (size_t i = first; r == 0 && i < point->n_disks; i++, offset = 0) {
		_cleanup_(peer_stream_free) struct peer_stream stream = {
			attempt->line,
			decrypts(attempt) ? point->disks[i].size
					  : backup_point_image_size(point, &point->disks[i]),
			offset, all->send->rate
		};

		r = backup_delta_read(attempt->deltas[i], offset, peer_stream_put, &stream,
				      &attempt->reading, why);
		if (r == 0)
			r = peer_stream_end(&stream, why);
	}
	return r;
}

/* The sums are checked last, so that no damage until then gets a fresh sum at the peer. */
static int check_sums(struct attempt *attempt, struct buf *why)
{
	const struct backup_point *point = attempt->point;
	_cleanup_(freep) char *what =
		mem_printf("%s %s", point->name, attempt->base ? attempt->base->name : "");
	_cleanup_(closep) int lock = -1;
	int r = lock_points(attempt, &lock, why);

	/* A removal since the last check may have changed the images while they were read. */
	if (r == 0 && strcmp(what, attempt->all->checked) == 0)
		return backup_chain_check(point, why)
			       ?: attempt->base ? backup_chain_check(attempt->base, why) : 0;
	for (size_t i = 0; r == 0 && i < point->n_disks; i++)
		r = backup_delta_check(point, base_of(attempt, i), point->disks[i].target,
				       &attempt->working, why);
	if (r == 0)
		snprintf(attempt->all->checked, sizeof(attempt->all->checked), "%s", what);
	return r;
}

static int send_wanted(struct attempt *attempt, json_t *wanted, struct buf *why)
{
	_cleanup_(buf_free) struct buf damage = { 0 }, ignored = { 0 };
	json_int_t disk, offset;
	int r, checked;

	if (json_unpack(wanted, "{sI sI}", "disk", &disk, "offset", &offset) || disk < 0 ||
	    (size_t)disk > attempt->point->n_disks || offset < 0 || offset % 512)
		return backup_fail(why, -EPROTO,
				   "the peer requested a part that the restore point does not "
				   "have");
	r = send_files(attempt, wanted, why);
	if (r < 0)
		return r;
	r = send_disks(attempt, (size_t)disk, (uint64_t)offset, why);
	if (r < 0 && r != -EIO)
		return r;
	checked = check_sums(attempt, &damage);
	if (checked == -EBADMSG && r == 0)
		ask_within(attempt, QUICK_ANSWER_MS, json_pack("{ss}", "ask", "drop"), NULL,
			   &ignored);
	if (checked < 0) {
		buf_reset(why);
		return backup_fail(why, checked, "%s", buf_str(&damage));
	}
	/* On NFS, a join by another node ends the reading; and a line may not outlast the check. */
	attempt->is_hopeful = r == -EIO || attempt->line->error;
	if (r < 0)
		return r;
	return ask_within(attempt, peer_long_work_ms(attempt->point),
			  json_pack("{ss}", "ask", "commit"), NULL, why);
}

/* -EAGAIN: another attempt is due. */
static int try_once(struct sending *all, struct buf *why)
{
	_cleanup_(attempt_free) struct attempt attempt = {
		all, { on_moved, &attempt }, { on_working, &attempt }, { on_reading, &attempt }
	};
	_cleanup_(json_decrefp) json_t *wanted = NULL;
	int r = offer(&attempt, why);

	if (r == 0)
		r = prepare(&attempt, &wanted, why);
	if (r == 0 && !json_is_true(json_object_get(wanted, "had")))
		r = send_wanted(&attempt, wanted, why);
	if (r < 0)
		return attempt.is_hopeful ? -EAGAIN : r;
	attempt.base = NULL;
	hold(&attempt);
	note_skipped(&attempt);
	if (attempt.is_older && !all->send->each_backup)
		return backup_fail(why, -EAGAIN, "the peer keeps requesting older restore points");
	all->sent->has_newer = attempt.is_older;
	return backup_point_open(attempt.point->path, &all->sent->point, why);
}

void peer_sent_free(struct peer_sent *sent)
{
	backup_point_free(sent->point);
	argv_free(&sent->skipped);
}

int peer_send_point(const struct peer_send *send, struct peer_sent *ret, struct buf *why)
{
	_cleanup_(backup_vms_free) struct backup_vms vms = { 0 };
	_cleanup_(buf_free) struct buf failure = { 0 };
	_cleanup_(json_decrefp) json_t *refused = json_array();
	struct sending all = { send, .sent = ret, .refused = refused };
	int r = backup_store_check_mounted(send->store, why);

	if (r == 0)
		r = backup_store_list(send->store, &vms, why);
	if (r < 0)
		return r;
	if (!backup_vms_find(&vms, send->uuid))
		return backup_fail(why, -ENODATA, "%s has no backup of the VM", send->store);
	all.vm_path = backup_vms_find(&vms, send->uuid)->path;
	r = -EAGAIN;
	for (size_t i = 0; r == -EAGAIN && i < ATTEMPTS_MAX + json_array_size(refused); i++) {
		buf_reset(&failure);
		r = try_once(&all, &failure);
	}
	if (r < 0)
		return backup_fail(why, r, "%s", buf_str(&failure));
	ret->bytes = all.line_bytes;
	return 0;
}
