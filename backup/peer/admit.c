/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides which directory of the store a partner may add to, and how much. */
#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "backup/draft.h"
#include "backup/peer/serve_connection.h"
#include "backup/replica_file.h"
#include "backup/store.h"
#include "base/mem.h"
#include "file/file.h"
#include "process/clock.h"

/* A sender whose line was cut in silence keeps its lock for PEER_PATIENCE_MS. */
enum { LOCK_WAIT_MS = PEER_PATIENCE_MS + 60000, LOCK_RETRY_MS = 100 };
enum { ENTRIES_MAX = 20000, RECORDS_BYTES_MAX = 128 << 20 };

int peer_admit_lock(struct peer_visit *visit, const char *path, bool is_exclusive, int *ret_fd,
		    struct buf *why)
{
	enum backup_lock kind = is_exclusive ? BACKUP_LOCK_EXCLUSIVE : BACKUP_LOCK_SHARED;
	uint64_t end_ms = clock_ms() + LOCK_WAIT_MS;
	size_t before = why->len;
	int r;

	while ((r = backup_lock(path, kind, ret_fd, why)) == -EBUSY && clock_until(end_ms) &&
	       !visit->line->error) {
		buf_truncate(why, before);
		backup_progress_step(&visit->working, 0);
		clock_sleep(LOCK_RETRY_MS);
	}
	return r;
}

int peer_admit_one_more(const char *path, struct buf *why)
{
	_cleanup_(argv_free) struct argv names = { 0 };
	int r = backup_directory_list(path, &names);
	uint64_t bytes = 0;

	if (r < 0)
		return backup_fail_at(why, r, path);
	for (size_t i = 0; i < names.count; i++) {
		_cleanup_(freep) char *record =
			mem_printf("%s/%s/" BACKUP_RECORD, path, names.items[i]);
		struct stat st;

		bytes += lstat(record, &st) == 0 ? (uint64_t)st.st_size : 0;
	}
	if (names.count < ENTRIES_MAX && bytes < RECORDS_BYTES_MAX)
		return 0;
	return backup_fail(
		why, -EMLINK,
		"%s has reached its limit of %d entries or %d MiB of metadata: send less often, or "
		"keep fewer restore points",
		path, ENTRIES_MAX, RECORDS_BYTES_MAX >> 20);
}

/* In a vault, the first cluster that sends a VM owns its directory. */
static int check_owner(const struct peer_visit *visit, const char *vm_path, struct buf *why)
{
	_cleanup_(freep) char *path = mem_printf("%s/" PEER_OWNER, vm_path);
	_cleanup_(freep) char *own = mem_printf("%s\n", visit->partner->name);
	_cleanup_(buf_free) struct buf owner = { 0 };
	int r = backup_file_read(path, PEER_OWNER_MAX, &owner);

	if (r == -ENOENT)
		r = backup_file_write(path, own, strlen(own));
	else if (r == 0 && strcmp(buf_str(&owner), own) != 0)
		return backup_fail(
			why, -EPERM,
			"the vault already has a VM with this UUID from another cluster: if both "
			"clusters are yours, accept them on the vault under one name");
	return r < 0 ? backup_fail_at(why, r, path) : 0;
}

/* At a cluster, a VM's points come from one peer for as long as that is one. */
static int check_source(const struct peer_visit *visit, const char *vm_path, struct buf *why)
{
	_cleanup_(buf_free) struct buf ignored = { 0 };
	struct backup_replica replica;

	if (backup_replica_read(vm_path, &replica, &ignored) < 0 ||
	    strcmp(replica.key, visit->partner->key) == 0)
		return 0;
	for (size_t i = 0; i < visit->site->n_partners; i++)
		if (strcmp(replica.key, visit->site->partners[i].key) == 0)
			return backup_fail(why, -EPERM,
					   "the other site receives this VM from another peer: if "
					   "that peer no longer sends it, delete "
					   "%s/" BACKUP_REPLICA_FILE " at the other site", vm_path);
	return 0;
}

/* The store's lock sees to it that no second directory of a uuid hides the first. */
static int find_directory(struct peer_visit *visit, const char *name, const char *uuid, char **ret,
			  struct buf *why)
{
	_cleanup_(backup_vms_free) struct backup_vms vms = { 0 };
	const char *store = visit->partner->store;
	_cleanup_(closep) int lock = -1;
	int r;

	if (!*store)
		return backup_fail(why, -ENOENT,
				   "the peer has no backup store, or its node cannot reach the "
				   "store");
	r = backup_store_check_mounted(store, why);
	if (r == 0)
		r = peer_admit_lock(visit, store, true, &lock, why);
	if (r == 0)
		r = backup_store_list(store, &vms, why);
	if (r == 0 && !backup_vms_find(&vms, uuid))
		r = peer_admit_one_more(store, why);
	if (r == 0)
		r = backup_vm_directory(store, name, uuid, ret, why);
	if (r < 0)
		return r;
	return visit->site->handler ? check_source(visit, *ret, why)
				    : check_owner(visit, *ret, why);
}

int peer_admit(struct peer_visit *visit, const char *name, const char *uuid, char **ret,
	       int *ret_fd, struct buf *why)
{
	_cleanup_(freep) char *vm_path = NULL, *incoming = NULL;
	_cleanup_(closep) int lock = -1;
	const struct peer_site *site = visit->site;
	int r = site->may_receive ? site->may_receive(site->context, why) : 0;

	if (r == 0)
		r = peer_room_admit(visit->partner->room, uuid, visit->line, why);
	if (r == 0)
		r = find_directory(visit, name, uuid, &vm_path, why);
	if (r < 0)
		return r;
	incoming = mem_printf("%s/" PEER_INCOMING, vm_path);
	if (mkdir(incoming, 0700) < 0 && errno != EEXIST)
		return backup_fail_at(why, -errno, incoming);
	if (!backup_is_directory(incoming))
		return backup_fail_at(why, -ENOTDIR, incoming);
	r = peer_admit_lock(visit, incoming, true, &lock, why);
	if (r == 0)
		r = peer_room_note_sender(visit->partner->room, vm_path, why);
	if (r < 0)
		return r;
	*ret = steal_ptr(vm_path);
	*ret_fd = lock;
	lock = -1;
	return 0;
}
