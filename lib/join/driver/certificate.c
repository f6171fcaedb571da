/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "join/driver/certificate.h"

#include "base/cleanup.h"
#include "process/clock.h"

#include <arpa/inet.h>
#include <errno.h>
#include <gnutls/abstract.h>
#include <gnutls/crypto.h>
#include <gnutls/x509.h>
#include <stdbool.h>
#include <string.h>
#include <time.h>

enum {
	SERIAL_SIZE = 16,
	DAY_S = 24 * 3600,
	/* Nothing renews them, and libvirtd does not start with one that has expired. */
	VALID_DAYS = 36500,
	EARLY_S = DAY_S, /* a node whose clock is behind takes it, too */
};

DEFINE_CLEANUP(gnutls_x509_privkey_t, gnutls_x509_privkey_deinit);
DEFINE_CLEANUP(gnutls_x509_crt_t, gnutls_x509_crt_deinit);
DEFINE_CLEANUP(gnutls_x509_crq_t, gnutls_x509_crq_deinit);
DEFINE_CLEANUP(gnutls_pubkey_t, gnutls_pubkey_deinit);

static int certificate_fail(struct buf *why, const char *what, int error)
{
	buf_printf(why, "%s: %s", what, gnutls_strerror(error));
	return -EIO;
}

void certificate_wipe(struct buf *key)
{
	if (key->data)
		explicit_bzero(key->data, key->cap);
	buf_free(key);
}

/* Takes what GnuTLS has allocated over. */
static void datum_move_to_buf(gnutls_datum_t *from, struct buf *to)
{
	buf_reserve(to, from->size);
	buf_append(to, from->data, from->size);
	explicit_bzero(from->data, from->size);
	gnutls_free(from->data);
}

static gnutls_datum_t datum_of(const struct buf *buf)
{
	return (gnutls_datum_t){ buf->data, (unsigned)buf->len };
}

/* ---- keys ---- */

int certificate_make_key(struct buf *ret_key, struct buf *why)
{
	_cleanup_(gnutls_x509_privkey_deinitp) gnutls_x509_privkey_t key = NULL;
	gnutls_datum_t pem = { 0 };
	int error = gnutls_x509_privkey_init(&key);

	if (error >= 0)
		error = gnutls_x509_privkey_generate(
			key, GNUTLS_PK_ECDSA, GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1), 0);
	if (error >= 0)
		error = gnutls_x509_privkey_export2_pkcs8(key, GNUTLS_X509_FMT_PEM, NULL,
							  GNUTLS_PKCS_PLAIN, &pem);
	if (error < 0)
		return certificate_fail(why, "a key cannot be generated", error);
	datum_move_to_buf(&pem, ret_key);
	return 0;
}

static int private_key_import(const struct buf *pem, gnutls_x509_privkey_t *ret)
{
	const gnutls_datum_t datum = datum_of(pem);
	int error = gnutls_x509_privkey_init(ret);

	return error < 0 ? error : gnutls_x509_privkey_import(*ret, &datum, GNUTLS_X509_FMT_PEM);
}

/* ---- what all certificates have ---- */

static int set_serial(gnutls_x509_crt_t crt)
{
	uint8_t serial[SERIAL_SIZE];
	int error = gnutls_rnd(GNUTLS_RND_NONCE, serial, sizeof(serial));

	serial[0] = (serial[0] & 0x7f) | 1; /* positive, and no zero in front */
	return error < 0 ? error : gnutls_x509_crt_set_serial(crt, serial, sizeof(serial));
}

static int set_name(gnutls_x509_crt_t crt, const char *name)
{
	return gnutls_x509_crt_set_dn_by_oid(crt, GNUTLS_OID_X520_COMMON_NAME, 0, name,
					     (unsigned)strlen(name));
}

static int certificate_begin(const char *name, gnutls_x509_crt_t *ret)
{
	time_t now = (time_t)(clock_wall_ms() / 1000);
	int error = gnutls_x509_crt_init(ret);

	if (error >= 0)
		error = gnutls_x509_crt_set_version(*ret, 3);
	if (error >= 0)
		error = set_serial(*ret);
	if (error >= 0)
		error = gnutls_x509_crt_set_activation_time(*ret, now - EARLY_S);
	if (error >= 0)
		error = gnutls_x509_crt_set_expiration_time(*ret, now + (time_t)VALID_DAYS * DAY_S);
	return error < 0 ? error : set_name(*ret, name);
}

static int set_key_id(gnutls_x509_crt_t crt)
{
	uint8_t id[64];
	size_t size = sizeof(id);
	int error = gnutls_x509_crt_get_key_id(crt, 0, id, &size);

	return error < 0 ? error : gnutls_x509_crt_set_subject_key_id(crt, id, size);
}

static int certificate_finish(gnutls_x509_crt_t crt, gnutls_x509_crt_t issuer,
			      gnutls_x509_privkey_t key, struct buf *ret)
{
	gnutls_datum_t pem = { 0 };
	int error = set_key_id(crt);

	if (error >= 0)
		error = gnutls_x509_crt_sign2(crt, issuer, key, GNUTLS_DIG_SHA256, 0);
	if (error >= 0)
		error = gnutls_x509_crt_export2(crt, GNUTLS_X509_FMT_PEM, &pem);
	if (error >= 0)
		datum_move_to_buf(&pem, ret);
	return error;
}

/* ---- those that sign themselves ---- */

static int make_own(const char *name, bool is_ca, const struct buf *key_pem, struct buf *ret)
{
	_cleanup_(gnutls_x509_privkey_deinitp) gnutls_x509_privkey_t key = NULL;
	_cleanup_(gnutls_x509_crt_deinitp) gnutls_x509_crt_t crt = NULL;
	int error = private_key_import(key_pem, &key);

	if (error >= 0)
		error = certificate_begin(name, &crt);
	if (error >= 0)
		error = gnutls_x509_crt_set_key(crt, key);
	if (error >= 0)
		error = gnutls_x509_crt_set_basic_constraints(crt, is_ca, -1);
	if (error >= 0)
		error = gnutls_x509_crt_set_key_usage(crt, is_ca ? GNUTLS_KEY_KEY_CERT_SIGN
								 : GNUTLS_KEY_DIGITAL_SIGNATURE);
	return error < 0 ? error : certificate_finish(crt, crt, key, ret);
}

int certificate_make_ca(const char *cluster, const struct buf *key, struct buf *ret,
			struct buf *why)
{
	int error = make_own(cluster, true, key, ret);

	return error < 0 ? certificate_fail(why, "the CA certificate cannot be created", error)
			 : 0;
}

int certificate_make_own(const struct buf *key, struct buf *ret, struct buf *why)
{
	int error = make_own("clusterd", false, key, ret);

	return error < 0 ? certificate_fail(why, "a certificate cannot be created", error) : 0;
}

/* ---- requests ---- */

int certificate_ask(const char *name, const struct buf *key_pem, struct buf *ret, struct buf *why)
{
	_cleanup_(gnutls_x509_privkey_deinitp) gnutls_x509_privkey_t key = NULL;
	_cleanup_(gnutls_x509_crq_deinitp) gnutls_x509_crq_t request = NULL;
	gnutls_datum_t pem = { 0 };
	int error = private_key_import(key_pem, &key);

	if (error >= 0)
		error = gnutls_x509_crq_init(&request);
	if (error >= 0)
		error = gnutls_x509_crq_set_version(request, 1);
	if (error >= 0)
		error = gnutls_x509_crq_set_dn_by_oid(request, GNUTLS_OID_X520_COMMON_NAME, 0, name,
						      (unsigned)strlen(name));
	if (error >= 0)
		error = gnutls_x509_crq_set_key(request, key);
	if (error >= 0)
		error = gnutls_x509_crq_sign2(request, key, GNUTLS_DIG_SHA256, 0);
	if (error >= 0)
		error = gnutls_x509_crq_export2(request, GNUTLS_X509_FMT_PEM, &pem);
	if (error < 0)
		return certificate_fail(why, "the certificate request cannot be created", error);
	datum_move_to_buf(&pem, ret);
	return 0;
}

static int read_request(const void *pem, size_t len, gnutls_pubkey_t *ret)
{
	_cleanup_(gnutls_x509_crq_deinitp) gnutls_x509_crq_t request = NULL;
	const gnutls_datum_t datum = { (void *)pem, (unsigned)len };
	int error = gnutls_x509_crq_init(&request);

	if (error >= 0)
		error = gnutls_x509_crq_import(request, &datum, GNUTLS_X509_FMT_PEM);
	if (error >= 0)
		error = gnutls_x509_crq_verify(request, 0);
	if (error >= 0)
		error = gnutls_pubkey_init(ret);
	return error < 0 ? error : gnutls_pubkey_import_x509_crq(*ret, request, 0);
}

int certificate_read_request(const void *request, size_t len, uint8_t ret_pin[CERTIFICATE_PIN_SIZE],
			     struct buf *why)
{
	_cleanup_(gnutls_pubkey_deinitp) gnutls_pubkey_t key = NULL;
	size_t size = CERTIFICATE_PIN_SIZE;
	int error = read_request(request, len, &key);

	if (error >= 0)
		error = gnutls_pubkey_get_key_id(key, GNUTLS_KEYID_USE_SHA256, ret_pin, &size);
	return error < 0 ? certificate_fail(why, "the certificate request is not valid", error)
			 : 0;
}

static int set_address(gnutls_x509_crt_t crt, const char *address)
{
	uint8_t ip[sizeof(struct in6_addr)];

	if (inet_pton(AF_INET, address, ip) == 1)
		return gnutls_x509_crt_set_subject_alt_name(
			crt, GNUTLS_SAN_IPADDRESS, ip, sizeof(struct in_addr), GNUTLS_FSAN_APPEND);
	if (inet_pton(AF_INET6, address, ip) == 1)
		return gnutls_x509_crt_set_subject_alt_name(
			crt, GNUTLS_SAN_IPADDRESS, ip, sizeof(struct in6_addr), GNUTLS_FSAN_APPEND);
	return gnutls_x509_crt_set_subject_alt_name(crt, GNUTLS_SAN_DNSNAME, address,
						    (unsigned)strlen(address), GNUTLS_FSAN_APPEND);
}

/* libvirt and QEMU want both usages, whatever the key is. */
static int set_subject(gnutls_x509_crt_t crt, const struct certificate_subject *subject)
{
	int error = gnutls_x509_crt_set_basic_constraints(crt, 0, -1);

	if (error >= 0)
		error = gnutls_x509_crt_set_key_usage(crt, GNUTLS_KEY_DIGITAL_SIGNATURE |
								   GNUTLS_KEY_KEY_ENCIPHERMENT);
	if (error >= 0)
		error = gnutls_x509_crt_set_key_purpose_oid(crt, GNUTLS_KP_TLS_WWW_SERVER, 0);
	if (error >= 0)
		error = gnutls_x509_crt_set_key_purpose_oid(crt, GNUTLS_KP_TLS_WWW_CLIENT, 0);
	for (size_t i = 0; i < subject->addresses_n && error >= 0; i++)
		error = set_address(crt, subject->addresses[i]);
	return error;
}

static int certificate_issue(const struct buf *ca_pem, const struct buf *key_pem,
			     gnutls_pubkey_t subject_key, const struct certificate_subject *subject,
			     struct buf *ret)
{
	_cleanup_(gnutls_x509_privkey_deinitp) gnutls_x509_privkey_t key = NULL;
	_cleanup_(gnutls_x509_crt_deinitp) gnutls_x509_crt_t ca = NULL, crt = NULL;
	const gnutls_datum_t datum = datum_of(ca_pem);
	int error = private_key_import(key_pem, &key);

	if (error >= 0)
		error = gnutls_x509_crt_init(&ca);
	if (error >= 0)
		error = gnutls_x509_crt_import(ca, &datum, GNUTLS_X509_FMT_PEM);
	if (error >= 0)
		error = certificate_begin(subject->name, &crt);
	if (error >= 0)
		error = gnutls_x509_crt_set_pubkey(crt, subject_key);
	if (error >= 0)
		error = set_subject(crt, subject);
	return error < 0 ? error : certificate_finish(crt, ca, key, ret);
}

int certificate_sign(const struct buf *ca, const struct buf *ca_key, const void *request,
		     size_t len, const struct certificate_subject *subject, struct buf *ret,
		     struct buf *why)
{
	_cleanup_(gnutls_pubkey_deinitp) gnutls_pubkey_t key = NULL;
	int error = read_request(request, len, &key);

	if (error >= 0)
		error = certificate_issue(ca, ca_key, key, subject, ret);
	return error < 0 ? certificate_fail(why, "the certificate cannot be signed", error) : 0;
}
