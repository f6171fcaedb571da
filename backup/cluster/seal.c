/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/cluster/seal.h"

#include <endian.h>
#include <errno.h>
#include <string.h>

#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>

#include "backup/file.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "file/secret_key.h"

enum { NONCE_BYTES = 12, TAG_BYTES = 16 };

static gnutls_datum_t datum_of(const void *data, size_t size)
{
	return (gnutls_datum_t){ (unsigned char *)data, (unsigned)size };
}

void seal_wipe(struct seal *seal)
{
	explicit_bzero(seal, sizeof(*seal));
}

void seal_wipe_buf(struct buf *clear)
{
	if (clear->data)
		explicit_bzero(clear->data, clear->cap);
	buf_free(clear);
}

char *seal_to_hex(const void *data, size_t size)
{
	const gnutls_datum_t bytes = datum_of(data, size);
	size_t room = 2 * size + 1;
	char *text = mem_new_array(char, room);

	if (size)
		gnutls_hex_encode(&bytes, text, &room);
	return text;
}

int seal_from_hex(const char *text, struct buf *out)
{
	const gnutls_datum_t digits = datum_of(text, strlen(text));
	size_t size = digits.size / 2;

	if (digits.size % 2 ||
	    (size && gnutls_hex_decode(&digits, buf_reserve(out, size), &size) < 0))
		return -EINVAL;
	out->len += size;
	buf_truncate(out, out->len);
	return 0;
}

/* ---- from the passphrase ---- */

int seal_derive(struct seal *seal, const char *passphrase)
{
	const gnutls_datum_t words = datum_of(passphrase, strlen(passphrase));
	const gnutls_datum_t salt = datum_of(seal->salt, sizeof(seal->salt));
	int r = gnutls_pbkdf2(GNUTLS_MAC_SHA512, &words, &salt, seal->rounds, seal->key,
			      sizeof(seal->key));

	return r < 0 ? -EIO : 0;
}

int seal_new(const char *passphrase, uint32_t rounds, struct seal *ret)
{
	_cleanup_(seal_wipe) struct seal seal = { .rounds = rounds };

	if (gnutls_rnd(GNUTLS_RND_RANDOM, seal.salt, sizeof(seal.salt)) < 0 ||
	    seal_derive(&seal, passphrase) < 0)
		return -EIO;
	*ret = seal;
	return 0;
}

/* ---- sealing ---- */

static int cipher_begin(const struct seal *seal, gnutls_aead_cipher_hd_t *ret)
{
	const gnutls_datum_t key = datum_of(seal->key, sizeof(seal->key));

	return gnutls_aead_cipher_init(ret, GNUTLS_CIPHER_AES_256_GCM, &key);
}

int seal_close(const struct seal *seal, const struct buf *label, const struct buf *clear,
	       struct buf *out)
{
	size_t size = clear->len + TAG_BYTES;
	uint8_t *nonce = buf_reserve(out, NONCE_BYTES + size);
	gnutls_aead_cipher_hd_t cipher;
	int r;

	if (gnutls_rnd(GNUTLS_RND_RANDOM, nonce, NONCE_BYTES) < 0 ||
	    cipher_begin(seal, &cipher) < 0)
		return -EIO;
	r = gnutls_aead_cipher_encrypt(cipher, nonce, NONCE_BYTES, label->data, label->len,
				       TAG_BYTES, clear->data, clear->len, nonce + NONCE_BYTES,
				       &size);
	gnutls_aead_cipher_deinit(cipher);
	if (r < 0)
		return -EIO;
	out->len += NONCE_BYTES + size;
	buf_truncate(out, out->len);
	return 0;
}

int seal_open(const struct seal *seal, const struct buf *label, const uint8_t *sealed, size_t size,
	      struct buf *out)
{
	gnutls_aead_cipher_hd_t cipher;
	size_t room = size;
	int r;

	if (size < NONCE_BYTES + TAG_BYTES)
		return -EKEYREJECTED;
	if (cipher_begin(seal, &cipher) < 0)
		return -EIO;
	r = gnutls_aead_cipher_decrypt(cipher, sealed, NONCE_BYTES, label->data, label->len,
				       TAG_BYTES, sealed + NONCE_BYTES, size - NONCE_BYTES,
				       buf_reserve(out, room), &room);
	gnutls_aead_cipher_deinit(cipher);
	if (r == 0)
		out->len += room;
	buf_truncate(out, out->len);
	return r < 0 ? -EKEYREJECTED : 0;
}

/* ---- for the nodes ---- */

/* The secret key seals other things, too, so the wrapper is a key of its own. */
static int wrapper_of(const struct buf *secret_key, struct seal *ret)
{
	static const char purpose[] = "clusterd: the seal of the cluster's backups";
	const gnutls_datum_t key = datum_of(secret_key->data, secret_key->len);
	const gnutls_datum_t info = datum_of(purpose, strlen(purpose));
	int r = gnutls_hkdf_expand(GNUTLS_MAC_SHA256, &key, &info, ret->key, sizeof(ret->key));

	return r < 0 ? -EIO : 0;
}

_Static_assert(sizeof(struct seal) == SEAL_SALT_BYTES + 4 + SEAL_KEY_BYTES, "it is kept as bytes");

int seal_wrap(const struct seal *seal, const struct buf *secret_key, char **ret)
{
	_cleanup_(seal_wipe) struct seal wrapper = { 0 }, kept = *seal;
	const struct buf clear = { (uint8_t *)&kept, sizeof(kept) }, label = { 0 };
	_cleanup_(buf_free) struct buf sealed = { 0 };

	kept.rounds = htole32(kept.rounds);
	if (wrapper_of(secret_key, &wrapper) < 0 ||
	    seal_close(&wrapper, &label, &clear, &sealed) < 0)
		return -EIO;
	*ret = seal_to_hex(sealed.data, sealed.len);
	return 0;
}

int seal_unwrap(const char *text, const struct buf *secret_key, struct seal *ret)
{
	_cleanup_(seal_wipe_buf) struct buf sealed = { 0 }, clear = { 0 };
	_cleanup_(seal_wipe) struct seal wrapper = { 0 };
	const struct buf label = { 0 };
	int r = wrapper_of(secret_key, &wrapper);

	if (r == 0 && seal_from_hex(text, &sealed) < 0)
		r = -EKEYREJECTED;
	if (r == 0)
		r = seal_open(&wrapper, &label, sealed.data, sealed.len, &clear);
	if (r < 0 || clear.len != sizeof(*ret))
		return r ?: -EKEYREJECTED;
	memcpy(ret, clear.data, sizeof(*ret));
	ret->rounds = le32toh(ret->rounds);
	return 0;
}

struct unwrapping {
	const char *text;
	struct seal *ret;
};

static bool key_unwraps(const char *path, void *context)
{
	_cleanup_(seal_wipe_buf) struct buf key = { 0 };
	const struct unwrapping *it = context;

	return backup_file_read(path, SECRET_KEY_BYTES, &key) == 0 &&
	       seal_unwrap(it->text, &key, it->ret) == 0;
}

int seal_unwrap_by_file(const char *text, const char *key_file, struct seal *ret)
{
	_cleanup_(freep) char *resolved = realpath(key_file, NULL);
	struct unwrapping it = { text, ret };

	if (resolved && key_unwraps(resolved, &it))
		return 0;
	return secret_key_try_others(key_file, key_unwraps, &it) ? 0 : -EKEYREJECTED;
}
