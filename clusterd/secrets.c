/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/secrets.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>

#include "base/mem.h"
#include "file/file.h"
#include "file/secret_key.h"

enum { VERSION = 1, NONCE_SIZE = 12, TAG_SIZE = 16 };
_Static_assert(SEAL_OVERHEAD == 1 + NONCE_SIZE + TAG_SIZE, "layout");

struct secrets {
	gnutls_aead_cipher_hd_t cipher;
	char *path;
};

/* ---------------------------------------------------------------- key file */

/* Looks at the open file, not at the path: that may change in between. */
static int check_file(int fd, const char *path, char *ret_why, size_t size)
{
	struct stat st;

	if (fstat(fd, &st) < 0)
		return -errno;
	if (!S_ISREG(st.st_mode) || (st.st_uid != 0 && st.st_uid != geteuid()) ||
	    (st.st_mode & 07777 & ~(mode_t)0200) != 0400) {
		snprintf(ret_why, size, "The key file %s must be owned by root with mode 0400, "
			 "because anyone who can read it can decrypt all secrets: chown root %s; "
			 "chmod 0400 %s", path, path, path);
		return -EPERM;
	}
	if (st.st_size != SEAL_KEY_SIZE) {
		snprintf(ret_why, size, "The key file %s must be %d bytes long: copy it from "
			 "another node of the cluster", path, SEAL_KEY_SIZE);
		return -EINVAL;
	}
	return 0;
}

static int read_key_file(const char *path, uint8_t key[SEAL_KEY_SIZE], char *ret_why, size_t size)
{
	_cleanup_(closep) int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	int error;

	if (fd < 0) {
		error = -errno;
		snprintf(ret_why, size, "The key file %s cannot be read (%s): copy it from another "
			 "node of the cluster", path, strerror(errno));
		return error;
	}
	error = check_file(fd, path, ret_why, size);
	if (error)
		return error;
	if (read(fd, key, SEAL_KEY_SIZE) != SEAL_KEY_SIZE)
		return -EIO;
	return 0;
}

void secrets_name_channel(const char *channel, char ret[SEAL_NAME_SIZE])
{
	snprintf(ret, SEAL_NAME_SIZE, "channel %s", channel);
}

void secrets_name_volume(const char *volume, char ret[SEAL_NAME_SIZE])
{
	snprintf(ret, SEAL_NAME_SIZE, "volume %.100s", volume);
}

int secrets_load(const char *path, struct secrets **ret, char *ret_why, size_t size)
{
	uint8_t key[SEAL_KEY_SIZE];
	const gnutls_datum_t datum = { key, sizeof(key) };
	struct secrets *seal;
	int error;

	error = read_key_file(path, key, ret_why, size);
	if (error)
		return error;
	seal = mem_new(struct secrets);
	error = gnutls_aead_cipher_init(&seal->cipher, GNUTLS_CIPHER_AES_256_GCM, &datum);
	explicit_bzero(key, sizeof(key));
	if (error < 0) {
		snprintf(ret_why, size, "AES-256-GCM is not available on this node: %s",
			 gnutls_strerror(error));
		free(seal);
		return -ENOSYS;
	}
	seal->path = mem_strdup(path);
	*ret = seal;
	return 0;
}

void secrets_free(struct secrets *seal)
{
	if (!seal)
		return;
	gnutls_aead_cipher_deinit(seal->cipher);
	free(seal->path);
	free(seal);
}

int secrets_make_key(const char *path)
{
	_cleanup_(closep) int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0400);
	uint8_t key[SEAL_KEY_SIZE];
	int error = 0;

	if (fd < 0)
		return -errno;
	if (getrandom(key, sizeof(key), 0) != sizeof(key))
		error = errno ? -errno : -EIO;
	else
		error = file_write_synced(fd, key, sizeof(key)) ?: file_sync_above(path);
	explicit_bzero(key, sizeof(key));
	if (error)
		unlink(path);
	return error;
}

/* ---------------------------------------------------------------- seal and open */

int secrets_close(const struct secrets *seal, const char *name, const void *clear,
		  size_t clear_size, struct buf *out)
{
	uint8_t *to, nonce[NONCE_SIZE];
	size_t room = clear_size + TAG_SIZE;
	int error;

	if (clear_size > SEAL_CLEAR_MAX)
		return -EMSGSIZE;
	if (getrandom(nonce, sizeof(nonce), 0) != sizeof(nonce))
		return -EIO;
	to = buf_reserve(out, clear_size + SEAL_OVERHEAD);
	to[0] = VERSION;
	memcpy(to + 1, nonce, NONCE_SIZE);
	error = gnutls_aead_cipher_encrypt(seal->cipher, nonce, NONCE_SIZE, name, strlen(name),
					   TAG_SIZE, clear, clear_size, to + 1 + NONCE_SIZE, &room);
	if (error < 0)
		return -EIO;
	out->len += 1 + NONCE_SIZE + room;
	return 0;
}

static int open_by(gnutls_aead_cipher_hd_t cipher, const char *name, const void *sealed,
		   size_t sealed_size, uint8_t **ret_clear, size_t *ret_size)
{
	const uint8_t *from = sealed;
	size_t size = sealed_size - SEAL_OVERHEAD, room = size;
	uint8_t *clear;

	if (sealed_size < SEAL_OVERHEAD || size > SEAL_CLEAR_MAX || from[0] != VERSION)
		return -EBADMSG;
	clear = mem_array(size + 1, 1);
	if (gnutls_aead_cipher_decrypt(cipher, from + 1, NONCE_SIZE, name, strlen(name),
				       TAG_SIZE, from + 1 + NONCE_SIZE, size + TAG_SIZE, clear,
				       &room) < 0 || room != size) {
		secrets_wipe(clear, size);
		return -EBADMSG;
	}
	*ret_clear = clear;
	*ret_size = size;
	return 0;
}

struct opening {
	const char *name;
	const void *sealed;
	size_t sealed_size;
	uint8_t **ret_clear;
	size_t *ret_size;
};

static bool key_opens(const char *path, void *context)
{
	_cleanup_(secrets_freep) struct secrets *other = NULL;
	const struct opening *it = context;
	char why[256];

	return secrets_load(path, &other, why, sizeof(why)) == 0 &&
	       open_by(other->cipher, it->name, it->sealed, it->sealed_size, it->ret_clear,
		       it->ret_size) == 0;
}

int secrets_open(const struct secrets *seal, const char *name, const void *sealed,
		 size_t sealed_size, uint8_t **ret_clear, size_t *ret_size)
{
	struct opening opening = { name, sealed, sealed_size, ret_clear, ret_size };
	int error = open_by(seal->cipher, name, sealed, sealed_size, ret_clear, ret_size);

	return error && !secret_key_try_others(seal->path, key_opens, &opening) ? error : 0;
}

int secrets_reseal(const struct secrets *seal, const char *name, const void *sealed,
		   size_t sealed_size, struct buf *out)
{
	uint8_t *clear = NULL;
	size_t size = 0;
	int error = open_by(seal->cipher, name, sealed, sealed_size, &clear, &size);

	if (error)
		error = secrets_open(seal, name, sealed, sealed_size, &clear, &size)
				?: secrets_close(seal, name, clear, size, out);
	secrets_wipe(clear, size);
	return error == -EBADMSG ? 0 : error;
}

void secrets_wipe(uint8_t *clear, size_t size)
{
	if (!clear)
		return;
	explicit_bzero(clear, size);
	free(clear);
}
