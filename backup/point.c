/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/point.h"

#include <errno.h>
#include <jansson.h>
#include <string.h>

#include "backup/encrypted.h"
#include "backup/file.h"
#include "backup/qcow2.h"
#include "base/mem.h"
#include "base/text.h"

enum { RECORD_MAX = 4 << 20, SETTINGS_MAX = 1024, OTHER_FILES_MAX = 16 };

static const char *const kinds[] = { "full", "compared", "tracked" };

const char *backup_kind_name(enum backup_kind kind)
{
	return kinds[kind];
}

bool backup_valid_uuid(const char *text)
{
	return strlen(text) == BACKUP_UUID_LEN &&
	       strspn(text, "0123456789abcdef-") == BACKUP_UUID_LEN;
}

bool backup_valid_sha256(const char *text)
{
	return strlen(text) == BACKUP_SHA256_SIZE - 1 && !text[strspn(text, "0123456789abcdef")];
}

void backup_point_free(struct backup_point *point)
{
	if (!point)
		return;
	for (size_t i = 0; i < point->n_settings; i++) {
		free(point->settings[i].key);
		free(point->settings[i].value);
	}
	for (size_t i = 0; i < point->n_disks; i++) {
		const struct backup_disk *disk = &point->disks[i];
		char *texts[] = { disk->target, disk->format, disk->parent,
				  disk->source, disk->top,    disk->next_parent, disk->heir };

		for (size_t k = 0; k < ARRAY_SIZE(texts); k++)
			free(texts[k]);
	}
	for (size_t i = 0; i < point->n_files; i++)
		free(point->files[i].name);
	void *parts[] = { point->path,	point->name,	point->flaw,	     point->vm,
			  point->uuid,	point->disks,	point->settings,     point->files,
			  point->verified.how, point->verified.text };

	for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
		free(parts[i]);
	free(point);
}

struct backup_disk *backup_point_disk(const struct backup_point *point, const char *target)
{
	for (size_t i = 0; i < point->n_disks; i++)
		if (strcmp(point->disks[i].target, target) == 0)
			return &point->disks[i];
	return NULL;
}

struct backup_file *backup_point_file(const struct backup_point *point, const char *name)
{
	for (size_t i = 0; i < point->n_files; i++)
		if (strcmp(point->files[i].name, name) == 0)
			return &point->files[i];
	return NULL;
}

struct backup_file *backup_point_image(const struct backup_point *point, const char *target)
{
	_cleanup_(freep) char *name = mem_printf("%s" BACKUP_IMAGE_ENDING, target);

	return backup_point_file(point, name);
}

char *backup_point_image_path(const struct backup_point *point, const char *target)
{
	return mem_printf("%s/%s" BACKUP_IMAGE_ENDING, point->path, target);
}

bool backup_point_is_foreign(const struct backup_point *point, const char *cluster)
{
	return *point->from || (*point->cluster && strcmp(point->cluster, cluster) != 0);
}

bool backup_sum_equal(const struct backup_sum *a, const struct backup_sum *b)
{
	return a->length == b->length && strcmp(a->sha256, b->sha256) == 0;
}

bool backup_point_is_encrypted(const struct backup_point *point)
{
	return *point->encryption.key_id;
}

bool backup_encryption_equal(const struct backup_encryption *a, const struct backup_encryption *b)
{
	return strcmp(a->key_id, b->key_id) == 0;
}

uint64_t backup_point_image_size(const struct backup_point *point, const struct backup_disk *disk)
{
	return backup_point_is_encrypted(point) ? backup_encrypted_outer_size(disk->size)
						: disk->size;
}

struct backup_disk *backup_point_disk_of(const struct backup_point *point,
					 const struct backup_file *file)
{
	for (size_t i = 0; i < point->n_disks; i++) {
		size_t len = strlen(point->disks[i].target);

		if (strncmp(file->name, point->disks[i].target, len) == 0 &&
		    strcmp(file->name + len, BACKUP_IMAGE_ENDING) == 0)
			return &point->disks[i];
	}
	return NULL;
}

const char *backup_point_setting(const struct backup_point *point, const char *key)
{
	for (size_t i = 0; i < point->n_settings; i++)
		if (strcmp(point->settings[i].key, key) == 0)
			return point->settings[i].value;
	return NULL;
}

bool backup_point_may_be_scheduled(const struct backup_point *point)
{
	return !point->by_hand && !point->for_replica && backup_point_setting(point, "backup");
}

bool backup_point_is_partial(const struct backup_point *point)
{
	return backup_point_setting(point, "partial");
}

uint64_t backup_point_bytes(const struct backup_point *point)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < point->n_files; i++)
		bytes += point->files[i].sum.length;
	return bytes;
}

/* ---------------------------------------------------------------- reading */

/* A copy that is harmless on a terminal. U+0080 to U+009F are control characters, too. */
static char *harmless(const char *text)
{
	char *copy = mem_strdup(text);

	for (unsigned char *c = (unsigned char *)copy; *c; c++)
		if (*c < ' ' || *c == 0x7f)
			*c = ' ';
		else if (*c == 0xc2 && c[1] >= 0x80 && c[1] <= 0x9f)
			c[0] = c[1] = ' ';
	return copy;
}

char *backup_text_harmless(const char *text)
{
	return harmless(text);
}

static bool is_name(const char *text)
{
	return text_valid_name(text, BACKUP_NAME_MAX);
}

static bool read_kind(const char *word, enum backup_kind *ret)
{
	for (size_t i = 0; i < ARRAY_SIZE(kinds); i++)
		if (strcmp(word, kinds[i]) == 0) {
			*ret = (enum backup_kind)i;
			return true;
		}
	return false;
}

static bool read_sum(json_t *json, struct backup_sum *ret)
{
	json_int_t length;
	const char *sha256;

	if (json_unpack(json, "{sI ss}", "length", &length, "sha256", &sha256) < 0 || length < 0 ||
	    !backup_valid_sha256(sha256))
		return false;
	ret->length = (uint64_t)length;
	return text_copy(ret->sha256, sizeof(ret->sha256), sha256) == 0;
}

static bool read_files(json_t *files, struct backup_point *point)
{
	const char *name;
	json_t *json;

	if (json_object_size(files) > BACKUP_DISKS_MAX + OTHER_FILES_MAX)
		return false;
	point->files = mem_new_array(struct backup_file, json_object_size(files));
	json_object_foreach(files, name, json) {
		struct backup_file *file = &point->files[point->n_files++];
		json_int_t checked_ms;
		int damaged;

		file->name = mem_strdup(name);
		if (!is_name(name) || !read_sum(json, &file->sum) ||
		    json_unpack(json, "{sI sb}", "checked_ms", &checked_ms, "damaged", &damaged) <
			    0)
			return false;
		file->checked_ms = (uint64_t)checked_ms;
		file->is_damaged = damaged;
		file->checked_blocks =
			(uint64_t)json_integer_value(json_object_get(json, "checked_blocks"));
	}
	return backup_point_file(point, BACKUP_DEFINITION);
}

static bool read_settings(json_t *settings, struct backup_point *point)
{
	json_t *json;
	size_t i;

	if (!json_is_array(settings) || json_array_size(settings) > SETTINGS_MAX)
		return false;
	point->settings = mem_new_array(struct backup_setting, json_array_size(settings));
	json_array_foreach(settings, i, json) {
		const char *key, *value;

		if (json_unpack(json, "{ss ss}", "key", &key, "value", &value) < 0)
			return false;
		point->settings[point->n_settings++] =
			(struct backup_setting){ harmless(key), harmless(value) };
	}
	return true;
}

/* The header tells whether the next image has taken its place: it has another parent. */
static void settle_next(struct backup_point *point, struct backup_disk *disk, const char *parent,
			const struct backup_sum *sum)
{
	_cleanup_(freep) char *path = backup_point_image_path(point, disk->target);
	_cleanup_(freep) char *backing = backup_qcow2_backing(parent, disk->target);
	struct backup_qcow2 header;

	if (backup_qcow2_read(path, &header) == 0 && strcmp(header.backing, backing) == 0) {
		free(disk->parent);
		disk->parent = mem_strdup(parent);
		backup_point_image(point, disk->target)->sum = *sum;
	} else {
		disk->next_parent = mem_strdup(parent);
		disk->next_sum = *sum;
	}
}

static bool read_absorbs(json_t *json, const struct backup_point *point, struct backup_disk *disk)
{
	const char *heir, *sha256;

	if (!json)
		return true;
	if (!point->path || !point->has_block_sums ||
	    json_unpack(json, "{ss ss}", "heir", &heir, "kept_sha256", &sha256) < 0 ||
	    !is_name(heir) || !backup_valid_sha256(sha256))
		return false;
	disk->heir = mem_strdup(heir);
	return text_copy(disk->kept_sha256, sizeof(disk->kept_sha256), sha256) == 0;
}

static bool read_disk(json_t *json, struct backup_point *point)
{
	const char *target, *format, *parent, *kind, *source, *top;
	struct backup_disk *disk = &point->disks[point->n_disks];
	struct backup_sum sum;
	json_t *next = NULL;
	json_int_t size;

	if (json_unpack(json, "{ss sI ss ss ss ss ss s?o}", "target", &target, "size", &size,
			"format", &format, "parent", &parent, "kind", &kind, "source", &source,
			"top", &top, "next", &next) < 0 ||
	    !is_name(target) || size < 0 || !is_name(format) || (*parent && !is_name(parent)) ||
	    !read_kind(kind, &disk->kind) || backup_point_disk(point, target) ||
	    !backup_point_image(point, target))
		return false;
	point->n_disks++;
	disk->target = mem_strdup(target);
	disk->size = (uint64_t)size;
	disk->format = mem_strdup(format);
	disk->parent = mem_strdup(parent);
	disk->source = harmless(source);
	disk->top = harmless(top);
	disk->stamp = (uint64_t)json_integer_value(json_object_get(json, "stamp"));
	if (!read_absorbs(json_object_get(json, "absorbs"), point, disk))
		return false;
	if (!next)
		return true;
	if (!point->path || json_unpack(next, "{ss}", "parent", &parent) < 0 ||
	    (*parent && !is_name(parent)) || !read_sum(next, &sum))
		return false;
	settle_next(point, disk, parent, &sum);
	return true;
}

static bool read_verified(json_t *root, struct backup_point *point)
{
	json_t *verified = json_object_get(root, "verified");
	const char *how = "", *text = "";
	json_int_t at_ms = 0;
	int ok = 0;

	if (json_is_object(verified) && json_unpack(verified, "{sI sb ss ss}", "at_ms", &at_ms,
						    "ok", &ok, "how", &how, "text", &text) < 0)
		return false;
	point->verified = (struct backup_verification){ (uint64_t)at_ms, ok, harmless(how),
							harmless(text) };
	return at_ms >= 0;
}

static bool read_from(json_t *from, struct backup_point *point)
{
	json_int_t at_ms = 0;
	const char *key;

	if (!from)
		return true;
	if (json_unpack(from, "{ss s?I}", "peer", &key, "at_ms", &at_ms) < 0 || at_ms < 0 ||
	    !backup_valid_sha256(key))
		return false;
	point->arrived_ms = (uint64_t)at_ms;
	return text_copy(point->from, sizeof(point->from), key) == 0;
}

static bool read_cluster(const json_t *cluster, struct backup_point *point)
{
	const char *uuid = json_string_value(cluster);

	return !cluster || (uuid && backup_valid_uuid(uuid) &&
			    text_copy(point->cluster, sizeof(point->cluster), uuid) == 0);
}

static bool read_format(json_t *root, struct backup_point *point)
{
	json_int_t format = json_integer_value(json_object_get(root, "format")), rounds;
	struct backup_encryption *encryption = &point->encryption;
	json_t *json = json_object_get(root, "encryption");
	_cleanup_(buf_free) struct buf salt = { 0 };
	const char *key_id, *digits;

	point->has_block_sums = format == BACKUP_FORMAT;
	if (!json)
		return format >= 1 && format <= BACKUP_FORMAT;
	if (!point->has_block_sums ||
	    json_unpack(json, "{ss ss sI}", "key_id", &key_id, "salt", &digits, "rounds",
			&rounds) < 0 ||
	    !backup_valid_sha256(key_id) || rounds < 1 || rounds > SEAL_ROUNDS_MAX ||
	    seal_from_hex(digits, &salt) < 0 || salt.len != sizeof(encryption->salt))
		return false;
	memcpy(encryption->salt, salt.data, salt.len);
	encryption->rounds = (uint32_t)rounds;
	return text_copy(encryption->key_id, sizeof(encryption->key_id), key_id) == 0;
}

static bool read_record(json_t *root, struct backup_point *point)
{
	json_int_t job, at_ms, sequence, read_bytes;
	json_t *settings, *disks, *files, *json;
	const char *vm, *uuid, *kind;
	int frozen;
	size_t i;

	if (json_unpack(root, "{ss ss sI sI sI sb ss sI so so so}", "vm", &vm, "uuid", &uuid, "job",
			&job, "at_ms", &at_ms, "sequence", &sequence, "frozen", &frozen, "kind",
			&kind, "read_bytes", &read_bytes, "settings", &settings, "disks", &disks,
			"files", &files) < 0 ||
	    !is_name(vm) || !backup_valid_uuid(uuid) || job < 0 || at_ms < 0 || sequence < 1 ||
	    sequence > UINT32_MAX || read_bytes < 0 || !read_kind(kind, &point->kind) ||
	    !json_is_array(disks) || json_array_size(disks) > BACKUP_DISKS_MAX ||
	    !read_files(files, point) || !read_settings(settings, point))
		return false;
	point->vm = mem_strdup(vm);
	point->uuid = mem_strdup(uuid);
	point->job = (uint64_t)job;
	point->at_ms = (uint64_t)at_ms;
	point->sequence = (uint64_t)sequence;
	point->frozen = frozen;
	point->for_replica = json_is_true(json_object_get(root, "for_replica"));
	point->by_hand = json_is_true(json_object_get(root, "by_hand"));
	point->read_bytes = (uint64_t)read_bytes;
	point->disks = mem_new_array(struct backup_disk, json_array_size(disks));
	json_array_foreach(disks, i, json)
		if (!read_disk(json, point))
			return false;
	return read_cluster(json_object_get(root, "cluster"), point) &&
	       read_from(json_object_get(root, "from"), point) && read_verified(root, point);
}

int backup_point_parse(json_t *record, struct backup_point **ret)
{
	_cleanup_(backup_point_freep) struct backup_point *point = mem_new(struct backup_point);

	if (!read_format(record, point) || !read_record(record, point))
		return -EBADMSG;
	*ret = steal_ptr(point);
	return 0;
}

int backup_point_read(const char *path, struct backup_point **ret, struct buf *why)
{
	_cleanup_(backup_point_freep) struct backup_point *point = mem_new(struct backup_point);
	_cleanup_(json_decrefp) json_t *root = NULL;
	_cleanup_(freep) char *record = NULL;
	json_int_t format;
	int r;

	point->path = realpath(path, NULL);
	if (!point->path)
		return backup_fail_at(why, -errno, path);
	point->name = mem_strdup(strrchr(point->path, '/') + 1);
	record = mem_printf("%s/" BACKUP_RECORD, point->path);
	r = backup_file_read_json(record, RECORD_MAX, &root);
	if (r < 0)
		return backup_fail_at(why, r, record);
	format = json_integer_value(json_object_get(root, "format"));
	if (format > BACKUP_FORMAT)
		return backup_fail(why, -EPROTONOSUPPORT,
				   "%s has format %lld, which needs a newer version of clusterd",
				   record, format);
	if (!read_format(root, point) || !read_record(root, point))
		return backup_fail(why, -EBADMSG, "%s is damaged", record);
	*ret = steal_ptr(point);
	return 0;
}

int backup_point_open(const char *path, struct backup_point **ret, struct buf *why)
{
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;
	int r = backup_point_read(path, &point, why);

	if (r < 0)
		return r;
	if (!is_name(point->name))
		return backup_fail(why, -EBADMSG, "%s is not a finished backup, or was renamed",
				   path);
	*ret = steal_ptr(point);
	return 0;
}

/* ---------------------------------------------------------------- writing */

static json_t *sum_json(const struct backup_sum *sum)
{
	return json_pack("{sI ss}", "length", (json_int_t)sum->length, "sha256", sum->sha256);
}

static json_t *file_json(const struct backup_file *file)
{
	json_t *json = sum_json(&file->sum);

	json_object_set_new(json, "checked_ms", json_integer((json_int_t)file->checked_ms));
	json_object_set_new(json, "damaged", json_boolean(file->is_damaged));
	if (file->checked_blocks)
		json_object_set_new(json, "checked_blocks",
				    json_integer((json_int_t)file->checked_blocks));
	return json;
}

static json_t *disk_json(const struct backup_disk *disk)
{
	json_t *next = disk->next_parent ? sum_json(&disk->next_sum) : NULL;

	if (next)
		json_object_set_new(next, "parent", json_string(disk->next_parent));
	return json_pack("{ss sI ss ss ss ss ss sI so* so*}", "target", disk->target, "size",
			 (json_int_t)disk->size, "format", disk->format, "parent", disk->parent,
			 "kind", kinds[disk->kind], "source", disk->source, "top", disk->top,
			 "stamp", (json_int_t)disk->stamp, "next", next, "absorbs",
			 disk->heir ? json_pack("{ss ss}", "heir", disk->heir, "kept_sha256",
						disk->kept_sha256)
				    : NULL);
}

/* NULL: a text is not UTF-8. */
static json_t *point_json(const struct backup_point *point)
{
	_cleanup_(json_decrefp) json_t *settings = json_array(), *disks = json_array();
	_cleanup_(json_decrefp) json_t *files = json_object();
	const struct backup_verification *last = &point->verified;
	int r = 0;

	for (size_t i = 0; i < point->n_settings; i++)
		r |= json_array_append_new(settings,
					   json_pack("{ss ss}", "key", point->settings[i].key,
						     "value", point->settings[i].value));
	for (size_t i = 0; i < point->n_disks; i++)
		r |= json_array_append_new(disks, disk_json(&point->disks[i]));
	for (size_t i = 0; i < point->n_files; i++)
		r |= json_object_set_new(files, point->files[i].name, file_json(&point->files[i]));
	if (r)
		return NULL;
	return json_pack("{si ss ss sI sI sI sb ss sI sO sO sO so}", "format",
			 point->has_block_sums ? BACKUP_FORMAT : 1, "vm",
			 point->vm, "uuid", point->uuid, "job", (json_int_t)point->job, "at_ms",
			 (json_int_t)point->at_ms, "sequence", (json_int_t)point->sequence,
			 "frozen", point->frozen, "kind", kinds[point->kind], "read_bytes",
			 (json_int_t)point->read_bytes, "settings", settings, "disks", disks,
			 "files", files, "verified",
			 last->at_ms
				 ? json_pack("{sI sb ss ss}", "at_ms", (json_int_t)last->at_ms,
					     "ok", last->ok, "how", last->how, "text", last->text)
				 : json_null());
}

static json_t *encryption_json(const struct backup_encryption *encryption)
{
	_cleanup_(freep) char *salt = seal_to_hex(encryption->salt, sizeof(encryption->salt));

	return json_pack("{ss ss sI}", "key_id", encryption->key_id, "salt", salt, "rounds",
			 (json_int_t)encryption->rounds);
}

json_t *backup_point_json(const struct backup_point *point)
{
	json_t *root = point_json(point);

	if (root && backup_point_is_encrypted(point))
		json_object_set_new(root, "encryption", encryption_json(&point->encryption));
	if (root && point->for_replica)
		json_object_set_new(root, "for_replica", json_true());
	if (root && point->by_hand)
		json_object_set_new(root, "by_hand", json_true());
	if (root && *point->cluster)
		json_object_set_new(root, "cluster", json_string(point->cluster));
	if (root && *point->from)
		json_object_set_new(root, "from",
				    json_pack("{ss sI}", "peer", point->from, "at_ms",
					      (json_int_t)point->arrived_ms));
	return root;
}

int backup_point_save(const struct backup_point *point, struct buf *why)
{
	_cleanup_(freep) char *record = mem_printf("%s/" BACKUP_RECORD, point->path);
	_cleanup_(json_decrefp) json_t *root = backup_point_json(point);
	int r;

	if (!root)
		return backup_fail(why, -EILSEQ, "a string for %s is not valid UTF-8", record);
	r = backup_file_write_json(record, root);
	return r < 0 ? backup_fail_at(why, r, record) : 0;
}

int backup_point_record(const struct backup_point *point, const char *how, bool ok,
			const char *text, uint64_t at_ms, struct buf *why)
{
	_cleanup_(backup_point_freep) struct backup_point *now = NULL;
	int r = backup_point_open(point->path, &now, why);

	if (r < 0)
		return r;
	free(now->verified.how);
	free(now->verified.text);
	now->verified = (struct backup_verification){ at_ms, ok, harmless(how), harmless(text) };
	return backup_point_save(now, why);
}
