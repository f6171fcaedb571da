/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/keys.h"

#include <errno.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "backup/file.h"
#include "backup/sums.h"
#include "base/mem.h"
#include "file/file.h"

struct known_key {
	struct known_key *next;
	char id[BACKUP_SHA256_SIZE];
	struct seal seal;
	int fd; /* has the key as hexadecimal digits; -1: QEMU has not needed it yet */
};

static struct known_key *known_keys;

static struct known_key *find_key(const struct backup_encryption *encryption)
{
	struct known_key *key = known_keys;

	while (key && strcmp(key->id, encryption->key_id) != 0)
		key = key->next;
	return key;
}

static int lack_key(struct buf *why)
{
	return backup_fail(why, -ENOKEY, "the restore point is encrypted with a passphrase that "
			   "this cluster does not have");
}

struct backup_encryption backup_keys_add(const struct seal *seal)
{
	struct backup_encryption encryption = { .rounds = seal->rounds };
	struct known_key *key;

	memcpy(encryption.salt, seal->salt, sizeof(encryption.salt));
	backup_sha256(seal->key, sizeof(seal->key), encryption.key_id);
	if (find_key(&encryption))
		return encryption;
	key = mem_new(struct known_key);
	*key = (struct known_key){ .next = known_keys, .seal = *seal, .fd = -1 };
	memcpy(key->id, encryption.key_id, sizeof(key->id));
	known_keys = key;
	return encryption;
}

int backup_keys_add_wrapped(char *const *wrapped, size_t n, const char *key_file,
			    struct backup_encryption *ret, struct buf *why)
{
	_cleanup_(seal_wipe) struct seal seal = { 0 };
	struct backup_encryption last = { 0 };
	int r = -ENOKEY;

	for (size_t i = 0; i < n; i++)
		if ((r = seal_unwrap_by_file(wrapped[i], key_file, &seal)) == 0)
			last = backup_keys_add(&seal);
	if (ret && r < 0)
		return backup_fail(why, -ENOKEY,
				   "%s does not decrypt the key of the backups: copy that file "
				   "from another node, or run clusterctl vm backup encrypt again",
				   key_file);
	if (ret)
		*ret = last;
	return 0;
}

int backup_keys_add_passphrase(const struct backup_encryption *encryption, const char *passphrase)
{
	_cleanup_(seal_wipe) struct seal seal = { .rounds = encryption->rounds };
	int r;

	memcpy(seal.salt, encryption->salt, sizeof(seal.salt));
	r = seal_derive(&seal, passphrase);
	if (r < 0)
		return r;
	backup_keys_add(&seal);
	return find_key(encryption) ? 0 : -EKEYREJECTED;
}

bool backup_keys_open(const struct backup_point *point)
{
	return !backup_point_is_encrypted(point) || find_key(&point->encryption);
}

int backup_keys_object(const struct backup_encryption *encryption, char **ret, struct buf *why)
{
	struct known_key *key = find_key(encryption);

	if (!key)
		return lack_key(why);
	if (key->fd < 0) {
		_cleanup_(freep) char *digits = seal_to_hex(key->seal.key, sizeof(key->seal.key));
		int r;

		key->fd = memfd_create(BACKUP_KEY_OBJECT, MFD_CLOEXEC);
		r = key->fd < 0 ? -errno : file_write_all(key->fd, digits, strlen(digits));
		explicit_bzero(digits, strlen(digits));
		if (r < 0) {
			closep(&key->fd);
			return backup_fail(why, r, "the key cannot be passed to QEMU: %s",
					   strerror(-r));
		}
	}
	*ret = mem_printf("secret,id=" BACKUP_KEY_OBJECT ",file=/proc/%d/fd/%d", (int)getpid(),
			  key->fd);
	return 0;
}

/* ---------------------------------------------------------------- small files */

int backup_point_get(const struct backup_point *point, const char *name, size_t max,
		     struct buf *out, struct buf *why)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", point->path, name);
	_cleanup_(buf_free) struct buf sealed = { 0 }, label = { 0 };
	const struct known_key *key = find_key(&point->encryption);
	int r;

	if (!backup_keys_open(point))
		return lack_key(why);
	r = key ? backup_file_read(path, max + SEAL_ADDED_BYTES, &sealed)
		: backup_file_read(path, max, out);
	if (r < 0)
		return backup_fail_at(why, r, path);
	buf_printf(&label, "%s/%s", point->uuid, name);
	if (key && seal_open(&key->seal, &label, sealed.data, sealed.len, out) < 0)
		return backup_fail(why, -EBADMSG, "%s of %s is damaged", name, point->name);
	return 0;
}

int backup_point_put(const struct backup_point *point, const char *name, const struct buf *clear,
		     struct buf *why)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", point->path, name);
	_cleanup_(buf_free) struct buf sealed = { 0 }, label = { 0 };
	const struct known_key *key = find_key(&point->encryption);
	const struct buf *content = key ? &sealed : clear;
	int r;

	if (!backup_keys_open(point))
		return lack_key(why);
	buf_printf(&label, "%s/%s", point->uuid, name);
	r = key ? seal_close(&key->seal, &label, clear, &sealed) : 0;
	r = r ?: backup_file_write(path, buf_str(content), content->len);
	return r < 0 ? backup_fail_at(why, r, path) : 0;
}
