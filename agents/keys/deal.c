/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/keys/deal.h"

#include <gnutls/crypto.h>
#include <nettle/curve25519.h>
#include <stdlib.h>
#include <string.h>

#include "api/json_field.h"
#include "backup/cluster/seal.h"
#include "base/cleanup.h"
#include "base/mem.h"

char *deal_random(size_t bytes)
{
	_cleanup_(seal_wipe_buf) struct buf random = { 0 };

	/* No key is better than one that is not random. */
	if (gnutls_rnd(GNUTLS_RND_KEY, buf_reserve(&random, bytes), bytes) < 0)
		abort();
	return seal_to_hex(random.data, bytes);
}

static bool read_key(const char *text, struct buf *ret)
{
	return seal_from_hex(text, ret) == 0 && ret->len == CURVE25519_SIZE;
}

char *deal_offer_of(const char *private_key)
{
	_cleanup_(seal_wipe_buf) struct buf key = { 0 };
	uint8_t offer[CURVE25519_SIZE];

	if (!read_key(private_key, &key))
		return NULL;
	curve25519_mul_g(offer, key.data);
	return seal_to_hex(offer, sizeof(offer));
}

/* RFC 7748 has both public keys go into the derivation, and a result of zeros refused. */
static bool agree(const char *private_key, const char *theirs, const char *dealer,
		  const char *offer, struct seal *ret)
{
	_cleanup_(freep) char *salt = mem_printf("clusterd rekey %s %s", dealer, offer);
	_cleanup_(seal_wipe_buf) struct buf key = { 0 }, other = { 0 };
	_cleanup_(seal_wipe) struct seal shared = { 0 };

	if (!read_key(private_key, &key) || !read_key(theirs, &other))
		return false;
	curve25519_mul(shared.key, key.data, other.data);
	return memcmp(shared.key, (uint8_t[CURVE25519_SIZE]){ 0 }, CURVE25519_SIZE) != 0 &&
	       gnutls_hkdf_extract(GNUTLS_MAC_SHA256,
				   &(gnutls_datum_t){ shared.key, sizeof(shared.key) },
				   &(gnutls_datum_t){ (uint8_t *)salt, (unsigned)strlen(salt) },
				   ret->key) == 0;
}

static json_t *close_to_hex(const struct seal *seal, void *data, size_t len)
{
	_cleanup_(buf_free) struct buf sealed = { 0 };
	_cleanup_(freep) char *text = NULL;

	if (seal_close(seal, &(struct buf){ 0 }, &(struct buf){ data, len }, &sealed) < 0)
		return NULL;
	text = seal_to_hex(sealed.data, sealed.len);
	return json_string(text);
}

static bool open_hex(const struct seal *seal, const char *text, struct buf *ret)
{
	_cleanup_(buf_free) struct buf sealed = { 0 };

	return seal_from_hex(text, &sealed) == 0 &&
	       seal_open(seal, &(struct buf){ 0 }, sealed.data, sealed.len, ret) == 0;
}

json_t *deal_make(const json_t *keys, const json_t *offers)
{
	_cleanup_(freep) char *private_key = deal_random(DEAL_PRIVATE_BYTES);
	_cleanup_(freep) char *dealer = deal_offer_of(private_key);
	_cleanup_(freep) char *text = json_dumps(keys, JSON_COMPACT);
	_cleanup_(seal_wipe) struct seal common = { 0 }, own = { 0 };
	json_auto_t *shares = json_array();

	if (!text || gnutls_rnd(GNUTLS_RND_KEY, common.key, sizeof(common.key)) < 0)
		return NULL;
	for (size_t i = 0; i < json_array_size(offers); i++) {
		const char *offer = json_string_value(json_array_get(offers, i)) ?: "";
		json_t *share = agree(private_key, offer, dealer, offer, &own)
					? close_to_hex(&own, common.key, sizeof(common.key))
					: NULL;

		if (!share)
			return NULL;
		json_array_append_new(shares, json_pack("{ss so}", "key", offer, "value", share));
	}
	return json_pack("{ss so sO}", "offer", dealer, "keys",
			 close_to_hex(&common, text, strlen(text)), "shares", shares);
}

json_t *deal_open(const json_t *deal, const char *private_key)
{
	_cleanup_(freep) char *offer = deal_offer_of(private_key);
	_cleanup_(seal_wipe_buf) struct buf common = { 0 }, text = { 0 };
	const char *dealer = field_text(deal, "offer"), *own = "";
	_cleanup_(seal_wipe) struct seal seal = { 0 };
	const json_t *share;
	size_t i;

	json_array_foreach(json_object_get(deal, "shares"), i, share)
		if (offer && field_is(share, "key", offer))
			own = field_text(share, "value");
	if (!*own || !agree(private_key, dealer, dealer, offer, &seal) ||
	    !open_hex(&seal, own, &common) || common.len != sizeof(seal.key))
		return NULL;
	memcpy(seal.key, common.data, common.len);
	return open_hex(&seal, field_text(deal, "keys"), &text)
		       ? json_loadb(buf_str(&text), text.len, 0, NULL)
		       : NULL;
}
