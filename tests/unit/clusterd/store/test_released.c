/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests opening a released version's store: tests/unit/data/released, from a running cluster. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "clusterd/core/apply.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/restore.h"
#include "clusterd/secrets.h"
#include "tests/unit/store_dir.h"
#include "tests/unit/data.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

enum { WHY_SIZE = 1000 };

static char dir[64], backup[100], key[100];

static void copy(const char *name, const char *to)
{
	_cleanup_(buf_free) struct buf data = { 0 };
	char from[100];
	FILE *file = fopen(to, "we");

	snprintf(from, sizeof(from), "released/%s", name);
	data_read(from, &data);
	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	CU_ASSERT_EQUAL(fwrite(data.data, 1, data.len, file), data.len);
	fclose(file);
	chmod(to, 0600);
}

/* Its folder, with the store in it if that is wanted; backup and key are beside it. */
static void begin(bool has_store)
{
	char store[100];

	snprintf(dir, sizeof(dir), "/tmp/clusterd-test-released-XXXXXX");
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(dir));
	snprintf(backup, sizeof(backup), "%s.backup", dir);
	snprintf(key, sizeof(key), "%s.key", dir);
	snprintf(store, sizeof(store), "%s/cluster.db", dir);
	copy("cluster.backup", backup);
	copy("secret.key", key);
	if (has_store)
		copy("cluster.db", store);
}

static void end(void)
{
	store_dir_empty(dir);
	rmdir(dir);
	unlink(backup);
	unlink(key);
}

static int load(void *state, uint32_t table, uint64_t id, const void *data, size_t size)
{
	return state_load(state, table, id, data, size);
}

/* The state of a store, with its place in the log. */
static struct state *state_of(struct store *store)
{
	struct state *state = state_new();
	uint64_t index, epoch;

	CU_ASSERT_EQUAL_FATAL(store_each_record(store, load, state), 0);
	store_applied(store, &index, &epoch);
	state_set_position(state, index, epoch);
	return state;
}

/* ---------------------------------------------------------------- all commands once more */

struct replay {
	struct state *state;
	struct update update;
	uint64_t until; /* the entry that the store has applied last */
	unsigned bodies[WIRE__COMMAND__BODY_REHEARSAL_STEP + 1]; /* of each kind of command */
};

static int replay(void *context, uint64_t index, uint64_t epoch, const void *data, size_t size)
{
	_cleanup_(wire_freep) Wire__Verdict *verdict = NULL;
	_cleanup_(wire_freep) Wire__Command *command = NULL;
	struct replay *all = context;
	Wire__Entry entry = WIRE__ENTRY__INIT;
	uint64_t request;

	if (index > all->until)
		return 0;
	CU_ASSERT_EQUAL_FATAL(
		wire_unpack(&wire__command__descriptor, data, size, (ProtobufCMessage **)&command),
		0);
	if (command->body_case < ARRAY_SIZE(all->bodies))
		all->bodies[command->body_case]++;
	entry.index = index;
	entry.epoch = epoch;
	entry.command = (ProtobufCBinaryData){ size, (uint8_t *)data };
	apply_entry(all->state, &entry, &all->update, &verdict, &request);
	update_reset(&all->update);
	return 0;
}

/* How many records differ; the first one is printed, as text of both. */
static size_t differences(const struct state *was, const struct state *is)
{
	size_t n = 0;

	for (uint32_t table = 1; state_table_descriptor(table); table++) {
		CU_ASSERT_EQUAL(state_count(is, table), state_count(was, table));
		for (size_t i = 0; i < state_count(was, table) && i < state_count(is, table); i++) {
			uint64_t id, other;
			const struct buf *a = state_packed(was, table, i, &id);
			const struct buf *b = state_packed(is, table, i, &other);

			if (id == other && a->len == b->len &&
			    memcmp(a->data, b->data, a->len) == 0)
				continue;
			if (n++ == 0)
				printf("%s %ju differs\n", state_table_descriptor(table)->name,
				       (uintmax_t)id);
		}
	}
	return n;
}

/*
 * The log of that cluster goes back to its beginning. At feature level 1 today's apply makes of it
 * what that version made of it, byte for byte: else nodes of two versions would part.
 */
static void test_same_deeds(void)
{
	struct replay all = { .state = state_new() };
	struct store *store;
	struct state *was;

	begin(true);
	store = store_dir_open(dir);
	was = state_of(store);
	all.until = state_index(was);
	CU_ASSERT_EQUAL(feature_level(was), 1);
	update_init(&all.update);
	CU_ASSERT_EQUAL(store_each_entry(store, replay, &all), 0);
	CU_ASSERT_EQUAL(state_index(all.state), state_index(was));
	CU_ASSERT_EQUAL(differences(was, all.state), 0);
	CU_ASSERT_EQUAL(state_digest(all.state), state_digest(was));
	/* The log is worth it. */
	CU_ASSERT(all.bodies[WIRE__COMMAND__BODY_GENESIS] == 1);
	CU_ASSERT(all.bodies[WIRE__COMMAND__BODY_VM_ADD] &&
		  all.bodies[WIRE__COMMAND__BODY_VM_MOVE] &&
		  all.bodies[WIRE__COMMAND__BODY_FENCE_RESULT] &&
		  all.bodies[WIRE__COMMAND__BODY_NODE_DRAIN]);
	update_reset(&all.update);
	state_free(all.state);
	state_free(was);
	store_close(store);
	end();
}

/* ---------------------------------------------------------------- what people find again */

static void expect_secret(const Wire__Fence *fence)
{
	char why[WHY_SIZE] = "";
	struct secrets *seal = NULL;
	uint8_t *clear = NULL;
	size_t size = 0;

	CU_ASSERT_EQUAL_FATAL(secrets_load(key, &seal, why, sizeof(why)), 0);
	CU_ASSERT_EQUAL(secrets_open(seal, fence->name, fence->secret.data, fence->secret.len,
				     &clear, &size),
			0);
	CU_ASSERT_PTR_NOT_NULL(clear ? memmem(clear, size, "password=open sesame", 20) : NULL);
	secrets_wipe(clear, size);
	secrets_free(seal);
}

static void expect_all(const struct state *state)
{
	const Wire__Vm *web1 = state_vm_named(state, "web1");
	const Wire__Fence *pdu = state_fence_named(state, "pdu");

	CU_ASSERT_EQUAL(state_count(state, WIRE__TABLE__TABLE_NODE), 3);
	CU_ASSERT_EQUAL(state_count(state, WIRE__TABLE__TABLE_VM), 3);
	CU_ASSERT_PTR_NOT_NULL_FATAL(web1);
	CU_ASSERT_PTR_NOT_NULL(strstr(web1->xml, "<name>web1</name>"));
	CU_ASSERT_EQUAL(web1->n_possible_owners, 3);
	CU_ASSERT_PTR_NOT_NULL(state_vm_named(state, "new1"));
	CU_ASSERT_PTR_NULL(state_vm_named(state, "old1"));
	CU_ASSERT_PTR_NOT_NULL(state_volume_named(state, "shared"));
	CU_ASSERT_EQUAL(state_setting_number(state, SET_RESTART_TRIES_HERE), 3);
	CU_ASSERT_PTR_NOT_NULL_FATAL(pdu);
	CU_ASSERT_EQUAL(pdu->n_targets, 2);
	expect_secret(pdu);
}

static void test_store(void)
{
	struct store *store;
	struct state *state;

	begin(true);
	store = store_dir_open(dir);
	state = state_of(store);
	expect_all(state);
	state_free(state);
	store_close(store);
	/* Again, now that this version has written to it. */
	store = store_dir_open(dir);
	store_close(store);
	end();
}

static void test_backup(void)
{
	const struct restore_here here = { 1, "n1" };
	struct restore *restore = NULL;
	char why[WHY_SIZE] = "";
	struct store *store;
	struct state *state;

	begin(false);
	if (restore_load(dir, backup, NULL, &here, &restore, why, sizeof(why)) ||
	    force_new_cluster_write(restore_forcing(restore), "root", why, sizeof(why)) ||
	    restore_finish(restore, why, sizeof(why)))
		printf("restore: %s\n", why);
	restore_free(restore);
	store = store_dir_open(dir);
	state = state_of(store);
	expect_all(state);
	state_free(state);
	store_close(store);
	end();
}

UNIT_MAIN("clusterd/store/released", { "all commands have the same outcome", test_same_deeds },
	  { "a store has all that was in it", test_store },
	  { "a backup can be restored", test_backup })
