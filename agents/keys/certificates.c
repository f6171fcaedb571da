/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/keys/certificates.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "agents/keys/libvirt_tls.h"
#include "agents/keys/stage.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "join/driver/certificate.h"
#include "join/driver/files.h"
#include "process/clock.h"

#define RENEW_AHEAD_MS (UINT64_C(90) * 24 * 3600 * 1000)
/* libvirt may still have a certificate from before the last renewal. */
#define RELOAD_DUE CLUSTERD_CONF_DIR "/libvirt.reload"

bool certificates_are_own(const struct pki *pki)
{
	_cleanup_(certificate_wipe) struct buf ca = { 0 }, key = { 0 };

	return files_read(pki->ca, &ca) == 0 && files_read(pki->ca_key, &key) == 0 &&
	       certificate_has_key(&ca, &key);
}

/* 0: there is no such certificate. */
static uint64_t expiry_of(const char *path)
{
	_cleanup_(buf_free) struct buf pem = { 0 };

	return files_read(path, &pem) == 0 ? certificate_expiry_ms(&pem) : 0;
}

static int renew(const struct pki *pki, const char *path)
{
	_cleanup_(certificate_wipe) struct buf ca = { 0 }, key = { 0 }, old = { 0 }, new = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };
	int r = files_read(pki->ca, &ca) ?: files_read(pki->ca_key, &key) ?: files_read(path, &old);

	r = r ?: certificate_renew(&ca, &key, &old, &new, &why);
	if (r == 0 && pki == &pkis[PKI_LIBVIRT])
		r = stage_write_file(RELOAD_DUE, &(struct buf){ 0 }, 0600, &why);
	r = r ?: stage_write_file(path, &new, 0644, &why);
	if (r < 0 && r != -EKEYREJECTED)
		fprintf(stderr, "%s was not renewed: %s\n", path,
			why.len ? buf_str(&why) : strerror(-r));
	return r;
}

static void add_expiry(json_t *list, const char *name, const char *ending, uint64_t until_ms,
		       bool is_own)
{
	if (until_ms)
		json_array_append_new(list, json_pack("{ss+ sI sb}", "name", name, ending,
						      "until_ms", (json_int_t)until_ms, "own",
						      is_own));
}

/* Returns whether one was renewed. */
static bool tend_pki(const struct pki *pki, json_t *list)
{
	bool is_own = certificates_are_own(pki), is_renewed = false, is_foreign = !is_own;
	uint64_t first_ms = 0;

	for (size_t end = 0; end < PKI_ENDS; end++) {
		const char *path = pki->certificates[end];
		uint64_t until_ms = expiry_of(path);

		if (is_own && until_ms && until_ms < clock_wall_ms() + RENEW_AHEAD_MS) {
			int r = renew(pki, path);

			is_renewed |= r == 0;
			is_foreign |= r == -EKEYREJECTED;
			until_ms = expiry_of(path);
		}
		if (until_ms && (!first_ms || until_ms < first_ms))
			first_ms = until_ms;
	}
	add_expiry(list, pki->name, "", first_ms, !is_foreign);
	add_expiry(list, pki->name, PKI_CA_ENDING, expiry_of(pki->ca), is_own);
	return is_renewed;
}

json_t *certificates_tend(const json_t *node)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	json_t *list = json_array();
	bool is_renewed = false;

	for (const struct pki *pki = pkis; pki < pkis + PKI_KINDS; pki++)
		is_renewed |= tend_pki(pki, list);
	add_expiry(list, PKI_GATE_NAME, "", expiry_of(PKI_GATE_CERTIFICATE), false);
	if (files_exists(RELOAD_DUE) && libvirt_tls_reload(node, &why) < 0) {
		fprintf(stderr, "libvirt still has its old certificate: %s\n", buf_str(&why));
		/* The expiry on record is the one that still counts. */
		json_array_set(list, 0, json_array_get(json_object_get(node, "certificates"), 0));
	} else {
		files_remove(RELOAD_DUE);
	}
	return json_pack("{so sb}", "certificates", list, "renewed", is_renewed);
}
