/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/key_faults.h"

#include <string.h>
#include <sys/param.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/keys/rekey.h"
#include "clusterd/core/outside/outside.h"
#include "join/pki.h"
#include "messages/keys.h"

#define HOUR_MS (UINT64_C(3600) * 1000)
#define DAY_MS (24 * HOUR_MS)
#define CERTIFICATE_LEAD_MS (28 * DAY_MS) /* ACME clients renew theirs 30 days ahead */
#define API_KEY_LEAD_MS (21 * DAY_MS)
#define API_KEY_NAME "API-key"

enum { STEP_MS = 3 * 60 * 1000, KINDS_MAX = 8 };

static const struct view_field expiry_fields[] = {
	{ "name", TEXT, "`libvirt`, `libvirt-CA`, `QEMU`, `QEMU-CA`, `HTTPS` or `API-key`" },
	{ "until_ms", NUMBER, "when it expires" },
	{ "own", BOOLEAN, "the cluster has the key of its CA" },
	{ 0 },
};
const struct view_table view_expiry = { "Expiry", &wire__expiry__descriptor, expiry_fields };

struct earliest {
	const Wire__Expiry *expiry;
	const char *node;
};

/* Returns how many kinds there are. */
static size_t find_earliest(const struct state *state, struct earliest ret[KINDS_MAX])
{
	size_t n = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		for (size_t c = 0; !node->gone && c < node->n_certificates; c++) {
			const Wire__Expiry *expiry = node->certificates[c];
			size_t k = 0;

			while (k < n && strcmp(ret[k].expiry->name, expiry->name) != 0)
				k++;
			if (k == KINDS_MAX ||
			    (k < n && ret[k].expiry->until_ms <= expiry->until_ms))
				continue;
			ret[k] = (struct earliest){ expiry, node->name };
			n += k == n;
		}
	}
	return n;
}

/*
 * The first expiry of the keys that are near it at that time; 0: none is. A key for less than a
 * week is meant to expire, and one for a month must not be a problem for most of its life.
 */
static uint64_t api_key_expiry(const struct state *state, uint64_t at_ms, unsigned *ret_count)
{
	uint64_t first_ms = 0;

	for (int place = 0; place < OUTSIDE_KEYS_MAX; place++) {
		const Wire__ApiKey *key = outside_key(state, place);

		if (!key || key->until_ms < key->added_ms + 7 * DAY_MS)
			continue;
		if (at_ms + MIN((key->until_ms - key->added_ms) / 4, API_KEY_LEAD_MS) <
		    key->until_ms)
			continue;
		if (ret_count)
			++*ret_count;
		if (!first_ms || key->until_ms < first_ms)
			first_ms = key->until_ms;
	}
	return first_ms;
}

json_t *key_faults_expiries(const struct view *view)
{
	Wire__Expiry of_keys = WIRE__EXPIRY__INIT;
	struct earliest kinds[KINDS_MAX];
	size_t n = find_earliest(view->source->state, kinds);
	json_t *list = json_array();

	for (size_t i = 0; i < n; i++)
		json_array_append_new(list, view_part(&view_expiry, view, kinds[i].expiry));
	of_keys.name = (char *)API_KEY_NAME;
	of_keys.until_ms = api_key_expiry(view->source->state, INT64_MAX, NULL);
	if (of_keys.until_ms)
		json_array_append_new(list, view_part(&view_expiry, view, &of_keys));
	return list;
}

/* ---------------------------------------------------------------- problems */

char *key_faults_of_rekey(const struct view_source *source)
{
	const Wire__Rekey *rekey = rekey_of(source->state);
	const Wire__Node *outsider;

	if (!rekey_is_running(source->state))
		return NULL;
	outsider = rekey_outsider(source->state, rekey);
	if (outsider)
		return mem_printf(MSG_KEYS_REKEY_OUTSIDER, outsider->name);
	for (size_t i = 0; i < rekey->n_members; i++) {
		const Wire__Rekey__Member *member = rekey->members[i];

		if (!member->left_out && member->done < rekey->step && *member->text)
			return mem_printf(MSG_KEYS_REKEY_FAILS, member->name, member->text);
	}
	for (size_t i = 0; i < rekey->n_members; i++) {
		const Wire__Rekey__Member *member = rekey->members[i];
		const Wire__Node *node = state_node(source->state, member->node);

		if (node && !member->left_out &&
		    (node->state != WIRE__NODE__STATE__UP ||
		     (member->done < rekey->step && source->wall_ms > rekey->since_ms + STEP_MS)))
			return mem_printf(MSG_KEYS_REKEY_WAITS, member->name, member->name);
	}
	return NULL;
}

/* It takes the reason over, which may be NULL. */
static void add_problem(json_t *list, const char *name, char *reason)
{
	if (reason)
		json_array_append_new(list, json_pack("{s:s,s:s}", "name", name, "reason", reason));
	free(reason);
}

static const char *distance(char out[TEXT_QUANTITY_SIZE], uint64_t a_ms, uint64_t b_ms)
{
	uint64_t ms = a_ms > b_ms ? a_ms - b_ms : b_ms - a_ms;

	return text_format_ms(out, ms > HOUR_MS ? ms - ms % HOUR_MS : ms);
}

static const char *remedy_for(const Wire__Expiry *expiry)
{
	if (strcmp(expiry->name, PKI_GATE_NAME) == 0)
		return MSG_KEYS_RENEW_GATE;
	if (!expiry->own)
		return MSG_KEYS_RENEW_BY_HAND;
	return strstr(expiry->name, PKI_CA_ENDING) ? MSG_KEYS_RENEW_BY_REKEY : MSG_KEYS_RENEW_FAILS;
}

json_t *key_faults_list(const struct view *view)
{
	const struct state *state = view->source->state;
	const Wire__BackupKeys *keys =
		state_cluster(state) ? state_cluster(state)->backup_keys : NULL;
	unsigned keys_n = 0;
	uint64_t now_ms = view->source->wall_ms, key_ms = api_key_expiry(state, now_ms, &keys_n);
	struct earliest kinds[KINDS_MAX];
	size_t n = find_earliest(state, kinds);
	char time[TEXT_QUANTITY_SIZE];
	json_t *list = json_array();

	for (size_t i = 0; i < n; i++) {
		const Wire__Expiry *one = kinds[i].expiry;

		if (one->until_ms <= now_ms + CERTIFICATE_LEAD_MS)
			add_problem(list, one->name,
				    mem_printf(one->until_ms > now_ms ? MSG_KEYS_EXPIRES
								      : MSG_KEYS_EXPIRED,
					       one->name, kinds[i].node,
					       distance(time, one->until_ms, now_ms),
					       remedy_for(one)));
	}
	/* Readers see the status, but not the names of keys. */
	if (key_ms) {
		struct buf text = { 0 };

		buf_printf(&text, key_ms > now_ms ? MSG_KEYS_API_KEY_EXPIRES
						  : MSG_KEYS_API_KEY_EXPIRED,
			   distance(time, key_ms, now_ms));
		/* Each further key makes this a new problem, which nobody has acknowledged. */
		if (keys_n > 1)
			buf_printf(&text, "; %u keys are affected", keys_n);
		add_problem(list, API_KEY_NAME, buf_steal_str(&text));
	}
	add_problem(list, "rekey", key_faults_of_rekey(view->source));
	if (keys && keys->encrypts && keys->exposed && !rekey_is_running(state))
		add_problem(list, "backups", mem_strdup(MSG_KEYS_BACKUP_KEY_OLD));
	return list;
}
