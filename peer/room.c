/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "peer/room.h"

#include <errno.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "backup/store.h"
#include "base/mem.h"
#include "base/text.h"
#include "peer/visit.h"
#include "process/clock.h"

/* Files also come by hand, which only a count sees. */
enum { COUNT_EVERY_MS = 10 * 60 * 1000 };
enum { LEVELS = 2 }; /* below a VM's directory: points, and their files */

struct peer_room {
	const char *store, *owner;
	uint64_t limit_bytes;
	/* These two add up to what is taken, modulo 2^64. A count changes only the second. */
	atomic_uint_fast64_t added, rest;
	atomic_uint_fast64_t count_ms; /* when the next count is due */
};

int peer_room_new(const char *store, const char *owner, uint64_t limit_bytes,
		  struct peer_room **ret, struct buf *why)
{
	struct peer_room *room = mmap(NULL, sizeof(*room), PROT_READ | PROT_WRITE,
				      MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (room == MAP_FAILED)
		return backup_fail(why, -errno, "no memory can be shared: %s", strerror(errno));
	*room = (struct peer_room){ store, owner, limit_bytes };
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

int peer_room_count(const char *store, const char *owner, struct peer_line *line,
		    struct peer_usage *ret, struct buf *why)
{
	_cleanup_(backup_vms_free) struct backup_vms vms = { 0 };
	struct peer_usage usage = { 0 };
	int r = backup_store_list(store, &vms, why);

	if (r < 0)
		return r;
	for (size_t i = 0; i < vms.n; i++) {
		_cleanup_(freep) char *name = peer_room_owner(vms.items[i].path);

		if (!name || strcmp(name, owner) != 0)
			continue;
		usage.bytes += bytes_at(vms.items[i].path, LEVELS, line);
		usage.vms++;
	}
	*ret = usage;
	return 0;
}

/* ---------------------------------------------------------------- deciding */

/* What others add during the count may be counted twice, until the next one. */
static int count_and_take(struct peer_room *room, struct peer_usage more, struct peer_line *line,
			  struct buf *why)
{
	char limit[TEXT_QUANTITY_SIZE];
	struct peer_usage usage = { 0 };
	uint64_t added = room->added;
	int r = peer_room_count(room->store, room->owner, line, &usage, why);

	if (r < 0)
		return r;
	room->rest = usage.bytes - added;
	room->count_ms = clock_ms() + COUNT_EVERY_MS;
	if (more.vms && usage.vms >= PEER_ROOM_VMS_MAX)
		return backup_fail(why, -EMLINK,
				   "the vault has %d VMs of %s, which is its limit: delete the "
				   "directories of former VMs there",
				   PEER_ROOM_VMS_MAX, room->owner);
	if (usage.bytes + more.bytes > room->limit_bytes)
		return backup_fail(why, -EDQUOT,
				   "the vault gives %s %s of room, and this does not fit: see "
				   "clusterd-vault list there, and give more with clusterd-vault "
				   "setup --room %s=SIZE",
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
