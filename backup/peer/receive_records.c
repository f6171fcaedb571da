/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A vault takes a file of a cluster's records (records.h). */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/peer/records.h"
#include "backup/peer/serve_connection.h"
#include "backup/peer/stream.h"
#include "backup/sums.h"
#include "base/mem.h"
#include "base/text.h"
#include "file/file.h"

/* The part of cluster-NAME-UUID before the uuid, for the caller to free; NULL: it is not so. */
static char *stem_of(const char *directory)
{
	size_t len = strlen(directory), prefix = strlen(PEER_RECORDS_PREFIX);

	if (!text_valid_name(directory, BACKUP_NAME_MAX) || len <= prefix + BACKUP_UUID_LEN + 1 ||
	    strncmp(directory, PEER_RECORDS_PREFIX, prefix) != 0 ||
	    directory[len - BACKUP_UUID_LEN - 1] != '-' ||
	    !backup_valid_uuid(directory + len - BACKUP_UUID_LEN))
		return NULL;
	return mem_strndup(directory, len - BACKUP_UUID_LEN - 1);
}

static int say_ok(struct peer_visit *visit, bool had, struct buf *why)
{
	_cleanup_(json_decrefp) json_t *answer = json_pack("{sb sb}", "ok", true, "had", had);

	return peer_line_say(visit->line, answer, why);
}

/* Its time starts the days of the file before it, and the sender chooses that of the last write. */
static int put_in_place(const char *part, const char *path)
{
	if (utimensat(AT_FDCWD, part, NULL, AT_SYMLINK_NOFOLLOW) < 0)
		return -errno;
	return file_sync(part) ?: file_rename(part, path);
}

static int take_file(struct peer_visit *visit, const char *directory, const char *path,
		     uint64_t length, const char *sha256, struct buf *why)
{
	_cleanup_(freep) char *part = mem_printf("%s/" PEER_INCOMING "/records", directory);
	_cleanup_(peer_stream_free) struct peer_stream stream = {
		visit->line, length, .room = visit->partner->room
	};
	int r = peer_admit_one_more(directory, why);
	struct backup_sum sum;

	unlink(part);
	if (r == 0)
		r = peer_room_take(stream.room, PEER_ROOM_ENTRY + length, visit->line, why);
	if (r == 0)
		r = say_ok(visit, false, why);
	if (r == 0)
		r = peer_stream_get_file(&stream, part, why);
	if (r < 0)
		return r;
	if (backup_sum_file(part, &visit->working, &sum) < 0 || strcmp(sum.sha256, sha256) != 0)
		r = backup_fail(why, -EBADMSG, "the file does not match its checksum");
	else if ((r = put_in_place(part, path)) < 0)
		backup_fail_at(why, r, path);
	unlink(part);
	if (r < 0)
		return r;
	peer_visit_log(visit, "sent", path);
	return say_ok(visit, false, why);
}

int peer_receive_records(struct peer_visit *visit, json_t *question, struct buf *why)
{
	_cleanup_(freep) char *stem = NULL, *directory = NULL, *path = NULL;
	_cleanup_(closep) int lock = -1;
	const char *wanted, *name, *sha256;
	struct backup_sum sum;
	json_int_t length;
	int r;

	if (visit->site->handler)
		return backup_fail(why, -EOPNOTSUPP,
				   "the peer is a cluster, and only vaults accept backups of "
				   "cluster records");
	if (json_unpack(question, "{ss ss sI ss}", "directory", &wanted, "name", &name, "length",
			&length, "sha256", &sha256) < 0 ||
	    !(stem = stem_of(wanted)) || !text_valid_name(name, BACKUP_NAME_MAX))
		return backup_fail(why, -EINVAL,
				   "the name of the file or its directory is not valid");
	if (length < 0 || length > PEER_RECORDS_MAX)
		return backup_fail(why, -EFBIG,
				   "a backup of cluster records must not exceed %d MiB",
				   PEER_RECORDS_MAX >> 20);
	r = peer_admit(visit, stem, wanted + strlen(stem) + 1, &directory, &lock, why);
	if (r < 0)
		return r;
	path = mem_printf("%s/%s", directory, name);
	r = backup_sum_file(path, &visit->working, &sum);
	if (r == -ENOENT)
		return take_file(visit, directory, path, (uint64_t)length, sha256, why);
	if (r == 0 && strcmp(sum.sha256, sha256) == 0)
		return say_ok(visit, true, why);
	return backup_fail(why, -EEXIST,
			   "the vault already has a different file named %s, which is kept", name);
}
