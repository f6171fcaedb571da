/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vault/expire.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/batch.h"
#include "backup/chain.h"
#include "backup/peer/records.h"
#include "backup/remove.h"
#include "base/mem.h"
#include "base/text.h"
#include "file/file.h"

#define DAY_MS (UINT64_C(24) * 3600 * 1000)

/* A point that was copied here by hand has no arrival, and so starts no other one's days. */
static bool choose(const struct backup_catalogue *catalogue, uint64_t limit_ms,
		   struct backup_candidate *candidates)
{
	uint64_t replaced_ms = UINT64_MAX;
	bool has_good = false, any_goes = false;

	for (size_t i = catalogue->n; i-- > 0;) {
		const struct backup_point *point = catalogue->points[i];

		candidates[i].is_kept = point->flaw || replaced_ms >= limit_ms ||
					point->arrived_ms >= limit_ms;
		any_goes |= !candidates[i].is_kept;
		has_good = has_good || backup_point_seems_good(point);
		if (has_good && point->arrived_ms)
			replaced_ms = point->arrived_ms;
	}
	return any_goes;
}

/* Without the lock this only looks; 1: there is something to remove. */
static int expire_points(const char *vm_path, uint64_t limit_ms, bool has_lock, struct buf *why)
{
	_cleanup_(backup_catalogue_free) struct backup_catalogue catalogue = { 0 };
	_cleanup_(freep) struct backup_candidate *candidates = NULL;
	_cleanup_(argv_free) struct argv gone = { 0 };
	int r = backup_catalogue_read(vm_path, &catalogue, why);

	if (r < 0)
		return r;
	candidates = mem_new_array(struct backup_candidate, catalogue.n);
	if (!choose(&catalogue, limit_ms, candidates))
		return 0;
	if (!has_lock)
		return 1;
	r = backup_remove_batch(&catalogue, candidates, NULL, why);
	backup_catalogue_gone(&catalogue, &gone);
	for (size_t i = 0; i < gone.count; i++)
		fprintf(stderr, "%s/%s has expired and was removed\n", vm_path, gone.items[i]);
	return r;
}

static int expire_vm(const char *vm_path, uint64_t limit_ms, struct buf *why)
{
	_cleanup_(buf_free) struct buf unfinished = { 0 };
	_cleanup_(closep) int lock = -1;
	int r = expire_points(vm_path, limit_ms, false, why);

	if (r <= 0)
		return r;
	r = backup_lock(vm_path, BACKUP_LOCK_EXCLUSIVE, &lock, why);
	if (r < 0)
		return r;
	backup_remove_finish(vm_path, NULL, &unfinished);
	return expire_points(vm_path, limit_ms, true, why);
}

/* UINT64_MAX: it is no file of records. */
static uint64_t arrival_of(const char *directory, const char *name)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", directory, name);
	struct stat st;

	if (!text_valid_name(name, BACKUP_NAME_MAX) || lstat(path, &st) < 0 || !S_ISREG(st.st_mode))
		return UINT64_MAX;
	return (uint64_t)st.st_mtime * 1000;
}

static void expire_records(const char *directory, uint64_t limit_ms)
{
	_cleanup_(argv_free) struct argv names = { 0 };
	uint64_t last_ms = 0; /* of the newest one that came before the limit */

	backup_directory_list(directory, &names);
	for (size_t i = 0; i < names.count; i++) {
		uint64_t at_ms = arrival_of(directory, names.items[i]);

		if (at_ms < limit_ms && at_ms > last_ms)
			last_ms = at_ms;
	}
	for (size_t i = 0; i < names.count; i++) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", directory, names.items[i]);

		if (arrival_of(directory, names.items[i]) < last_ms && unlink(path) == 0)
			fprintf(stderr, "%s has expired and was removed\n", path);
	}
}

void vault_expire(const char *store, uint32_t days, uint64_t now_ms)
{
	_cleanup_(backup_vms_free) struct backup_vms vms = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };
	/* The limit moves once a day, because each removal of the oldest point rewrites a disk. */
	uint64_t today = now_ms / DAY_MS, limit_ms = today > days ? (today - days) * DAY_MS : 0;

	if (backup_store_list(store, &vms, &why) < 0)
		fprintf(stderr, "old restore points were not removed: %s\n", buf_str(&why));
	for (size_t i = 0; i < vms.n; i++) {
		int r;

		buf_reset(&why);
		r = expire_vm(vms.items[i].path, limit_ms, &why);
		if (r < 0 && r != -EBUSY)
			fprintf(stderr, "old restore points of %s were not removed: %s\n",
				vms.items[i].name, buf_str(&why));
		if (!strncmp(vms.items[i].name, PEER_RECORDS_PREFIX, strlen(PEER_RECORDS_PREFIX)))
			expire_records(vms.items[i].path, limit_ms);
	}
}
