/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/peer/identity.h"

#include <errno.h>
#include <fcntl.h>
#include <gnutls/abstract.h>
#include <gnutls/crypto.h>
#include <string.h>
#include <unistd.h>

#include "backup/sums.h"
#include "file/file.h"

DEFINE_CLEANUP(gnutls_privkey_t, gnutls_privkey_deinit);
DEFINE_CLEANUP(gnutls_pubkey_t, gnutls_pubkey_deinit);

/* RFC 8410: an Ed25519 key is these bytes and its seed. */
static const uint8_t private_head[] = { 0x30, 0x2e, 0x02, 0x01, 0x00, 0x30, 0x05, 0x06,
					0x03, 0x2b, 0x65, 0x70, 0x04, 0x22, 0x04, 0x20 };

void peer_identity_wipe(struct peer_identity *identity)
{
	explicit_bzero(identity, sizeof(*identity));
}

/* Another label would give each site another key, and end all trust between peers. */
static int derive_private(uint8_t *secret, struct peer_identity *identity)
{
	uint8_t salt[] = "clusterd", label[] = "peer identity 1", middle[32];
	int error = gnutls_hkdf_extract(GNUTLS_MAC_SHA256,
					&(gnutls_datum_t){ secret, PEER_SECRET_SIZE },
					&(gnutls_datum_t){ salt, sizeof(salt) - 1 }, middle);

	memcpy(identity->private_der, private_head, sizeof(private_head));
	if (error >= 0)
		error = gnutls_hkdf_expand(GNUTLS_MAC_SHA256,
					   &(gnutls_datum_t){ middle, sizeof(middle) },
					   &(gnutls_datum_t){ label, sizeof(label) - 1 },
					   identity->private_der + sizeof(private_head),
					   sizeof(identity->private_der) - sizeof(private_head));
	explicit_bzero(middle, sizeof(middle));
	return error;
}

static int derive_public(struct peer_identity *identity)
{
	const gnutls_datum_t der = { identity->private_der, sizeof(identity->private_der) };
	_cleanup_(gnutls_privkey_deinitp) gnutls_privkey_t private = NULL;
	_cleanup_(gnutls_pubkey_deinitp) gnutls_pubkey_t public = NULL;
	size_t size = sizeof(identity->public_der);
	int error = gnutls_privkey_init(&private);

	if (error >= 0)
		error = gnutls_privkey_import_x509_raw(private, &der, GNUTLS_X509_FMT_DER, NULL,
						       GNUTLS_PKCS_PLAIN);
	if (error >= 0)
		error = gnutls_pubkey_init(&public);
	if (error >= 0)
		error = gnutls_pubkey_import_privkey(public, private, 0, 0);
	if (error >= 0)
		error = gnutls_pubkey_export(public, GNUTLS_X509_FMT_DER, identity->public_der,
					     &size);
	if (error >= 0)
		backup_sha256(identity->public_der, size, identity->key);
	return error;
}

int peer_identity_load(const char *key_file, struct peer_identity *ret, struct buf *why)
{
	_cleanup_(closep) int fd =
		open(key_file, O_RDONLY | O_NOCTTY | O_NONBLOCK | O_CLOEXEC);
	_cleanup_(peer_identity_wipe) struct peer_identity identity = { 0 };
	uint8_t secret[PEER_SECRET_SIZE + 1];
	ssize_t n = fd < 0 ? -1 : read(fd, secret, sizeof(secret));
	int error;

	if (n < 0)
		return backup_fail(why, -errno, "the key file %s cannot be read: %s%s", key_file,
				   strerror(errno), errno == EACCES ? "; run this as root" : "");
	error = n == PEER_SECRET_SIZE ? derive_private(secret, &identity) : 0;
	explicit_bzero(secret, sizeof(secret));
	if (n != PEER_SECRET_SIZE)
		return backup_fail(why, -EINVAL, "the key file %s must be %d bytes long", key_file,
				   PEER_SECRET_SIZE);
	if (error >= 0)
		error = derive_public(&identity);
	if (error < 0)
		return backup_fail(why, -ENOTSUP, "cannot derive a key pair from %s: %s", key_file,
				   gnutls_strerror(error));
	*ret = identity;
	return 0;
}

bool peer_key_matches(const char *shown, const char *key, const char *new_key)
{
	return strcmp(shown, new_key && *new_key ? new_key : key) == 0;
}
