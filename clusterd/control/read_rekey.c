/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The last rekey, for clusterctl and for this node's clusterd-agent-keys. */
#include <string.h>

#include "base/cleanup.h"
#include "clusterd/control/key_faults.h"
#include "clusterd/control/read_private.h"
#include "clusterd/core/keys/rekey.h"
#include "wire/json.h"

enum { FACTS_MAX = 16 }; /* addresses of each node, so that the answer fits into a packet */

static void add_addresses(const Wire__Node *node, bool with_facts, json_t *list)
{
	size_t n = with_facts && node->facts ? node->facts->n_addresses : 0;

	json_array_append_new(list, view_text(*node->address ? node->address : node->name));
	for (size_t i = 0; i < node->n_ring_links; i++)
		if (strcmp(node->ring_links[i], node->address) != 0)
			json_array_append_new(list, view_text(node->ring_links[i]));
	for (size_t i = 0; i < n && i < FACTS_MAX; i++)
		json_array_append_new(list, view_text(node->facts->addresses[i]->address));
}

static json_t *addresses_of_members(const struct state *state, const Wire__Rekey *rekey)
{
	json_t *list = json_array();

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (rekey_member(rekey, node->id))
			add_addresses(node, true, list);
	}
	return list;
}

static bool has_older_migration(const struct state *state, const Wire__Rekey *rekey)
{
	for (size_t i = 0; i < state_running_count(state); i++)
		if (state_running_at(state, i)->kind == WIRE__OPERATION__KIND__LIVE &&
		    state_running_at(state, i)->begun_ms <= rekey->since_ms)
			return true;
	return false;
}

static json_t *json_of_self(const Wire__Node *node)
{
	json_t *addresses = json_array(), *certificates = json_array();

	add_addresses(node, false, addresses);
	for (size_t i = 0; i < node->n_certificates; i++)
		json_array_append_new(certificates,
				      wire_to_json(&node->certificates[i]->base, true));
	return json_pack("{s:i,s:s,s:o,s:o}", "id", (int)node->id, "name", node->name, "addresses",
			 addresses, "certificates", certificates);
}

int read_rekey(struct read_request *reading, const struct view_source *source, json_t **ret_data,
	       bool *ret_last, struct api_error *ret_refusal)
{
	_cleanup_(freep) char *problem = key_faults_of_rekey(source);
	const struct state *state = source->state;
	const Wire__Cluster *cluster = state_cluster(state);
	const Wire__Node *node = state_node(state, source->node);
	const Wire__Rekey *rekey = rekey_of(state);
	json_t *json = *ret_data = json_object();

	*ret_last = true;
	view_set_bool(json, "current", source->standing.open && source->standing.ready);
	view_set_bool(json, "running", rekey_is_running(state));
	view_set_text(json, "problem", problem ?: "");
	if (node)
		json_object_set_new(json, "node", json_of_self(node));
	if (!cluster || !rekey)
		return 0;
	view_set_text(json, "cluster", cluster->name);
	view_set_bool(json, "outsider", rekey_outsider(state, rekey));
	view_set_bool(json, "older_migration", has_older_migration(state, rekey));
	json_object_set_new(json, "rekey", wire_to_json(&rekey->base, true));
	if (cluster->backup_keys)
		json_object_set_new(json, "backup_keys",
				    wire_to_json(&cluster->backup_keys->base, true));
	if (rekey->step >= REKEY_STEP(DROP))
		json_object_set_new(json, "addresses", addresses_of_members(state, rekey));
	return 0;
}
