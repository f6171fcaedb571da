/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Certificates by which nodes recognise each other when VMs migrate: the cluster's CA, and one for
 * each node. All of them are PEM; keys are of the curve P-256.
 *
 * Functions return 0, or -EIO with GnuTLS's message in why; they do not touch files.
 */
#ifndef JOIN_DRIVER_CERTIFICATE_H
#define JOIN_DRIVER_CERTIFICATE_H

#include "base/buf.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { CERTIFICATE_PIN_SIZE = 32 }; /* the SHA-256 of a public key */

/* A private key. Wipe it with certificate_wipe(). */
int certificate_make_key(struct buf *ret_key, struct buf *why);
void certificate_wipe(struct buf *key);

/* The certificate of a CA with that key. */
int certificate_make_ca(const char *cluster, const struct buf *key, struct buf *ret,
			struct buf *why);

/* One that signs itself, for a key that is thrown away soon. */
int certificate_make_own(const struct buf *key, struct buf *ret, struct buf *why);

/* A request for a certificate, which proves that the requester has the key. */
int certificate_ask(const char *name, const struct buf *key, struct buf *ret, struct buf *why);

/* Returns the pin of the key in a request, if its signature is good. */
int certificate_read_request(const void *request, size_t len, uint8_t ret_pin[CERTIFICATE_PIN_SIZE],
			     struct buf *why);

/*
 * The certificate for a request, for servers and for clients. Only the key is taken from the
 * request; name and addresses, which are IP addresses or host names, are those given here.
 */
struct certificate_subject {
	const char *name;
	const char *const *addresses;
	size_t addresses_n;
};
int certificate_sign(const struct buf *ca, const struct buf *ca_key, const void *request,
		     size_t len, const struct certificate_subject *subject, struct buf *ret,
		     struct buf *why);

/* The same for a key that is at hand. */
int certificate_for_key(const struct buf *ca, const struct buf *ca_key, const struct buf *key,
			const struct certificate_subject *subject, struct buf *ret,
			struct buf *why);

/* When the first of the certificates in that text expires; 0: it has none. */
uint64_t certificate_expiry_ms(const struct buf *pem);
bool certificate_has_key(const struct buf *pem, const struct buf *key);

/* The same certificate with a new end. -EKEYREJECTED: it is from another CA. */
int certificate_renew(const struct buf *ca, const struct buf *ca_key, const struct buf *old,
		      struct buf *ret, struct buf *why);

#endif
