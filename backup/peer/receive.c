/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The receiver's side of the talk about one point: offer, point, data, commit (README.md). */
#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "backup/chain.h"
#include "backup/damage.h"
#include "backup/headers.h"
#include "backup/peer/arrival.h"
#include "backup/peer/long_work.h"
#include "backup/peer/serve_connection.h"
#include "backup/replica_file.h"
#include "backup/store.h"
#include "base/mem.h"
#include "base/text.h"
#include "file/file.h"

enum {
	OFFERED_MAX = 1000,
	COMMON_MAX = 8, /* each costs the reading of its chains */
	MAY_MS = 60 * 1000,
};

struct receipt {
	struct peer_visit *visit;
	const char *uuid;
	struct backup_replica replica;
	char *vm_path, *name;
	int senders_lock, lock;
	struct backup_catalogue catalogue;
	const struct backup_point *bases[COMMON_MAX];
	size_t n_bases;
	bool is_new;
};

static void receipt_release(struct receipt *receipt)
{
	backup_catalogue_free(&receipt->catalogue);
	closep(&receipt->lock);
	closep(&receipt->senders_lock);
}

static int malformed(struct buf *why, const char *what)
{
	return backup_fail(why, -EINVAL, PEER_MALFORMED "%s is not valid", what);
}

static int ask_handler(struct receipt *receipt, const char *ask, uint64_t timeout_ms,
		       struct buf *why)
{
	_cleanup_(json_decrefp) json_t *question = NULL, *answer = NULL;

	if (!receipt->visit->site->handler)
		return 0;
	question = json_pack("{ss ss}", "ask", ask, "uuid", receipt->uuid);
	answer = peer_handler_ask(receipt->visit, question, timeout_ms);
	if (json_is_true(json_object_get(answer, "ok")))
		return 0;
	return backup_fail(why, -ECANCELED, "%s",
			   json_string_value(json_object_get(answer, "text")) ?:
			   "the peer refused the request");
}

/* ---------------------------------------------------------------- the offer */

static bool is_same(const struct backup_point *point, uint64_t at_ms, uint64_t job,
		    const char *uuid)
{
	return point && !point->flaw && point->at_ms == at_ms && point->job == job &&
	       strcmp(point->uuid, uuid) == 0;
}

static bool can_bear_more(const struct backup_point *point)
{
	for (size_t i = 0; i < point->n_disks; i++) {
		_cleanup_(backup_chain_free) struct backup_chain chain = { 0 };
		_cleanup_(buf_free) struct buf why = { 0 };

		if (backup_chain_read(point, point->disks[i].target, &chain, &why) < 0 ||
		    chain.n == BACKUP_CHAIN_MAX)
			return false;
	}
	return true;
}

static json_t *answer_offer(struct receipt *receipt, json_t *points)
{
	_cleanup_(freep) char *begun =
		peer_arrival_begun(receipt->vm_path, receipt->visit->partner->key);
	json_t *has = json_array(), *bases = json_array(), *encrypted = json_array();
	const struct peer_site *site = receipt->visit->site;

	for (size_t i = 0; i < json_array_size(points) && json_array_size(has) < COMMON_MAX; i++) {
		const struct backup_point *point;
		json_int_t at_ms, job;
		const char *name;

		backup_progress_step(&receipt->visit->working, 0);
		if (json_unpack(json_array_get(points, i), "[s I I]", &name, &at_ms, &job) < 0)
			continue;
		point = backup_catalogue_find(&receipt->catalogue, name);
		if (!is_same(point, (uint64_t)at_ms, (uint64_t)job, receipt->uuid) ||
		    !backup_point_seems_good(point))
			continue;
		json_array_append_new(has, json_string(name));
		if (!can_bear_more(point) ||
		    (site->handler &&
		     !backup_encryption_equal(&point->encryption, &site->encryption)))
			continue;
		json_array_append_new(
			!site->handler && backup_point_is_encrypted(point) ? encrypted : bases,
			json_string(name));
		receipt->bases[receipt->n_bases++] = point;
	}
	return json_pack("{sb so so so ss* si}", "ok", true, "has", has, "bases", bases,
			 "encrypted_bases", encrypted, "begun", begun, "format", BACKUP_FORMAT);
}

static int take_offer(struct receipt *receipt, json_t *offer, struct buf *why)
{
	_cleanup_(json_decrefp) json_t *answer = NULL;
	struct peer_visit *visit = receipt->visit;
	json_t *points, *replica;
	const char *vm;
	int r;

	if (json_unpack(offer, "{ss ss so so}", "uuid", &receipt->uuid, "vm", &vm, "points",
			&points, "replica", &replica) < 0 ||
	    !backup_valid_uuid(receipt->uuid) || !text_valid_name(vm, BACKUP_NAME_MAX) ||
	    json_array_size(points) > OFFERED_MAX)
		return malformed(why, "offer");
	json_object_set_new(replica, "key", json_string(visit->partner->key));
	json_object_set_new(replica, "name", json_string(visit->partner->name));
	if (backup_replica_parse(replica, &receipt->replica) < 0)
		return malformed(why, "replica description");
	r = ask_handler(receipt, "may-receive", MAY_MS, why);
	if (r == 0)
		r = peer_admit(visit, vm, receipt->uuid, &receipt->vm_path, &receipt->senders_lock,
			       why);
	if (r < 0)
		return r;
	peer_tidy_backlog(visit, receipt->vm_path, receipt->replica.keep);
	r = peer_admit_lock(visit, receipt->vm_path, false, &receipt->lock, why);
	if (r < 0)
		return r;
	peer_mend_headers(visit, receipt->vm_path, BACKUP_MEND_REPAIR | BACKUP_MEND_UPKEEP);
	r = backup_catalogue_read(receipt->vm_path, &receipt->catalogue, why);
	if (r < 0)
		return r;
	answer = answer_offer(receipt, points);
	return peer_line_say(visit->line, answer, why);
}

/* ---------------------------------------------------------------- the record */

/* All disks that have a parent have the same, which is one of those that the offer has found. */
static bool disks_are_valid(const struct receipt *receipt, const struct backup_point *point,
			    const struct backup_point **base)
{
	for (size_t i = 0; i < point->n_disks; i++) {
		const struct backup_disk *disk = &point->disks[i], *before;

		if (disk->size > BACKUP_DISK_MAX || disk->size % 512)
			return false;
		if (!*disk->parent)
			continue;
		for (size_t k = 0; !*base && k < receipt->n_bases; k++)
			if (strcmp(receipt->bases[k]->name, disk->parent) == 0)
				*base = receipt->bases[k];
		before = *base ? backup_point_disk(*base, disk->target) : NULL;
		if (!before || strcmp((*base)->name, disk->parent) != 0 ||
		    before->size > disk->size ||
		    !backup_encryption_equal(&(*base)->encryption, &point->encryption))
			return false;
	}
	return true;
}

static int hear_point(struct receipt *receipt, struct backup_point **ret, struct buf *why)
{
	_cleanup_(json_decrefp) json_t *question = NULL;
	int r = peer_line_hear(receipt->visit->line, &question, why);
	const struct peer_site *site = receipt->visit->site;
	const char *ask, *name;
	json_t *record;

	if (r < 0)
		return r;
	if (json_unpack(question, "{ss ss so}", "ask", &ask, "name", &name, "record", &record) <
		    0 ||
	    strcmp(ask, "point") != 0 || !peer_arrival_valid_name(name))
		return malformed(why, "restore point name");
	receipt->name = mem_strdup(name);
	if (peer_arrival_parse(record, receipt->uuid, ret) < 0 ||
	    (site->handler && backup_point_is_encrypted(*ret)))
		return malformed(why, "restore point record");
	if (site->handler) {
		(*ret)->has_block_sums = site->has_block_sums;
		(*ret)->encryption = site->encryption;
	}
	return 0;
}

/* The record then says what this site knows, and how the images here are made. */
static void adopt(const struct receipt *receipt, struct backup_point *point)
{
	text_copy(point->from, sizeof(point->from), receipt->visit->partner->key);
	point->name = mem_strdup(receipt->name);
	point->sequence = backup_catalogue_next_sequence(&receipt->catalogue);
	point->kind = point->n_disks ? BACKUP_COMPARED : BACKUP_FULL;
	for (size_t i = 0; i < point->n_disks; i++) {
		point->disks[i].kind = *point->disks[i].parent ? BACKUP_COMPARED : BACKUP_FULL;
		if (!*point->disks[i].parent)
			point->kind = BACKUP_FULL;
	}
}

static json_t *identify(const struct backup_point *point, const struct backup_point *base)
{
	json_t *disks = json_array();

	for (size_t i = 0; i < point->n_disks; i++)
		json_array_append_new(disks, json_pack("[s I s]", point->disks[i].target,
						       (json_int_t)point->disks[i].size,
						       point->disks[i].parent));
	return json_pack("{ss ss sI sI so ss*}", "peer", point->from, "name", point->name, "at_ms",
			 (json_int_t)point->at_ms, "base_ms", (json_int_t)(base ? base->at_ms : 0),
			 "disks", disks, "key_id",
			 backup_point_is_encrypted(point) ? point->encryption.key_id : NULL);
}

/* ---------------------------------------------------------------- the data */

/* A vault takes nothing from a sender that would replace a file. */
static int note_replica(struct receipt *receipt, struct buf *why)
{
	if (!receipt->visit->site->handler)
		return 0;
	return backup_replica_write(receipt->vm_path, &receipt->replica, why);
}

/* These are the directory, the record and the small files, which may be copied from the base. */
static uint64_t bytes_beside_disks(const struct backup_point *point)
{
	uint64_t bytes = (point->n_files + 1) * PEER_ROOM_ENTRY + PEER_RECORD_MAX;

	for (size_t i = 0; i < point->n_files; i++)
		if (!backup_point_disk_of(point, &point->files[i]))
			bytes += point->files[i].sum.length;
	return bytes;
}

static int transfer(struct receipt *receipt, struct peer_arrival *arrival,
		    const struct backup_point *base, struct buf *why)
{
	_cleanup_(json_decrefp) json_t *files = peer_arrival_lacks(arrival, base), *last = NULL;
	_cleanup_(json_decrefp) json_t *wanted =
		json_pack("{sb sO sI sI}", "ok", true, "files", files, "disk",
			  (json_int_t)arrival->disk, "offset", (json_int_t)arrival->offset);
	int r = peer_line_say(arrival->line, wanted, why);

	if (r == 0)
		r = peer_arrival_fill(arrival, files, why);
	if (r == 0)
		r = peer_line_hear(arrival->line, &last, why);
	if (r == 0 && strcmp(json_string_value(json_object_get(last, "ask")) ?: "", "commit") != 0)
		return backup_fail(why, -EBADMSG, "the sender has withdrawn %s", receipt->name);
	return r;
}

static int commit(struct receipt *receipt, struct peer_arrival *arrival, const char *path,
		  struct buf *why)
{
	int r = peer_arrival_seal(arrival, why);

	if (r == 0)
		r = ask_handler(receipt, "may-receive", MAY_MS, why);
	if (r == 0)
		r = note_replica(receipt, why);
	if (r == 0 && (r = file_rename(arrival->point->path, path)) < 0)
		backup_fail_at(why, r, path);
	receipt->is_new = r == 0;
	return r;
}

static int take_point(struct receipt *receipt, struct buf *why)
{
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;
	_cleanup_(json_decrefp) json_t *what = NULL;
	const struct backup_point *base = NULL, *there;
	_cleanup_(freep) char *path = NULL;
	struct peer_arrival arrival;
	bool is_there;
	int r = hear_point(receipt, &point, why);

	if (r < 0)
		return r;
	path = mem_printf("%s/%s", receipt->vm_path, receipt->name);
	there = backup_catalogue_find(&receipt->catalogue, receipt->name);
	is_there = is_same(there, point->at_ms, point->job, receipt->uuid);
	/* A site sends only points that it has made, so this may be the sender's own directory. */
	if (is_there && !*there->from)
		return backup_fail(why, -EEXIST,
				   "the peer's backup store already has %s, but never received it: "
				   "if both sites use the same store, give each its own; if you "
				   "copied that backup there, create a new backup", receipt->name);
	if (is_there && backup_point_seems_good(there))
		return note_replica(receipt, why);
	if (lstat(path, &(struct stat){ 0 }) == 0)
		return backup_fail(why, -EEXIST,
				   PEER_NAME_TAKEN "%s, which is kept: create a new backup",
				   receipt->name);
	if (!disks_are_valid(receipt, point, &base))
		return malformed(why, "list of disks");
	r = peer_admit_one_more(receipt->vm_path, why);
	for (size_t i = 0; r == 0 && base && i < point->n_disks; i++)
		if (*point->disks[i].parent && *receipt->visit->site->encryption.key_id)
			r = backup_damage_check_tables(base, point->disks[i].target,
						       &receipt->visit->working, why);
	if (r < 0)
		return r;
	adopt(receipt, point);
	what = identify(point, base);
	arrival = (struct peer_arrival){ receipt->vm_path, point, what, receipt->visit->line,
					 &receipt->visit->working, receipt->visit->partner->room,
					 *receipt->visit->site->encryption.key_id };
	r = peer_arrival_begin(&arrival, why);
	if (r == 0)
		r = peer_room_take(arrival.room, bytes_beside_disks(point), arrival.line, why);
	if (r == 0)
		r = transfer(receipt, &arrival, base, why);
	if (r == 0)
		r = commit(receipt, &arrival, path, why);
	/* A handler may refuse only for a moment, which must not cost a transfer of days. */
	peer_arrival_end(&arrival, r < 0 && (r == arrival.line->error || r == -ECANCELED));
	return r;
}

/* The first standby disks take as long as a restore. */
static uint64_t standby_limit_ms(const struct receipt *receipt)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", receipt->vm_path, receipt->name);
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };

	backup_point_open(path, &point, &why);
	return peer_long_work_ms(point);
}

int peer_receive_point(struct peer_visit *visit, json_t *offer, struct buf *why)
{
	struct receipt receipt = { .visit = visit, .senders_lock = -1, .lock = -1 };
	_cleanup_(json_decrefp) json_t *answer = NULL;
	_cleanup_(buf_free) struct buf later = { 0 };
	int r = take_offer(&receipt, offer, why);

	if (r == 0)
		r = take_point(&receipt, why);
	receipt_release(&receipt);
	if (r == 0) {
		answer = json_pack("{sb sb}", "ok", true, "had", !receipt.is_new);
		peer_line_say(visit->line, answer, why);
		peer_line_linger(visit->line);
		if (ask_handler(&receipt, "received", standby_limit_ms(&receipt), &later) < 0)
			peer_visit_log(visit, "failed", buf_str(&later));
	}
	if (receipt.is_new)
		peer_tidy(visit, receipt.vm_path, receipt.name, receipt.replica.keep);
	free(receipt.vm_path);
	free(receipt.name);
	return r;
}
