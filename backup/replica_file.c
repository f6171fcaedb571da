/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/replica_file.h"

#include <errno.h>
#include <string.h>

#include "backup/file.h"
#include "base/mem.h"
#include "base/text.h"

enum { FILE_MAX = 16384 };

static bool is_printable(const char *text)
{
	for (; *text; text++)
		if (*text < ' ' || *text > '~')
			return false;
	return true;
}

int backup_replica_parse(json_t *json, struct backup_replica *ret)
{
	const char *key, *name, *volume, *bridges;
	struct backup_replica replica = { 0 };
	json_int_t term, every_s, keep;

	if (json_unpack(json, "{ss ss sI sI sI ss ss}", "key", &key, "name", &name, "term", &term,
			"every_s", &every_s, "keep", &keep, "volume", &volume, "bridges",
			&bridges) < 0 ||
	    !backup_valid_sha256(key) || !text_valid_name(name, sizeof(replica.name) - 1) ||
	    term < 0 || every_s < 0 || every_s > UINT32_MAX || keep < 0 || keep > UINT32_MAX ||
	    (*volume && !text_valid_name(volume, sizeof(replica.volume) - 1)) ||
	    !is_printable(bridges) ||
	    text_copy(replica.bridges, sizeof(replica.bridges), bridges) < 0)
		return -EBADMSG;
	text_copy(replica.key, sizeof(replica.key), key);
	text_copy(replica.name, sizeof(replica.name), name);
	text_copy(replica.volume, sizeof(replica.volume), volume);
	replica.term = (uint64_t)term;
	replica.every_s = (uint32_t)every_s;
	replica.keep = (uint32_t)keep;
	*ret = replica;
	return 0;
}

json_t *backup_replica_json(const struct backup_replica *replica)
{
	return json_pack("{ss ss sI sI sI ss ss}", "key", replica->key, "name", replica->name,
			 "term", (json_int_t)replica->term, "every_s", (json_int_t)replica->every_s,
			 "keep", (json_int_t)replica->keep, "volume", replica->volume, "bridges",
			 replica->bridges);
}

int backup_replica_read(const char *vm_path, struct backup_replica *ret, struct buf *why)
{
	_cleanup_(freep) char *path = mem_printf("%s/" BACKUP_REPLICA_FILE, vm_path);
	_cleanup_(json_decrefp) json_t *json = NULL;
	int r = backup_file_read_json(path, FILE_MAX, &json);

	if (r < 0)
		return backup_fail_at(why, r, path);
	r = backup_replica_parse(json, ret);
	return r < 0 ? backup_fail(why, r, "%s is damaged", path) : 0;
}

int backup_replica_write(const char *vm_path, const struct backup_replica *replica,
			 struct buf *why)
{
	_cleanup_(freep) char *path = mem_printf("%s/" BACKUP_REPLICA_FILE, vm_path);
	_cleanup_(json_decrefp) json_t *json = backup_replica_json(replica), *before = NULL;
	int r;

	if (backup_file_read_json(path, FILE_MAX, &before) == 0 && json_equal(json, before))
		return 0;
	r = backup_file_write_json(path, json);
	return r < 0 ? backup_fail_at(why, r, path) : 0;
}
