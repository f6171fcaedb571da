/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vault/expire.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/batch.h"
#include "backup/candidate.h"
#include "backup/chain.h"
#include "backup/headers.h"
#include "backup/peer/records.h"
#include "backup/remove.h"
#include "base/mem.h"
#include "base/text.h"
#include "file/file.h"

struct expiry {
	uint64_t limit_ms, now_ms;
	struct retention retention;
};

/* An arrival in the future is from a wrong clock, and must not use a period up. */
static struct backup_candidate candidate_at(const struct expiry *expiry, uint64_t arrived_ms)
{
	return (struct backup_candidate){ backup_local_seconds(arrived_ms),
					  arrived_ms && arrived_ms <= expiry->now_ms };
}

/* A point that was copied here by hand has no arrival, and so starts no other one's days. */
static bool choose(const struct backup_catalogue *catalogue, const struct expiry *expiry,
		   struct backup_candidate *candidates)
{
	uint64_t replaced_ms = UINT64_MAX;
	bool has_good = false, any_goes = false;

	for (size_t i = catalogue->n; i-- > 0;) {
		const struct backup_point *point = catalogue->points[i];

		candidates[i] = candidate_at(expiry, point->arrived_ms);
		candidates[i].is_kept = point->flaw || replaced_ms >= expiry->limit_ms ||
					point->arrived_ms >= expiry->limit_ms;
		/* To read the chains of thousands of young points each hour would take too long. */
		if (!candidates[i].is_kept)
			candidates[i].is_good &= backup_point_seems_good(point);
		has_good = has_good || backup_point_seems_good(point);
		if (has_good && point->arrived_ms)
			replaced_ms = point->arrived_ms;
	}
	backup_keep_firsts(&expiry->retention, candidates, catalogue->n);
	/* A backup by hand, which a VM's owner may ask for, takes no scheduled one's period. */
	for (size_t i = 0; i < catalogue->n; i++)
		candidates[i].is_good &= !catalogue->points[i]->by_hand;
	backup_keep_firsts(&expiry->retention, candidates, catalogue->n);
	for (size_t i = 0; i < catalogue->n; i++)
		any_goes |= !candidates[i].is_kept;
	return any_goes;
}

/* Without the lock this only looks; 1: there is something to remove. */
static int expire_points(const char *vm_path, const struct expiry *expiry, bool has_lock,
			 struct buf *why)
{
	_cleanup_(backup_catalogue_free) struct backup_catalogue catalogue = { 0 };
	_cleanup_(freep) struct backup_candidate *candidates = NULL;
	_cleanup_(argv_free) struct argv gone = { 0 };
	int r = backup_catalogue_read(vm_path, &catalogue, why);

	if (r < 0)
		return r;
	candidates = mem_new_array(struct backup_candidate, catalogue.n);
	if (!choose(&catalogue, expiry, candidates))
		return 0;
	if (!has_lock)
		return 1;
	r = backup_remove_batch(&catalogue, candidates, NULL, why);
	backup_catalogue_gone(&catalogue, &gone);
	for (size_t i = 0; i < gone.count; i++)
		fprintf(stderr, "%s/%s has expired and was removed\n", vm_path, gone.items[i]);
	return r;
}

static int expire_vm(const char *vm_path, const struct expiry *expiry, struct buf *why)
{
	_cleanup_(buf_free) struct buf unfinished = { 0 };
	_cleanup_(argv_free) struct argv said = { 0 };
	_cleanup_(closep) int lock = -1;
	int r = expire_points(vm_path, expiry, false, why);

	if (r <= 0)
		return r;
	r = backup_lock(vm_path, BACKUP_LOCK_EXCLUSIVE, &lock, why);
	if (r < 0)
		return r;
	backup_headers_mend(vm_path, BACKUP_MEND_REPAIR | BACKUP_MEND_UPKEEP, NULL, &said);
	for (size_t i = 0; i < said.count; i++)
		fprintf(stderr, "%s: %s\n", vm_path, said.items[i]);
	backup_remove_finish(vm_path, NULL, &unfinished);
	return expire_points(vm_path, expiry, true, why);
}

uint64_t vault_records_arrival(const char *directory, const char *name)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", directory, name);
	struct stat st;

	if (!text_valid_name(name, BACKUP_NAME_MAX) || lstat(path, &st) < 0 || !S_ISREG(st.st_mode))
		return UINT64_MAX;
	return (uint64_t)st.st_mtime * 1000;
}

struct records_file {
	const char *name;
	uint64_t at_ms;
};

static int compare_arrivals(const void *one, const void *other)
{
	const struct records_file *a = one, *b = other;

	return a->at_ms < b->at_ms ? -1 : a->at_ms > b->at_ms;
}

static void expire_records(const char *directory, const struct expiry *expiry)
{
	_cleanup_(freep) struct backup_candidate *candidates = NULL;
	_cleanup_(freep) struct records_file *files = NULL;
	_cleanup_(argv_free) struct argv names = { 0 };
	uint64_t last_ms = 0; /* of the newest one that came before the limit */
	size_t n = 0;

	backup_directory_list(directory, &names);
	files = mem_new_array(struct records_file, names.count);
	candidates = mem_new_array(struct backup_candidate, names.count);
	for (size_t i = 0; i < names.count; i++) {
		uint64_t at_ms = vault_records_arrival(directory, names.items[i]);

		if (at_ms != UINT64_MAX)
			files[n++] = (struct records_file){ names.items[i], at_ms };
		if (at_ms < expiry->limit_ms && at_ms > last_ms)
			last_ms = at_ms;
	}
	qsort(files, n, sizeof(*files), compare_arrivals);
	for (size_t i = 0; i < n; i++)
		candidates[i] = candidate_at(expiry, files[i].at_ms);
	backup_keep_firsts(&expiry->retention, candidates, n);
	for (size_t i = 0; i < n; i++) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", directory, files[i].name);

		if (!candidates[i].is_kept && files[i].at_ms < last_ms && unlink(path) == 0)
			fprintf(stderr, "%s has expired and was removed\n", path);
	}
}

void vault_expire(const struct vault_settings *settings, uint64_t now_ms)
{
	_cleanup_(backup_vms_free) struct backup_vms vms = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };
	/* The limit moves once a day, so that frequent points are merged in one pass. */
	uint64_t today = now_ms / VAULT_DAY_MS, days = settings->days;
	struct expiry expiry = { today > days ? (today - days) * VAULT_DAY_MS : 0, now_ms };

	if (settings->keep && retention_parse(settings->keep, &expiry.retention) < 0)
		return;
	if (backup_store_list(settings->directory, &vms, &why) < 0)
		fprintf(stderr, "old restore points were not removed: %s\n", buf_str(&why));
	for (size_t i = 0; i < vms.n; i++) {
		int r;

		buf_reset(&why);
		r = expire_vm(vms.items[i].path, &expiry, &why);
		if (r < 0 && r != -EBUSY)
			fprintf(stderr, "old restore points of %s were not removed: %s\n",
				vms.items[i].name, buf_str(&why));
		if (!strncmp(vms.items[i].name, PEER_RECORDS_PREFIX, strlen(PEER_RECORDS_PREFIX)))
			expire_records(vms.items[i].path, &expiry);
	}
}
