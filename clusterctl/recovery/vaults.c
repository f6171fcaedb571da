/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/recovery/vaults.h"

#include "api/json_field.h"
#include "backup/file.h"
#include "backup/peer/records.h"
#include "base/mem.h"
#include "conf/conf.h"
#include "file/file.h"

static int send_to_vault(const json_t *peer, const char *path, struct buf *why)
{
	const json_t *list = json_object_get(peer, "addresses");
	_cleanup_(peer_identity_wipe) struct peer_identity identity = { 0 };
	_cleanup_(freep) char *folder = file_path_above(path);
	_cleanup_(conf_free) struct conf conf = { 0 };
	const char *addresses[PEER_ADDRESSES_MAX];
	struct peer_place place = { addresses, 0, (uint16_t)field_number(peer, "port"),
				    field_text(peer, "key"), field_text(peer, "new_key") };
	char ignored[CONF_WHY_SIZE];
	int r;

	for (size_t i = 0; i < json_array_size(list) && i < PEER_ADDRESSES_MAX; i++)
		addresses[place.n_addresses++] = json_string_value(json_array_get(list, i)) ?: "";
	conf_of_node(&conf, ignored);
	r = peer_identity_load(conf.secret_key, &identity, why);
	if (r < 0)
		return r;
	return peer_send_records(&identity, &place, strrchr(folder, '/') + 1,
				 strrchr(path, '/') + 1, path, why);
}

bool vaults_send(struct ctl *ctl, const char *path, struct ctl_error *ret_error)
{
	_cleanup_(json_decrefp) json_t *peers = NULL;
	const json_t *peer;
	bool ok = true;
	size_t i;

	if (!ctl_ask_list(ctl, ctl_request("peers"), &peers, ret_error))
		return false;
	/* The daemon closes a connection that is idle for long. */
	ctl_disconnect(ctl);
	json_array_foreach(peers, i, peer) {
		_cleanup_(buf_free) struct buf why = { 0 };

		if (!field_true(peer, "vault") || send_to_vault(peer, path, &why) == 0)
			continue;
		if (ok)
			*ret_error = ctl_error_make(EXIT_FAILED, "not-ready",
						    "the backup was written to the backup store, "
						    "but not to vault %s: %s",
						    field_text(peer, "name"),
						    buf_str(&why));
		else
			ctl_say("The backup did not reach vault %s either: %s",
				field_text(peer, "name"),
				buf_str(&why));
		ok = false;
	}
	return ok;
}
