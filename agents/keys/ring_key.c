/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/keys/ring_key.h"

#include <corosync/cfg.h>
#include <corosync/cmap.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "api/json_field.h"
#include "backup/cluster/seal.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "process/clock.h"
#include "process/run.h"

enum {
	TEST_MS = 20000,
	AGAIN_MS = 1000,
	/* A reload that counted on this node before it left the group is over by then. */
	LEAVE_MS = 3000,
};

static int check_file_of_corosync(struct buf *why)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv words = { 0 };

	argv_add_all(&words, "/usr/sbin/corosync", "-t", NULL);
	if (run_program(&(struct run){ .argv = &words }, NULL, 0, TEST_MS, &result) == 0 &&
	    result.exited && result.status == 0)
		return 0;
	return backup_fail(why, -EINVAL, "corosync -t rejects the node's corosync.conf");
}

/* unset: the answer if Corosync has no such key. */
static bool setting_is(cmap_handle_t config, const char *key, const char *value, bool unset)
{
	_cleanup_(freep) char *text = NULL;

	return cmap_get_string(config, key, &text) == CS_OK ? strcmp(text, value) == 0 : unset;
}

int ring_key_check(struct buf *why)
{
	bool has_key, is_in_file;
	cmap_handle_t config;

	if (cmap_initialize(&config) != CS_OK)
		return backup_fail(why, -EIO, "Corosync does not answer");
	has_key = !setting_is(config, "totem.crypto_hash", "none",
			      !setting_is(config, "totem.secauth", "on", false));
	is_in_file = setting_is(config, "totem.keyfile", RING_KEY_FILE, true) &&
		     cmap_get(config, "totem.key", NULL, NULL, NULL) != CS_OK;
	cmap_finalize(config);
	if (!has_key || !is_in_file)
		return backup_fail(why, -EINVAL, "Corosync does not use " RING_KEY_FILE ": set "
				   "crypto_cipher and crypto_hash in corosync.conf, and neither "
				   "key nor keyfile");
	return check_file_of_corosync(why);
}

/* ---------------------------------------------------------------- the group */

static struct ring_key *ring_of(cpg_handle_t group)
{
	void *ring = NULL;

	cpg_context_get(group, &ring);
	return ring;
}

static uint64_t bit_of(uint32_t node)
{
	return node >= 1 && node <= 64 ? UINT64_C(1) << (node - 1) : 0;
}

/* The only message says that the ring was reloaded. */
static void on_message(cpg_handle_t group, const struct cpg_name *name, uint32_t node, uint32_t pid,
		       void *data, size_t len)
{
	struct ring_key *ring = ring_of(group);

	ring->is_in_force = true;
	buf_reset(&ring->why);
}

static void on_group(cpg_handle_t group, const struct cpg_name *name, const struct cpg_address *all,
		     size_t n, const struct cpg_address *left, size_t n_left,
		     const struct cpg_address *joined, size_t n_joined)
{
	struct ring_key *ring = ring_of(group);

	ring->in_group = 0;
	for (size_t i = 0; i < n; i++)
		ring->in_group |= bit_of(all[i].nodeid);
	/* A node that has joined has not heard the message. */
	ring->is_in_force &= !n_joined;
}

static void on_ring(cpg_handle_t group, struct cpg_ring_id id, uint32_t n, const uint32_t *nodes)
{
	struct ring_key *ring = ring_of(group);

	ring->in_ring = 0;
	for (size_t i = 0; i < n; i++)
		ring->in_ring |= bit_of(nodes[i]);
}

static void join_group(struct ring_key *ring)
{
	cpg_model_v1_data_t model = { CPG_MODEL_V1, on_message, on_group, on_ring,
				      CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF };
	struct cpg_name name = { 0 };

	name.length = (uint32_t)snprintf(name.value, sizeof(name.value), "clusterd-key-%s",
					 ring->age);
	if (cpg_model_initialize(&ring->group, CPG_MODEL_V1, (cpg_model_data_t *)&model, ring) !=
	    CS_OK)
		return;
	ring->has_joined = cpg_join(ring->group, &name) == CS_OK;
	if (!ring->has_joined)
		cpg_finalize(ring->group);
}

void ring_key_end(struct ring_key *ring)
{
	if (ring->has_joined)
		cpg_finalize(ring->group);
	buf_free(&ring->why);
	*ring = (struct ring_key){ 0 };
}

/* ---------------------------------------------------------------- the change */

static int write_key(const char *age, json_t *stage, struct buf *why)
{
	_cleanup_(seal_wipe_buf) struct buf key = { 0 };

	stage_get(stage, age, RING_KEY_NAME, &key);
	return stage_set(stage, "switched", json_true(), why)
		       ?: stage_write_file(RING_KEY_FILE, &key, 0400, why);
}

bool ring_key_file_is_new(const json_t *stage)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	json_auto_t *now = json_object();

	return stage_take_file(now, RING_KEY_NAME, RING_KEY_FILE, &why) == 0 &&
	       json_equal(json_object_get(now, RING_KEY_NAME),
			  json_object_get(json_object_get(stage, "new"), RING_KEY_NAME));
}

static void reload_ring(struct ring_key *ring)
{
	corosync_cfg_handle_t handle;
	cs_error_t error = corosync_cfg_initialize(&handle, NULL);

	if (error == CS_OK) {
		error = corosync_cfg_reload_config(handle);
		corosync_cfg_finalize(handle);
	}
	if (error == CS_OK)
		cpg_mcast_joined(ring->group, CPG_TYPE_SAFE,
				 &(struct iovec){ (char[1]){ 0 }, 1 }, 1);
	else if (error != CS_ERR_TRY_AGAIN)
		buf_printf(&ring->why, "Corosync failed to reload (error %d): check its log",
			   (int)error);
}

void ring_key_want(struct ring_key *ring, const char *age, json_t *stage, uint32_t self,
		   uint64_t members)
{
	uint64_t needed;

	/* A node that has never had the new key keeps its whole ring on the old one. */
	if (strcmp(age, "old") == 0 && !field_true(stage, "switched"))
		return;
	if (!ring->age || strcmp(ring->age, age) != 0 ||
	    (ring->has_joined && cpg_dispatch(ring->group, CS_DISPATCH_ALL) != CS_OK)) {
		ring_key_end(ring);
		ring->age = age;
		ring->next_ms = field_true(stage, "switched") ? clock_ms() + LEAVE_MS : 0;
	}
	needed = ring->in_ring & members;
	if (clock_ms() < ring->next_ms ||
	    (ring->has_joined && (ring->is_in_force || !(needed & bit_of(self)) ||
				  needed & ~ring->in_group || needed & (bit_of(self) - 1))))
		return;
	buf_reset(&ring->why);
	if (ring->has_joined)
		reload_ring(ring);
	else if (check_file_of_corosync(&ring->why) == 0 && write_key(age, stage, &ring->why) == 0)
		join_group(ring);
	ring->next_ms = clock_ms() + AGAIN_MS;
}
