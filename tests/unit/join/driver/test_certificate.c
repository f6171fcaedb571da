/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What libvirt and QEMU look at, asked of GnuTLS, which both use. */
#include "join/driver/certificate.h"
#include "tests/unit/unit.h"

#include <gnutls/x509.h>
#include <string.h>

static struct buf ca_key, ca, key, request, certificate;

static gnutls_x509_crt_t read_certificate(const struct buf *pem)
{
	const gnutls_datum_t datum = { pem->data, (unsigned)pem->len };
	gnutls_x509_crt_t crt;

	CU_ASSERT_EQUAL_FATAL(gnutls_x509_crt_init(&crt), 0);
	CU_ASSERT_EQUAL_FATAL(gnutls_x509_crt_import(crt, &datum, GNUTLS_X509_FMT_PEM), 0);
	return crt;
}

static void make_all(void)
{
	static const char *const addresses[] = { "10.0.0.2", "fd00::2", "n2.example.org" };
	const struct certificate_subject subject = { "n2", addresses, ARRAY_SIZE(addresses) };
	struct buf why = { 0 };

	CU_ASSERT_EQUAL_FATAL(certificate_make_key(&ca_key, &why), 0);
	CU_ASSERT_EQUAL_FATAL(certificate_make_ca("hall1", &ca_key, &ca, &why), 0);
	CU_ASSERT_EQUAL_FATAL(certificate_make_key(&key, &why), 0);
	CU_ASSERT_EQUAL_FATAL(certificate_ask("whoever", &key, &request, &why), 0);
	CU_ASSERT_EQUAL_FATAL(certificate_sign(&ca, &ca_key, request.data, request.len, &subject,
					       &certificate, &why),
			      0);
	buf_free(&why);
}

static void free_all(void)
{
	certificate_wipe(&ca_key);
	certificate_wipe(&key);
	buf_free(&ca);
	buf_free(&request);
	buf_free(&certificate);
}

static void test_signed(void)
{
	gnutls_x509_crt_t issuer, node;
	unsigned usage = 0, critical, result = 0;
	char name[64];
	size_t size = sizeof(name);

	make_all();
	issuer = read_certificate(&ca);
	node = read_certificate(&certificate);
	CU_ASSERT_EQUAL(gnutls_x509_crt_verify(node, &issuer, 1, 0, &result), 0);
	CU_ASSERT_EQUAL(result, 0);
	CU_ASSERT_TRUE(gnutls_x509_crt_get_ca_status(issuer, &critical) > 0);
	CU_ASSERT_EQUAL(gnutls_x509_crt_get_ca_status(node, &critical), 0);
	CU_ASSERT_EQUAL(gnutls_x509_crt_get_key_usage(node, &usage, &critical), 0);
	CU_ASSERT_EQUAL(usage, GNUTLS_KEY_DIGITAL_SIGNATURE | GNUTLS_KEY_KEY_ENCIPHERMENT);
	CU_ASSERT_EQUAL(
		gnutls_x509_crt_get_dn_by_oid(node, GNUTLS_OID_X520_COMMON_NAME, 0, 0, name, &size),
		0);
	/* They outlast the cluster, and the year 2038. */
	CU_ASSERT(gnutls_x509_crt_get_expiration_time(issuer) > time(NULL) + 99LL * 365 * 86400);
	CU_ASSERT(gnutls_x509_crt_get_expiration_time(node) > time(NULL) + 99LL * 365 * 86400);
	/* As the cluster calls it, whatever it asked for. */
	CU_ASSERT_STRING_EQUAL(name, "n2");
	CU_ASSERT_TRUE(gnutls_x509_crt_check_hostname(node, "10.0.0.2"));
	CU_ASSERT_TRUE(gnutls_x509_crt_check_hostname(node, "fd00::2"));
	CU_ASSERT_TRUE(gnutls_x509_crt_check_hostname(node, "n2.example.org"));
	CU_ASSERT_FALSE(gnutls_x509_crt_check_hostname(node, "10.0.0.3"));
	gnutls_x509_crt_deinit(issuer);
	gnutls_x509_crt_deinit(node);
	free_all();
}

static void test_request(void)
{
	uint8_t one[CERTIFICATE_PIN_SIZE], other[CERTIFICATE_PIN_SIZE];
	struct buf second = { 0 }, why = { 0 };
	char *signature;

	make_all();
	CU_ASSERT_EQUAL(certificate_read_request(request.data, request.len, one, &why), 0);
	/* The same key under another name is the same machine. */
	CU_ASSERT_EQUAL(certificate_ask("n7", &key, &second, &why), 0);
	CU_ASSERT_EQUAL(certificate_read_request(second.data, second.len, other, &why), 0);
	CU_ASSERT_EQUAL(memcmp(one, other, sizeof(one)), 0);
	buf_free(&second);
	CU_ASSERT_EQUAL(certificate_ask("n7", &ca_key, &second, &why), 0);
	CU_ASSERT_EQUAL(certificate_read_request(second.data, second.len, other, &why), 0);
	CU_ASSERT_NOT_EQUAL(memcmp(one, other, sizeof(one)), 0);
	CU_ASSERT_EQUAL(why.len, 0);

	/* One who does not have the key. */
	signature = strstr((char *)request.data, "\n-----END") - 12;
	*signature = *signature == 'A' ? 'B' : 'A';
	CU_ASSERT_TRUE(certificate_read_request(request.data, request.len, other, &why) < 0);
	CU_ASSERT_TRUE(why.len > 0);
	CU_ASSERT_TRUE(certificate_read_request("", 0, other, &why) < 0);
	buf_free(&second);
	buf_free(&why);
	free_all();
}

UNIT_MAIN("join/driver/certificate", { "signed", test_signed }, { "request", test_request })
