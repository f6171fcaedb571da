/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/cluster/bare.h"

#include <stdlib.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/vm/identity.h"
#include "clusterd/core/vm/location_check.h"
#include "join/corosync_conf.h"
#include "messages/backup.h"

#define CLEAR(field) record_message((ProtobufCMessage **)&(field), NULL)

bool bare_node_is_vacant(const Wire__Node *node)
{
	return node->gone && !node->address[0];
}

bool bare_vm_waits(const Wire__Vm *vm)
{
	return vm->unmanaged && message_is(vm->detail, MSG_CLUSTER_BACKUP_VM_WAITS);
}

/* server NULL: the node is vacant. */
static void fit_node(struct apply *apply, uint32_t id, const struct bare_server *server)
{
	Wire__Node *node = apply_edit_node(apply, id);

	if (node->replaced) {
		state_del(apply->state, WIRE__TABLE__TABLE_NODE, id, apply->update);
		return;
	}
	node->state = WIRE__NODE__STATE__NEW;
	node->gone = !server;
	node->drained = node->until_boot = node->vouched = false;
	node->reset_ms = node->unreset_ms = 0;
	record_text(&node->reason, "");
	record_text(&node->address, server ? server->address : "");
	record_texts(&node->n_ring_links, &node->ring_links, server ? server->links : NULL,
		     server ? server->links_n : 0);
	while (node->n_certificates)
		record_free(node->certificates[--node->n_certificates]);
	CLEAR(node->facts);
	CLEAR(node->drain);
	CLEAR(node->quarantine);
	CLEAR(node->ring_file);
	if (server)
		node->witness = node->no_vote = false;
	apply_commit(apply, node);
	apply_fences_inherit(apply, id, id);
}

static void forget_disks(Wire__Vm *vm)
{
	while (vm->n_snapshots)
		record_free(vm->snapshots[--vm->n_snapshots]);
	while (vm->n_carries)
		record_free(vm->carries[--vm->n_carries]);
	record_texts(&vm->n_unused, &vm->unused, NULL, 0);
	record_text(&vm->chain_last, "");
	record_text(&vm->chain_seen, "");
	record_text(&vm->chain_accepted, "");
	record_text(&vm->changed_outside, "");
	CLEAR(vm->live);
	CLEAR(vm->needs);
	vm->pending_restart = false;
	vm->reverted = vm->vouched = 0;
	vm->ran_on = vm->last_node = 0;
}

/* An unmanaged VM keeps its tags: it may still wait from an earlier restore. */
static void fit_vm(struct apply *apply, uint64_t id)
{
	Wire__Vm *vm = apply_edit_vm(apply, id);
	bool was_running = vm->wanted != WIRE__VM__WANTED__STOPPED;
	_cleanup_(buf_free) struct buf tags = { 0 };

	if (!vm->unmanaged &&
	    identity_change_tags(vm->tags, was_running ? "+was-running" : "-was-running", &tags))
		record_text(&vm->tags, buf_str(&tags));
	forget_disks(vm);
	vm->wanted = WIRE__VM__WANTED__STOPPED;
	vm->phase = WIRE__VM__PHASE__OFF;
	vm->unmanaged = true;
	record_text(&vm->detail, MSG_CLUSTER_BACKUP_VM_WAITS);
	location_check_begin(vm, 0);
	apply_put(apply, vm);
}

/* Nodes would delete the leftovers. The mark was lost with the storage. */
static void fit_volume(struct apply *apply, uint64_t id)
{
	Wire__Volume *volume = apply_edit_volume(apply, id);

	while (volume->n_leftovers)
		record_free(volume->leftovers[--volume->n_leftovers]);
	record_text(&volume->mark, "");
	apply_put(apply, volume);
}

static void fit_cluster(struct apply *apply, const struct bare_server *server)
{
	Wire__Cluster *cluster = apply_edit_cluster(apply);
	Wire__Ring ring = WIRE__RING__INIT;

	ring.token_ms = server->token_ms;
	ring.coefficient_ms = RING_COEFFICIENT_MS;
	if (feature_level(apply->state) >= FEATURE_IDLE_ROUNDS)
		ring.idle_rounds = RING_IDLE_ROUNDS;
	record_message((ProtobufCMessage **)&cluster->ring, &ring.base);
	cluster->forced->unheard = 0;
	CLEAR(cluster->halt);
	CLEAR(cluster->validation);
	apply_commit(apply, cluster);
}

static uint64_t id_at(const struct state *state, uint32_t table, size_t position)
{
	return state_id_of(state_at(state, table, position));
}

void bare_fit(struct state *state, const Wire__Command *force, const struct bare_server *server)
{
	struct update changes;
	_cleanup_(apply_edits_free) struct apply apply = {
		.state = state, .update = &changes, .command = force, .index = state_index(state)
	};

	update_init(&changes);
	fit_cluster(&apply, server);
	apply_links_forget(&apply, 0);
	for (uint32_t id = 1; id <= RING_NODES_MAX; id++) {
		if (state_node(state, id))
			fit_node(&apply, id, id == force->node ? server : NULL);
		apply_baseline_forget(&apply, id);
	}
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++)
		fit_vm(&apply, id_at(state, WIRE__TABLE__TABLE_VM, i));
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VOLUME); i++)
		fit_volume(&apply, id_at(state, WIRE__TABLE__TABLE_VOLUME, i));
	apply_ring_follow(&apply);
	update_reset(&changes);
}
