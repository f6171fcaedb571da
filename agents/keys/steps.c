/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/keys/steps.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "agents/keys/certificates.h"
#include "agents/keys/deal.h"
#include "agents/keys/libvirt_tls.h"
#include "agents/keys/ring_key.h"
#include "api/json_field.h"
#include "backup/cluster/seal.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "file/secret_key.h"
#include "join/driver/certificate.h"
#include "join/driver/files.h"
#include "process/clock.h"

#define SECRET_NAME "secret.key"

enum { RING_KEY_BYTES = 256, CLOCKS_APART_MS = 24 * 3600 * 1000, ADDRESSES_MAX = 8 };

static const json_t *record_of(const struct rekey_work *work)
{
	return json_object_get(work->view, "rekey");
}

static const json_t *node_of(const struct rekey_work *work)
{
	return json_object_get(work->view, "node");
}

bool steps_stage_fits(const struct rekey_work *work)
{
	return work->stage && json_equal(json_object_get(work->stage, "rekey"),
					 json_object_get(record_of(work), "begun_ms"));
}

/* The files of a CA have their paths as names, and only one that the cluster owns has any. */
static bool is_replaced(const json_t *files, const struct pki *pki)
{
	return json_object_get(files, pki->ca);
}

static bool replaces(const struct rekey_work *work, const struct pki *pki)
{
	return is_replaced(json_object_get(work->stage, "new"), pki);
}

/* ---------------------------------------------------------------- OFFER and DEAL */

static int check_clock(const struct rekey_work *work, struct buf *why)
{
	uint64_t apart_ms = (uint64_t)llabs(field_number(record_of(work), "begun_ms") -
					    (json_int_t)clock_wall_ms());
	char time[TEXT_QUANTITY_SIZE];

	if (apart_ms < CLOCKS_APART_MS)
		return 0;
	return backup_fail(why, -ETIME, "its clock is %s away from the time of the request: "
			   "unless the node was down for that long, correct the nodes' clocks; "
			   "then repeat the command",
			   text_format_ms(time, apart_ms));
}

static int offer(struct rekey_work *work, struct buf *why)
{
	_cleanup_(freep) char *private_key = deal_random(DEAL_PRIVATE_BYTES), *public_key = NULL;
	int own_cas = 0, r = check_clock(work, why) ?: ring_key_check(why);

	for (int kind = 0; kind < PKI_KINDS; kind++)
		own_cas |= certificates_are_own(&pkis[kind]) << kind;
	if (r == 0 && own_cas & 1 << PKI_LIBVIRT)
		r = libvirt_tls_check(node_of(work), why);
	if (r == 0 && !steps_stage_fits(work)) {
		json_decref(work->stage);
		work->stage = json_pack("{ss}", "private", private_key);
		r = stage_set(work->stage, "rekey",
			      json_integer(field_number(record_of(work), "begun_ms")), why);
	}
	if (r < 0)
		return r;
	public_key = deal_offer_of(field_text(work->stage, "private"));
	json_object_update_new(work->report,
			       json_pack("{ss? si}", "offer", public_key, "own_cas", own_cas));
	return 0;
}

/* A certificate finds its CA by the name, and both CAs are trusted for a while. */
static int make_ca(const struct rekey_work *work, const struct pki *pki, json_t *files,
		   struct buf *why)
{
	_cleanup_(freep) char *mark = deal_random(4);
	_cleanup_(freep) char *name =
		mem_printf("%.40s %s %s", field_text(work->view, "cluster"), pki->name, mark);
	_cleanup_(certificate_wipe) struct buf key = { 0 }, ca = { 0 };
	int r = certificate_make_key(&key, why) ?: certificate_make_ca(name, &key, &ca, why);

	stage_put(files, pki->ca, &ca);
	stage_put(files, pki->ca_key, &key);
	return r;
}

/* All members deal, and the first deal in the log counts. */
static int deal(struct rekey_work *work, struct buf *why)
{
	_cleanup_(freep) char *ring_key = deal_random(RING_KEY_BYTES);
	_cleanup_(freep) char *secret_key = deal_random(SECRET_KEY_BYTES);
	json_auto_t *files = json_pack("{ss ss}", RING_KEY_NAME, ring_key, SECRET_NAME, secret_key);
	json_auto_t *offers = json_array();
	const json_t *member;
	int r = 0;
	size_t i;

	for (int kind = 0; r == 0 && kind < PKI_KINDS; kind++)
		if (field_number(record_of(work), "own_cas") & 1 << kind)
			r = make_ca(work, &pkis[kind], files, why);
	json_array_foreach(json_object_get(record_of(work), "members"), i, member)
		if (!field_true(member, "left_out"))
			json_array_append(offers, json_object_get(member, "offer"));
	if (r == 0 && json_object_set_new(work->report, "deal", deal_make(files, offers)) < 0)
		return backup_fail(why, -EINVAL, "a node has offered a key that is not valid");
	return r;
}

/* ---------------------------------------------------------------- TRUST */

static int make_own_certificate(const struct rekey_work *work, const struct pki *pki, json_t *files,
				struct buf *why)
{
	_cleanup_(certificate_wipe) struct buf ca = { 0 }, ca_key = { 0 }, key = { 0 }, own = { 0 };
	const json_t *list = json_object_get(node_of(work), "addresses");
	const char *addresses[ADDRESSES_MAX];
	struct certificate_subject subject = { field_text(node_of(work), "name"), addresses };
	int r;

	for (size_t i = 0; i < json_array_size(list) && i < ADDRESSES_MAX; i++)
		addresses[subject.addresses_n++] = json_string_value(json_array_get(list, i));
	seal_from_hex(field_text(files, pki->ca), &ca);
	seal_from_hex(field_text(files, pki->ca_key), &ca_key);
	r = certificate_make_key(&key, why)
		    ?: certificate_for_key(&ca, &ca_key, &key, &subject, &own, why);
	stage_put(files, pki->keys[0], &key);
	stage_put(files, pki->certificates[0], &own);
	return r;
}

static int take_deal(struct rekey_work *work, struct buf *why)
{
	json_auto_t *old = json_object();
	json_auto_t *new = deal_open(json_object_get(record_of(work), "deal"),
				     field_text(work->stage, "private"));
	int r = new ? 0 : backup_fail(why, -EKEYREJECTED, "it cannot decrypt the new keys");

	r = r ?: stage_take_file(old, RING_KEY_NAME, RING_KEY_FILE, why);
	r = r ?: stage_take_file(old, SECRET_NAME, work->secret_key, why);
	for (const struct pki *pki = pkis; r == 0 && pki < pkis + PKI_KINDS; pki++)
		if (is_replaced(new, pki))
			r = stage_take_file(old, pki->ca, pki->ca, why)
				    ?: make_own_certificate(work, pki, new, why);
	r = r ?: stage_set(work->stage, "old", json_incref(old), why);
	return r ?: stage_set(work->stage, "new", json_incref(new), why);
}

/* libvirt refuses a file in which any CA has expired. Nothing works with that one anyway. */
static bool old_ca_is_valid(const struct rekey_work *work, const struct pki *pki)
{
	_cleanup_(buf_free) struct buf old = { 0 };

	stage_get(work->stage, "old", pki->ca, &old);
	return certificate_expiry_ms(&old) > clock_wall_ms();
}

/* The first CA in the file is the one whose key this node has. second: NULL for none. */
static int write_cas(const struct rekey_work *work, const char *first, const char *second,
		     struct buf *why)
{
	int r = 0;

	for (const struct pki *pki = pkis; r == 0 && pki < pkis + PKI_KINDS; pki++) {
		_cleanup_(buf_free) struct buf text = { 0 };
		bool has_both = second && old_ca_is_valid(work, pki);

		if (!replaces(work, pki))
			continue;
		stage_get(work->stage, has_both ? first : "new", pki->ca, &text);
		if (has_both) {
			buf_append_byte(&text, '\n');
			stage_get(work->stage, second, pki->ca, &text);
		}
		r = stage_write_file(pki->ca, &text, 0644, why);
	}
	return r;
}

static int reload_libvirt(const struct rekey_work *work, struct buf *why)
{
	return replaces(work, &pkis[PKI_LIBVIRT]) ? libvirt_tls_reload(node_of(work), why) : 0;
}

static char *other_key_path(const struct rekey_work *work, const char *ending)
{
	time_t begun_s = (time_t)(field_number(work->stage, "rekey") / 1000);
	struct tm utc = { 0 };
	char date[32];

	gmtime_r(&begun_s, &utc);
	strftime(date, sizeof(date), "%Y-%m-%dT%H%M%SZ", &utc);
	return mem_printf("%s%s%s", work->secret_key, ending, date);
}

static int write_other_key(const struct rekey_work *work, const char *age, const char *ending,
			   struct buf *why)
{
	_cleanup_(freep) char *path = other_key_path(work, ending);
	_cleanup_(seal_wipe_buf) struct buf key = { 0 };

	stage_get(work->stage, age, SECRET_NAME, &key);
	return key.len ? stage_write_file(path, &key, 0400, why) : 0;
}

static int trust(struct rekey_work *work, struct buf *why)
{
	int r = json_object_get(work->stage, "new") ? 0 : take_deal(work, why);

	r = r ?: write_other_key(work, "old", SECRET_KEY_RETIRED, why);
	r = r ?: write_other_key(work, "new", SECRET_KEY_NEXT, why);
	r = r ?: write_cas(work, "old", "new", why);
	return r < 0 || !old_ca_is_valid(work, &pkis[PKI_LIBVIRT]) ? r : reload_libvirt(work, why);
}

/* ---------------------------------------------------------------- USE and RESEAL */

/* An administrator may have had QEMU run as another user. */
static uid_t owner_of_key(const struct pki *pki)
{
	struct stat st;

	if (pki != &pkis[PKI_QEMU])
		return (uid_t)-1;
	return stat(pki->keys[0], &st) == 0 && st.st_uid ? st.st_uid : files_owner_of_qemu();
}

static int use_certificate(const struct rekey_work *work, const struct pki *pki, struct buf *why)
{
	_cleanup_(certificate_wipe) struct buf ca_key = { 0 }, key = { 0 }, own = { 0 };
	struct files_new files[2 * PKI_ENDS];
	int r;

	stage_get(work->stage, "new", pki->ca_key, &ca_key);
	stage_get(work->stage, "new", pki->keys[0], &key);
	stage_get(work->stage, "new", pki->certificates[0], &own);
	for (size_t end = 0; end < PKI_ENDS; end++) {
		files[2 * end] = (struct files_new){ pki->keys[end], key.data, key.len, 0600,
						     owner_of_key(pki) };
		files[2 * end + 1] = (struct files_new){ pki->certificates[end], own.data, own.len,
							 0644, (uid_t)-1 };
	}
	r = files_write_together(files, ARRAY_SIZE(files));
	if (r < 0)
		return backup_fail(why, r, "%s or its key cannot be written: %s",
				   pki->certificates[0], strerror(-r));
	return stage_write_file(pki->ca_key, &ca_key, 0400, why);
}

static int use(struct rekey_work *work, struct buf *why)
{
	_cleanup_(seal_wipe_buf) struct buf secret_key = { 0 };
	int r = write_cas(work, "new", "old", why);

	for (const struct pki *pki = pkis; r == 0 && pki < pkis + PKI_KINDS; pki++)
		if (replaces(work, pki))
			r = use_certificate(work, pki, why);
	stage_get(work->stage, "new", SECRET_NAME, &secret_key);
	r = r ?: stage_write_file(work->secret_key, &secret_key, 0400, why);
	return r ?: reload_libvirt(work, why);
}

/* The daemon adds the other secrets to this report. */
static int reseal(struct rekey_work *work, struct buf *why)
{
	const json_t *keys = json_object_get(json_object_get(work->view, "backup_keys"), "keys");
	_cleanup_(seal_wipe_buf) struct buf new = { 0 };
	json_t *changes = json_array();

	stage_get(work->stage, "new", SECRET_NAME, &new);
	json_object_set_new(work->report, "backup_keys", changes);
	for (size_t i = 0; i < json_array_size(keys); i++) {
		const char *before = json_string_value(json_array_get(keys, i));
		_cleanup_(seal_wipe) struct seal seal = { 0 };
		_cleanup_(freep) char *after = NULL;

		if (seal_unwrap(before, &new, &seal) == 0 ||
		    seal_unwrap_by_file(before, work->secret_key, &seal) < 0)
			continue;
		if (seal_wrap(&seal, &new, &after) < 0)
			return backup_fail(why, -EIO, "GnuTLS cannot encrypt a key of the backups");
		json_array_append_new(changes, json_pack("{ss ss}", "key", before, "value", after));
	}
	return 0;
}

/* ---------------------------------------------------------------- DROP */

static int drop(struct rekey_work *work, struct buf *why)
{
	_cleanup_(freep) char *next = other_key_path(work, SECRET_KEY_NEXT);
	int r = write_cas(work, "new", NULL, why) ?: reload_libvirt(work, why);

	if (r == 0 && replaces(work, &pkis[PKI_LIBVIRT]))
		r = libvirt_tls_drop_strangers(node_of(work),
					       json_object_get(work->view, "addresses"), why);
	files_remove(next);
	return r;
}

int steps_catch_up(struct rekey_work *work, struct buf *why)
{
	_cleanup_(seal_wipe_buf) struct buf key = { 0 };

	stage_get(work->stage, "new", RING_KEY_NAME, &key);
	if (!key.len)
		return 0;
	return stage_write_file(RING_KEY_FILE, &key, 0400, why)
		       ?: use(work, why) ?: drop(work, why);
}

/* ---------------------------------------------------------------- any of them */

int steps_run(struct rekey_work *work, Wire__Rekey__Step step, struct buf *why)
{
	static int (*const deeds[])(struct rekey_work *work, struct buf *why) = {
		[STEP(DEAL)] = deal,	 [STEP(TRUST)] = trust, [STEP(USE)] = use,
		[STEP(RESEAL)] = reseal, [STEP(DROP)] = drop,
	};
	int r;

	if (step == STEP(OFFER))
		return offer(work, why);
	if (!steps_stage_fits(work))
		return backup_fail(why, -ENOENT, PKI_REKEY_FILE " is missing or damaged: remove "
				   "the node, and let it join again afterwards");
	/* The daemon may show an earlier step while it catches up with the log. */
	if (step < field_number(work->stage, "begun"))
		return 0;
	r = stage_set(work->stage, "begun", json_integer(step), why);
	return r == 0 && deeds[step] ? deeds[step](work, why) : r;
}
