/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm backup encrypt. */
#include <string.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "clusterctl/backup/passphrase.h"
#include "clusterctl/backup/unlock.h"
#include "clusterctl/client/secret_input.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/recovery/keys.h"
#include "clusterctl/report/change.h"

/* A new key would begin all chains again, so the same passphrase keeps the last one. */
static const char *same_key(const json_t *record, const struct buf *secret_key,
			    const char *passphrase)
{
	const json_t *keys = json_object_get(record, "keys");
	const char *last = json_string_value(json_array_get(keys, json_array_size(keys) - 1));
	_cleanup_(seal_wipe) struct seal old = { 0 }, new = { 0 };

	if (!last || field_true(record, "exposed") || seal_unwrap(last, secret_key, &old) < 0)
		return NULL;
	new = old;
	return seal_derive(&new, passphrase) == 0 && memcmp(new.key, old.key, sizeof(old.key)) == 0
		       ? last
		       : NULL;
}

static bool make_key(const struct cli_call *call, const json_t *record, char **ret,
		     bool *ret_is_same, struct ctl_error *ret_error)
{
	_cleanup_(secret_wipe) struct buf secret_key = { 0 }, passphrase = { 0 };
	const char *same;

	if (!keys_read_secret(&secret_key, ret_error) ||
	    !passphrase_get_new(call, &passphrase, ret_error))
		return false;
	same = same_key(record, &secret_key, buf_str(&passphrase));
	*ret_is_same = same && field_true(record, "encrypts");
	*ret = same ? mem_strdup(same) : NULL;
	return same || keys_make_seal(buf_str(&passphrase), ret, ret_error);
}

static void name_other_sites(struct ctl *ctl)
{
	_cleanup_(ctl_error_free) struct ctl_error ignored = { 0 };
	_cleanup_(json_decrefp) json_t *peers = NULL;
	const json_t *peer;
	size_t i;

	ctl_ask_list(ctl, ctl_request("peers"), &peers, &ignored);
	json_array_foreach(peers, i, peer)
		if (!field_true(peer, "vault"))
			ctl_say("%s must be able to run your VMs, so it receives them decrypted: "
				"to encrypt its backup store, run this command there as well.",
				field_text(peer, "name"));
}

static bool has_cluster_backup(struct ctl *ctl)
{
	_cleanup_(ctl_error_free) struct ctl_error ignored = { 0 };
	_cleanup_(json_decrefp) json_t *status = NULL;

	return ctl_ask_object(ctl, ctl_request("status"), &status, &ignored) &&
	       field_number(json_object_get(status, "cluster_backup"), "last_ms");
}

static int set_key(struct ctl *ctl, const char *key, bool is_change, const struct change *change)
{
	int exit = change_command(ctl, "backup_encrypt", json_pack("{s:s}", "key", key), change);

	if (exit == EXIT_OK && is_change && !cli_has(ctl->call, "plan") && has_cluster_backup(ctl))
		ctl_say("A cluster restore from an existing cluster backup would undo this change: "
			"create a new one with clusterctl cluster backup now");
	return exit;
}

int cmd_vm_backup_encrypt(struct ctl *ctl, const struct cli_call *call)
{
	struct change change = { .name = "new restore points",
				 .done = "%s are not encrypted; earlier ones stay as they are" };
	_cleanup_(json_decrefp) json_t *record = NULL;
	_cleanup_(freep) char *key = NULL;
	struct ctl_error error = { 0 };
	bool is_same = false;

	if (!store_has_format_2(ctl, &record, &error))
		return ctl_fail(ctl, &error);
	if (cli_has(call, "off"))
		return set_key(ctl, "", field_true(record, "encrypts"), &change);
	ctl_say("If you lose the passphrase, the backups are lost together with the cluster: "
		"nobody can recover it. Keep it in a safe place off-site.");
	ctl_say("The VMs' names, settings, tags and notes are not encrypted.");
	name_other_sites(ctl);
	/* The daemon closes a connection that is idle for long. */
	ctl_disconnect(ctl);
	if (!cli_has(call, "plan") && !make_key(call, record, &key, &is_same, &error))
		return ctl_fail(ctl, &error);
	change.done = is_same ? "%s are already encrypted with this passphrase"
			      : "%s are encrypted, beginning with a full backup of each VM; "
				"earlier ones stay as they are";
	return set_key(ctl, key ?: "00", !is_same, &change);
}
