/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The list of peers, and what they answer (site.h). */
#include "clusterd/core/site/apply_site.h"

#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/site/site.h"
#include "clusterd/core/state/feature.h"
#include "messages/backup.h"
#include "messages/site.h"
#include "messages/vm.h"
#include "wire/limits.h"
#include "wire/message.h"

#define REFUSED(code, ...) (apply_refuse(apply, WIRE__VERDICT__CODE__##code, __VA_ARGS__), false)
#define PEER_EVENT(severity, ...)                                                                  \
	apply_event(apply, WIRE__EVENT__SEVERITY__##severity, 0, "cluster", __VA_ARGS__)

enum { KEY_DIGITS = 64, PORT_MAX = 65535 };
enum { ADDRESSES_BYTES = 2048 };	/* all peers share the cluster's record */

static const Wire__Vm *peer_user(const struct state *state, const Wire__Peer *peer)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++)
		if (site_replica(state_at(state, WIRE__TABLE__TABLE_VM, i), peer->id))
			return state_at(state, WIRE__TABLE__TABLE_VM, i);
	return NULL;
}

static void peer_settle(struct apply *apply, Wire__Peer *peer)
{
	size_t n = state_count(apply->state, WIRE__TABLE__TABLE_NODE);
	const Wire__Node *node = state_at(apply->state, WIRE__TABLE__TABLE_NODE, n - 1);

	free(peer->incarnations);
	peer->n_incarnations = node->id;
	peer->incarnations = mem_new_array(uint64_t, node->id);
	for (size_t i = 0; i < n; i++) {
		node = state_at(apply->state, WIRE__TABLE__TABLE_NODE, i);
		if (node->state == WIRE__NODE__STATE__UP)
			peer->incarnations[node->id - 1] = node->incarnation + 1;
	}
}

/* ------------------------------------------------------------------ requests */

static bool peer_remove(struct apply *apply, Wire__Cluster *cluster, const char *name)
{
	Wire__Peer *peer = site_peer_named(cluster, name);
	const Wire__Vm *user = peer ? peer_user(apply->state, peer) : NULL;
	size_t kept = 0;

	if (!peer)
		return REFUSED(NO_SUCH, MSG_PEER_NO_SUCH, name);
	if (user)
		return REFUSED(BUSY, MSG_PEER_IN_USE, user->name, name, user->name);
	for (size_t i = 0; i < cluster->n_peers; i++)
		if (cluster->peers[i] != peer)
			cluster->peers[kept++] = cluster->peers[i];
	cluster->n_peers = kept;
	record_free(peer);
	PEER_EVENT(INFO, MSG_PEER_REMOVED, name, apply->command->who);
	return true;
}

static const char *key_in_use(const Wire__Peer *peer)
{
	return *peer->new_key ? peer->new_key : peer->key;
}

static bool peer_is_valid(struct apply *apply, const Wire__Cluster *cluster,
			  const Wire__PeerSet *set)
{
	const Wire__Peer *before = site_peer_named(cluster, set->name);
	size_t bytes = 0;

	if (!text_valid_name(set->name, WIRE_NAME_MAX))
		return REFUSED(INVALID, MSG_PEER_NAME_INVALID, set->name);
	for (size_t i = 0; i < set->n_addresses; i++) {
		if (!text_valid_address(set->addresses[i]))
			return REFUSED(INVALID, MSG_PEER_ADDRESS_INVALID, set->addresses[i]);
		bytes += strlen(set->addresses[i]);
	}
	if (bytes > ADDRESSES_BYTES)
		return REFUSED(LIMIT, MSG_PEER_ADDRESSES_LONG, ADDRESSES_BYTES);
	if (!set->n_addresses || !set->port || set->port > PORT_MAX ||
	    strlen(set->key) != KEY_DIGITS || strspn(set->key, "0123456789abcdef") != KEY_DIGITS)
		return REFUSED(INVALID, MSG_PEER_INCOMPLETE);
	for (size_t i = 0; i < cluster->n_peers; i++)
		if (cluster->peers[i] != before &&
		    (strcmp(cluster->peers[i]->key, set->key) == 0 ||
		     strcmp(cluster->peers[i]->new_key, set->key) == 0))
			return REFUSED(INVALID, MSG_PEER_KNOWN, cluster->peers[i]->name);
	if (!before && set->new_token)
		return REFUSED(NO_SUCH, MSG_PEER_NO_SUCH, set->name);
	/* Terms and points are those of the site that had the key. */
	if (before && ((strcmp(key_in_use(before), set->key) != 0 && !set->new_token) ||
		       before->vault != set->vault))
		return REFUSED(INVALID, MSG_PEER_OTHER_KEY, set->name, set->name);
	return before || cluster->n_peers < SITE_PEERS_MAX ||
	       REFUSED(LIMIT, MSG_PEER_TOO_MANY, SITE_PEERS_MAX);
}

static bool peer_put(struct apply *apply, Wire__Cluster *cluster, const Wire__PeerSet *set)
{
	const Wire__Volume *store =
		*set->store ? state_volume_named(apply->state, set->store) : NULL;
	Wire__Peer *peer = site_peer_named(cluster, set->name);

	if (!peer_is_valid(apply, cluster, set))
		return false;
	if (*set->store && (!store || !store->for_backups))
		return REFUSED(INVALID, MSG_BACKUP_NOT_A_STORE, set->store);
	if (!peer) {
		peer = wire_new(&wire__peer__descriptor);
		cluster->peers = mem_resize(cluster->peers, cluster->n_peers + 1, sizeof(peer));
		cluster->peers[cluster->n_peers++] = peer;
		peer->id = apply->index;
		peer->since_ms = apply->command->time_ms;
		peer->vault = set->vault;
		record_text(&peer->name, set->name);
		record_text(&peer->key, set->key);
		peer_settle(apply, peer);
	}
	record_texts(&peer->n_addresses, &peer->addresses, set->addresses, set->n_addresses);
	if (set->new_token)
		record_text(&peer->new_key, set->key);
	peer->port = set->port;
	if (store)
		peer->store = store->id;
	if (apply_has(apply, FEATURE_PEER_ROOM) && (set->room_bytes || set->no_room_limit))
		peer->room_bytes = set->room_bytes;
	PEER_EVENT(INFO, MSG_PEER_SET, peer->name, peer->addresses[0], apply->command->who);
	return true;
}

void apply_peer_set(struct apply *apply)
{
	const Wire__PeerSet *set = apply->command->peer_set;
	Wire__Cluster *cluster = apply_edit_cluster(apply);

	if (set->remove ? peer_remove(apply, cluster, set->name) : peer_put(apply, cluster, set))
		apply_commit(apply, cluster);
}

bool apply_peers_spare_store(struct apply *apply, const Wire__Volume *store)
{
	const Wire__Cluster *cluster = state_cluster(apply->state);

	for (size_t i = 0; i < cluster->n_peers; i++)
		if (cluster->peers[i]->store == store->id)
			return REFUSED(BUSY, MSG_PEER_STORE_IN_USE, store->name,
				       cluster->peers[i]->name);
	return true;
}

/* ------------------------------------------------------------------ answers */

static void hear_words(struct apply *apply, const Wire__PeerHeard *heard)
{
	for (size_t i = 0; i < heard->n_vms; i++) {
		const Wire__Vm *known = state_vm_named(apply->state, heard->vms[i]->uuid);
		const Wire__Replica *replica = site_replica(known, heard->peer);
		Wire__Vm *vm;

		if (!replica || !replica_is_news(replica, heard->vms[i]))
			continue;
		vm = apply_edit_vm(apply, known->id);
		apply_site_hear(apply, vm, site_replica(vm, heard->peer), heard->vms[i]);
		apply_commit(apply, vm);
	}
}

static void hear_silence(struct apply *apply, Wire__Peer *peer, const Wire__PeerHeard *heard)
{
	if (!*peer->text) {
		peer->since_ms = apply->command->time_ms;
		PEER_EVENT(WARNING, MSG_PEER_SILENT, peer->name, heard->text);
	}
	if (heard->settles && site_peer_is_awaited(apply->state, peer, UINT64_MAX) &&
	    peer_user(apply->state, peer))
		PEER_EVENT(WARNING, MSG_PEER_NOT_ASKED, peer->name);
	peer->asker = 0;
	record_text(&peer->text, heard->text);
}

void apply_peer_heard(struct apply *apply)
{
	const Wire__PeerHeard *heard = apply->command->peer_heard;
	Wire__Cluster *cluster = apply_edit_cluster(apply);
	Wire__Peer *peer = site_peer(cluster, heard->peer);
	const Wire__Node *asker = peer ? state_node(apply->state, peer->asker) : NULL;
	bool other_asks = asker && asker->state == WIRE__NODE__STATE__UP &&
			  asker->id != apply->command->node;

	/* One node without a route does not speak for those that have one. */
	if (!peer || (*heard->text && other_asks)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_VM_STALE);
		return;
	}
	if (*heard->text) {
		hear_silence(apply, peer, heard);
	} else if (!other_asks) {
		if (*peer->text)
			PEER_EVENT(INFO, MSG_PEER_ANSWERS, peer->name);
		if (!peer->asker)
			peer->since_ms = apply->command->time_ms;
		peer->asker = apply->command->node;
		record_text(&peer->text, "");
	}
	if (heard->settles)
		peer_settle(apply, peer);
	apply_commit(apply, cluster);
	hear_words(apply, heard);
}
