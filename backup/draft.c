/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/draft.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "backup/chain.h"
#include "backup/remove.h"
#include "backup/store.h"
#include "base/mem.h"
#include "base/text.h"
#include "file/file.h"
#include "process/clock.h"

#define DRAFT BACKUP_DRAFT

enum { FORGOTTEN_S = 30 * 24 * 3600 };

int backup_vm_directory(const char *store, const char *name, const char *uuid, char **ret,
			struct buf *why)
{
	_cleanup_(backup_vms_free) struct backup_vms vms = { 0 };
	_cleanup_(freep) char *path = NULL;
	int r = backup_store_list(store, &vms, why);

	if (r < 0)
		return r;
	if (backup_vms_find(&vms, uuid)) {
		*ret = mem_strdup(backup_vms_find(&vms, uuid)->path);
		return 0;
	}
	path = mem_printf("%s/%s-%s", store, name, uuid);
	if (mkdir(path, 0700) < 0 && errno != EEXIST)
		return backup_fail_at(why, -errno, path);
	r = backup_is_directory(path) ? file_sync(store) : -ENOTDIR;
	if (r < 0)
		return backup_fail_at(why, r, path);
	*ret = steal_ptr(path);
	return 0;
}

static bool is_point_of_peer(const char *vm_path, const char *name)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", vm_path, name);
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };

	return backup_point_open(path, &point, &why) == 0 && *point->from;
}

/* Each site counts its own jobs, so a peer's point may have the name: then the next minute's. */
static void choose_point_name(const char *vm_path, uint64_t job, time_t at_s, char *ret,
			      size_t size)
{
	do {
		struct tm local = { 0 };
		char date[32];

		localtime_r(&at_s, &local);
		strftime(date, sizeof(date), "%Y-%m-%dT%H%M", &local);
		snprintf(ret, size, "%s-%" PRIu64, date, job);
		at_s += 60;
	} while (is_point_of_peer(vm_path, ret));
}

int backup_draft_make(const char *vm_path, uint64_t job, uint64_t at_ms, char **ret,
		      struct buf *why)
{
	_cleanup_(freep) char *stem = NULL, *path = NULL;
	char name[64];
	int r;

	choose_point_name(vm_path, job, (time_t)(at_ms / 1000), name, sizeof(name));
	stem = mem_printf("%s/" DRAFT "%s", vm_path, name);
	path = backup_path_unique(stem);
	r = mkdir(path, 0700) < 0 ? -errno : file_sync(vm_path);
	if (r < 0)
		return backup_fail_at(why, r, path);
	*ret = steal_ptr(path);
	return 0;
}

char *backup_draft_point_name(const char *name)
{
	size_t prefix = strlen(DRAFT);

	if (strncmp(name, DRAFT, prefix) != 0 || !text_valid_name(name + prefix, BACKUP_NAME_MAX))
		return NULL;
	return mem_strndup(name + prefix, strcspn(name + prefix, "."));
}

int backup_draft_keep(const char *vm_path, const char *name, struct buf *why)
{
	_cleanup_(backup_point_freep) struct backup_point *draft = NULL;
	_cleanup_(freep) char *final = backup_draft_point_name(name);
	_cleanup_(freep) char *from = mem_printf("%s/%s", vm_path, name);
	_cleanup_(freep) char *to = mem_printf("%s/%s", vm_path, final);
	_cleanup_(buf_free) struct buf failure = { 0 };
	int r = backup_is_directory(from) ? backup_point_read(from, &draft, &failure)
					  : backup_fail_at(&failure, -ENOENT, from);

	if (r == 0)
		r = backup_chain_check(draft, &failure);
	if (r == 0 && (r = file_rename(from, to)) < 0)
		backup_fail_at(&failure, r, to);
	/* Another node may have been first, or NFS has sent the request twice. */
	if (r < 0 && backup_is_directory(to) && file_sync(vm_path) == 0)
		return 0;
	return r < 0 ? backup_fail(why, r, "%s", buf_str(&failure)) : 0;
}

/* A node that was cut off may come here late, and must leave the drafts of later jobs alone. */
void backup_drafts_delete(const char *vm_path, uint64_t last_job,
			  const struct backup_progress *progress)
{
	_cleanup_(argv_free) struct argv names = { 0 };

	backup_directory_list(vm_path, &names);
	for (size_t i = 0; i < names.count; i++) {
		_cleanup_(freep) char *point = backup_draft_point_name(names.items[i]);
		_cleanup_(freep) char *path = mem_printf("%s/%s", vm_path, names.items[i]);
		const char *dash = point ? strrchr(point, '-') : NULL;
		struct stat st;
		uint64_t job;

		if (dash && lstat(path, &st) == 0 &&
		    (text_parse_uint(dash + 1, 0, last_job, &job) == 0 ||
		     st.st_mtime < (time_t)(clock_wall_ms() / 1000) - FORGOTTEN_S))
			backup_discard(path, progress);
	}
}
