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
	VALID_DAYS = 36500,
	/* All begin in 2000, so one that was signed under a wrong clock stays valid afterwards. */
	BEGIN_S = 946684800,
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

static int set_serial_and_time(gnutls_x509_crt_t crt)
{
	time_t end_s = (time_t)(clock_wall_ms() / 1000) + (time_t)VALID_DAYS * DAY_S;
	int error = set_serial(crt);

	if (error >= 0)
		error = gnutls_x509_crt_set_activation_time(crt, BEGIN_S);
	return error < 0 ? error : gnutls_x509_crt_set_expiration_time(crt, end_s);
}

static int certificate_begin(const char *name, gnutls_x509_crt_t *ret)
{
	int error = gnutls_x509_crt_init(ret);

	if (error >= 0)
		error = gnutls_x509_crt_set_version(*ret, 3);
	if (error >= 0)
		error = set_serial_and_time(*ret);
	return error < 0 ? error : set_name(*ret, name);
}

static int certificate_import(const struct buf *pem, gnutls_x509_crt_t *ret)
{
	const gnutls_datum_t datum = datum_of(pem);
	int error = gnutls_x509_crt_init(ret);

	return error < 0 ? error : gnutls_x509_crt_import(*ret, &datum, GNUTLS_X509_FMT_PEM);
}

static int set_key_id(gnutls_x509_crt_t crt)
{
	uint8_t id[64];
	size_t size = sizeof(id);
	int error = gnutls_x509_crt_get_key_id(crt, 0, id, &size);

	/* One that is renewed has it already, and GnuTLS sets none twice. */
	if (gnutls_x509_crt_get_subject_key_id(crt, NULL, &(size_t){ 0 }, NULL) ==
	    GNUTLS_E_SHORT_MEMORY_BUFFER)
		return 0;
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
	int error = private_key_import(key_pem, &key);

	if (error >= 0)
		error = certificate_import(ca_pem, &ca);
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

int certificate_for_key(const struct buf *ca, const struct buf *ca_key, const struct buf *key,
			const struct certificate_subject *subject, struct buf *ret, struct buf *why)
{
	_cleanup_(buf_free) struct buf request = { 0 };
	int r = certificate_ask(subject->name, key, &request, why);

	return r ?: certificate_sign(ca, ca_key, request.data, request.len, subject, ret, why);
}

/* ---- those that exist ---- */

uint64_t certificate_expiry_ms(const struct buf *pem)
{
	const gnutls_datum_t datum = datum_of(pem);
	gnutls_x509_crt_t *all = NULL;
	uint64_t first_ms = 0;
	unsigned n = 0;

	if (!pem->len || gnutls_x509_crt_list_import2(&all, &n, &datum, GNUTLS_X509_FMT_PEM, 0) < 0)
		return 0;
	for (unsigned i = 0; i < n; i++) {
		time_t end_s = gnutls_x509_crt_get_expiration_time(all[i]);

		if (end_s > 0 && (!first_ms || (uint64_t)end_s * 1000 < first_ms))
			first_ms = (uint64_t)end_s * 1000;
		gnutls_x509_crt_deinit(all[i]);
	}
	gnutls_free(all);
	return first_ms;
}

bool certificate_has_key(const struct buf *pem, const struct buf *key_pem)
{
	_cleanup_(gnutls_x509_privkey_deinitp) gnutls_x509_privkey_t key = NULL;
	_cleanup_(gnutls_x509_crt_deinitp) gnutls_x509_crt_t crt = NULL;
	uint8_t ids[2][CERTIFICATE_PIN_SIZE];
	size_t size = CERTIFICATE_PIN_SIZE;

	return pem->len && key_pem->len && certificate_import(pem, &crt) >= 0 &&
	       private_key_import(key_pem, &key) >= 0 &&
	       gnutls_x509_crt_get_key_id(crt, GNUTLS_KEYID_USE_SHA256, ids[0], &size) >= 0 &&
	       gnutls_x509_privkey_get_key_id(key, GNUTLS_KEYID_USE_SHA256, ids[1], &size) >= 0 &&
	       memcmp(ids[0], ids[1], size) == 0;
}

/*
 * The identifiers of the keys are set when it is signed. libvirt refuses the key usage that
 * certtool gives to an elliptic key, and accepts a certificate without any.
 */
static int copy_extensions(gnutls_x509_crt_t from, gnutls_x509_crt_t to)
{
	int error = 0;

	for (unsigned i = 0; error >= 0; i++) {
		gnutls_datum_t data = { 0 };
		char oid[128];
		unsigned is_critical;

		error = gnutls_x509_crt_get_extension_info(from, i, oid, &(size_t){ sizeof(oid) },
							   &is_critical);
		if (error < 0 || strcmp(oid, GNUTLS_X509EXT_OID_SUBJECT_KEY_ID) == 0 ||
		    strcmp(oid, GNUTLS_X509EXT_OID_KEY_USAGE) == 0 ||
		    strcmp(oid, GNUTLS_X509EXT_OID_AUTHORITY_KEY_ID) == 0)
			continue;
		error = gnutls_x509_crt_get_extension_data2(from, i, &data)
				?: gnutls_x509_crt_set_extension_by_oid(to, oid, data.data,
									data.size, is_critical);
		gnutls_free(data.data);
	}
	return error == GNUTLS_E_REQUESTED_DATA_NOT_AVAILABLE ? 0 : error;
}

/* GnuTLS cannot change the dates of a certificate that it has imported. */
static int copy_certificate(gnutls_x509_crt_t from, gnutls_x509_crt_t *ret)
{
	_cleanup_(gnutls_pubkey_deinitp) gnutls_pubkey_t key = NULL;
	gnutls_datum_t name = { 0 };
	int error = gnutls_x509_crt_init(ret) ?: gnutls_x509_crt_set_version(*ret, 3);

	error = error ?: gnutls_x509_crt_get_dn3(from, &name, 0);
	error = error ?: gnutls_x509_crt_set_dn(*ret, (const char *)name.data, NULL);
	gnutls_free(name.data);
	error = error ?: gnutls_pubkey_init(&key) ?: gnutls_pubkey_import_x509(key, from, 0);
	error = error ?: gnutls_x509_crt_set_pubkey(*ret, key);
	return error ?: copy_extensions(from, *ret) ?: set_serial_and_time(*ret);
}

int certificate_renew(const struct buf *ca_pem, const struct buf *key_pem, const struct buf *old,
		      struct buf *ret, struct buf *why)
{
	_cleanup_(gnutls_x509_privkey_deinitp) gnutls_x509_privkey_t key = NULL;
	_cleanup_(gnutls_x509_crt_deinitp) gnutls_x509_crt_t ca = NULL, crt = NULL, new = NULL;
	const unsigned any_time =
		GNUTLS_VERIFY_DISABLE_TIME_CHECKS | GNUTLS_VERIFY_DISABLE_TRUSTED_TIME_CHECKS;
	int error = private_key_import(key_pem, &key);
	unsigned status = 0;

	if (error >= 0)
		error = certificate_import(ca_pem, &ca);
	if (error >= 0)
		error = certificate_import(old, &crt);
	if (error >= 0)
		error = gnutls_x509_crt_verify(crt, &ca, 1, any_time, &status);
	if (error >= 0 && status)
		return -EKEYREJECTED;
	if (error >= 0)
		error = copy_certificate(crt, &new);
	if (error >= 0)
		error = certificate_finish(new, ca, key, ret);
	return error < 0 ? certificate_fail(why, "the certificate cannot be renewed", error) : 0;
}
