/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/peer/room.h"

#include <errno.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "backup/peer/serve_connection.h"
#include "backup/replica_file.h"
#include "backup/store.h"
#include "base/mem.h"
#include "base/text.h"
#include "process/clock.h"

/* Files also come by hand, which only a count sees. */
enum { COUNT_EVERY_MS = 10 * 60 * 1000 };
enum { LEVELS = 2 }; /* below a VM's directory: points, and their files */

struct peer_room {
	const char *store, *owner, *key;
	uint64_t limit_bytes;
	/* These two add up to what is taken, modulo 2^64. A count changes only the second. */
	atomic_uint_fast64_t added, rest;
	atomic_uint_fast64_t count_ms; /* when the next count is due */
};

int peer_room_new(const char *store, const char *owner, const char *key, uint64_t limit_bytes,
		  struct peer_room **ret, struct buf *why)
{
	struct peer_room *room = mmap(NULL, sizeof(*room), PROT_READ | PROT_WRITE,
				      MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (room == MAP_FAILED)
		return backup_fail(why, -errno,
				   "cannot allocate shared memory: %s", strerror(errno));
	*room = (struct peer_room){ store, owner, key, limit_bytes };
	*ret = room;
	return 0;
}

/* ---------------------------------------------------------------- counting */

char *peer_room_owner(const char *vm_path)
{
	_cleanup_(freep) char *path = mem_printf("%s/" PEER_OWNER, vm_path);
	_cleanup_(buf_free) struct buf text = { 0 };

	if (backup_file_read(path, PEER_OWNER_MAX, &text) < 0)
		return NULL;
	return mem_strndup(buf_str(&text), strcspn(buf_str(&text), "\n"));
}

/* Lengths count, because some file systems tell of their blocks only seconds later. */
static uint64_t bytes_at(const char *path, int levels, struct peer_line *line)
{
	_cleanup_(argv_free) struct argv names = { 0 };
	uint64_t bytes;
	struct stat st;

	if (lstat(path, &st) < 0)
		return 0;
	bytes = st.st_size > PEER_ROOM_ENTRY ? (uint64_t)st.st_size : PEER_ROOM_ENTRY;
	if (!S_ISDIR(st.st_mode) || !levels)
		return bytes;
	if (line) {
		backup_progress_step(line->moved, 0);
		peer_line_alive(line);
	}
	backup_directory_list(path, &names);
	for (size_t i = 0; i < names.count; i++) {
		_cleanup_(freep) char *below = mem_printf("%s/%s", path, names.items[i]);

		bytes += bytes_at(below, levels - 1, line);
	}
	return bytes;
}

/* A first transfer has no replica file yet, and one that never ends must count, too. */
int peer_room_note_sender(const struct peer_room *room, const char *vm_path, struct buf *why)
{
	_cleanup_(freep) char *path = mem_printf("%s/" PEER_INCOMING "/" PEER_OWNER, vm_path);
	int r = room && room->key ? backup_file_write(path, room->key, strlen(room->key)) : 0;

	return r < 0 ? backup_fail_at(why, r, path) : 0;
}

static bool gets_points_from(const char *vm_path, const char *key)
{
	_cleanup_(freep) char *incoming = mem_printf("%s/" PEER_INCOMING, vm_path);
	_cleanup_(freep) char *sender = peer_room_owner(incoming);
	_cleanup_(buf_free) struct buf ignored = { 0 };
	struct backup_replica replica;

	return (sender && strcmp(sender, key) == 0) ||
	       (backup_replica_read(vm_path, &replica, &ignored) == 0 &&
		strcmp(replica.key, key) == 0);
}

static bool entry_came_from(const char *path, const char *name, const char *key)
{
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;
	_cleanup_(buf_free) struct buf ignored = { 0 };

	if (*name == '.')
		return strcmp(name, PEER_INCOMING) == 0 ||
		       strncmp(name, PEER_ARRIVING, strlen(PEER_ARRIVING)) == 0;
	return backup_point_open(path, &point, &ignored) == 0 && strcmp(point->from, key) == 0;
}

static uint64_t bytes_from(const char *vm_path, const char *key, struct peer_line *line)
{
	_cleanup_(argv_free) struct argv names = { 0 };
	uint64_t bytes = PEER_ROOM_ENTRY;

	backup_directory_list(vm_path, &names);
	for (size_t i = 0; i < names.count; i++) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", vm_path, names.items[i]);

		if (entry_came_from(path, names.items[i], key))
			bytes += bytes_at(path, LEVELS - 1, line);
	}
	return bytes;
}

static int count_usage(const char *store, const char *owner, const char *key,
		       struct peer_line *line, struct peer_usage *ret, struct buf *why)
{
	_cleanup_(backup_vms_free) struct backup_vms vms = { 0 };
	struct peer_usage usage = { 0 };
	int r = backup_store_list(store, &vms, why);

	if (r < 0)
		return r;
	for (size_t i = 0; i < vms.n; i++) {
		const char *path = vms.items[i].path;
		_cleanup_(freep) char *name = key ? NULL : peer_room_owner(path);

		if (key ? !gets_points_from(path, key) : !name || strcmp(name, owner) != 0)
			continue;
		usage.bytes += key ? bytes_from(path, key, line) : bytes_at(path, LEVELS, line);
		usage.vms++;
	}
	*ret = usage;
	return 0;
}

int peer_room_count(const char *store, const char *owner, struct peer_line *line,
		    struct peer_usage *ret, struct buf *why)
{
	return count_usage(store, owner, NULL, line, ret, why);
}

/* ---------------------------------------------------------------- deciding */

/* What others add during the count may be counted twice, until the next one. */
static int count_and_take(struct peer_room *room, struct peer_usage more, struct peer_line *line,
			  struct buf *why)
{
	char limit[TEXT_QUANTITY_SIZE];
	struct peer_usage usage = { 0 };
	uint64_t added = room->added;
	int r = count_usage(room->store, room->owner, room->key, line, &usage, why);

	if (r < 0)
		return r;
	room->rest = usage.bytes - added;
	room->count_ms = clock_ms() + COUNT_EVERY_MS;
	if (more.vms && usage.vms >= PEER_ROOM_VMS_MAX)
		return backup_fail(why, -EMLINK,
				   "the %s has reached its limit of %d VMs from %s: delete the "
				   "directories of former VMs there",
				   room->key ? "store" : "vault", PEER_ROOM_VMS_MAX, room->owner);
	if (room->key && usage.bytes + more.bytes > room->limit_bytes)
		return backup_fail(why, -EDQUOT,
				   "the other site limits the restore points of %s to %s, and this "
				   "one does not fit: remove some there, or raise the limit there "
				   "with clusterctl peer add --room SIZE",
				   room->owner, text_format_bytes(limit, room->limit_bytes));
	if (usage.bytes + more.bytes > room->limit_bytes)
		return backup_fail(why, -EDQUOT,
				   "the vault limits %s to %s, and this backup does not fit: check "
				   "clusterd-vault list there, and raise the limit with "
				   "clusterd-vault setup --room %s=SIZE",
				   room->owner, text_format_bytes(limit, room->limit_bytes),
				   room->owner);
	room->added += more.bytes;
	return 0;
}

int peer_room_take(struct peer_room *room, uint64_t bytes, struct peer_line *line, struct buf *why)
{
	if (!room || !bytes)
		return 0;
	if (clock_ms() < room->count_ms &&
	    (room->added += bytes) + room->rest <= room->limit_bytes)
		return 0;
	return count_and_take(room, (struct peer_usage){ bytes, 0 }, line, why);
}

int peer_room_check(struct peer_room *room, struct peer_line *line, struct buf *why)
{
	return room ? count_and_take(room, (struct peer_usage){ 0 }, line, why) : 0;
}

int peer_room_admit(struct peer_room *room, const char *uuid, struct peer_line *line,
		    struct buf *why)
{
	/* The directory, its owner, and .incoming, with a lock in each of the two. */
	const struct peer_usage empty = { 5 * PEER_ROOM_ENTRY, 1 };
	_cleanup_(backup_vms_free) struct backup_vms vms = { 0 };
	int r = room ? backup_store_list(room->store, &vms, why) : 0;

	if (!room || r < 0 || backup_vms_find(&vms, uuid))
		return r;
	return count_and_take(room, empty, line, why);
}
