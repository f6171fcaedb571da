/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests forcing a node to go on alone, from its own store or from a backup. */
#include "clusterd/restore.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <sqlite3.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/bootstrap.h"
#include "clusterd/core/state/state.h"
#include "clusterd/runtime.h"
#include "clusterd/secrets.h"
#include "clusterd/store/load.h"
#include "process/clock.h"
#include "tests/unit/store_dir.h"
#include "tests/unit/unit.h"
#include "wire/command.h"
#include "wire/message.h"

enum { STEPS = 40, STEP_BYTES = 16 * 1024, KILLS = 30 };

static char dir[64], backup[100];
static uint64_t disk_id;

/* n1's store, of a cluster with n2 and n3. */
static void begin(void)
{
	_cleanup_(freep) struct bootstrap *genesis = mem_new(struct bootstrap);
	struct store *store;
	char why[600];

	snprintf(dir, sizeof(dir), "/tmp/clusterd-test-force-XXXXXX");
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(dir));
	snprintf(backup, sizeof(backup), "%s.backup", dir);
	genesis->name = "demo";
	CU_ASSERT_EQUAL(bootstrap_add_node(genesis, "1=n1,10.0.0.1", why, sizeof(why)), 0);
	CU_ASSERT_EQUAL(bootstrap_add_node(genesis, "2=n2,10.0.0.2", why, sizeof(why)), 0);
	CU_ASSERT_EQUAL(bootstrap_add_node(genesis, "3=n3,10.0.0.3", why, sizeof(why)), 0);
	store = store_dir_open(dir);
	CU_ASSERT_EQUAL(bootstrap_write(genesis, store, why, sizeof(why)), 0);
	CU_ASSERT_EQUAL(store_set_node(store, 1), 0);
	disk_id = store_disk_id(store);
	store_close(store);
}

static void end(void)
{
	char inner[100];

	snprintf(inner, sizeof(inner), "%s/restore", dir);
	store_dir_empty(inner);
	store_dir_empty(dir);
	rmdir(dir);
	unlink(backup);
}

static void move_store(const char *from_suffix, const char *to)
{
	char from[100];

	snprintf(from, sizeof(from), "%s%s", dir, from_suffix);
	CU_ASSERT_EQUAL(rename(from, to), 0);
}

/* The node's store becomes the backup. */
static void begin_restore(void)
{
	begin();
	move_store("/cluster.db", backup);
	CU_ASSERT_EQUAL(store_dir_count(dir), 0);
}

/* It is what a daemon begins with. */
static void expect_forced(uint32_t node, bool restored)
{
	struct store *store = store_dir_open(dir);
	const struct core_config config = { .node = node, .boot_id = 1,
					    .disk_id = store_disk_id(store),
					    .kernel_boot_id = "" };
	struct core *core = core_new(&config);
	const Wire__Cluster *cluster;

	CU_ASSERT_EQUAL(store_node(store), node);
	CU_ASSERT_EQUAL(store_disk_id(store) == disk_id, !restored);
	CU_ASSERT_EQUAL(store_load(store, core), 0);
	cluster = state_cluster(core_state(core));
	CU_ASSERT_PTR_NOT_NULL_FATAL(cluster);
	CU_ASSERT_PTR_NOT_NULL_FATAL(cluster->forced);
	CU_ASSERT_STRING_EQUAL(cluster->name, "demo");
	CU_ASSERT_STRING_NOT_EQUAL(cluster->uuid, cluster->forced->before);
	CU_ASSERT_EQUAL(cluster->n_voters, 1);
	CU_ASSERT_EQUAL(cluster->voters[0], node);
	CU_ASSERT_EQUAL(cluster->voter_disks[0], store_disk_id(store));
	CU_ASSERT_EQUAL(cluster->forced->restore, restored);
	CU_ASSERT_EQUAL(state_index(core_state(core)), 1 + FORCE_JUMP);
	core_free(core);
	store_close(store);
}

static void expect_told(const struct forcing *forcing, const char *const *texts)
{
	char text[4000] = "";
	FILE *out = fmemopen(text, sizeof(text), "w");

	force_new_cluster_tell(forcing, clock_wall_ms(), "clusterd --this", out);
	fclose(out);
	for (; *texts; texts++) {
		if (!strstr(text, *texts))
			printf("not told: %s\n%s", *texts, text);
		CU_ASSERT_PTR_NOT_NULL(strstr(text, *texts));
	}
}

static void expect_key_told(const struct forcing *forcing, const char *path, const char *expected)
{
	char text[2000] = "";
	FILE *out = fmemopen(text, sizeof(text), "w");

	force_new_cluster_tell_key(forcing, path, out);
	fclose(out);
	CU_ASSERT_EQUAL(*expected == '\0', *text == '\0');
	CU_ASSERT_PTR_NOT_NULL(strstr(text, expected));
}

/* ---------------------------------------------------------------- its own store */

static void test_force(void)
{
	static const char *const texts[] = { "Cluster demo, as recorded by n1:\n",
					     "last entry     1, written ",
					     "other voters   n2, n3\n",
					     "were not up    n1, n2, n3\n",
					     "VMs that should run: none\n",
					     "Nothing was changed.",
					     "  clusterd --this --yes demo\n", NULL };
	struct forcing *forcing = NULL;
	struct store *store;
	char why[600];

	begin();
	store = store_dir_open(dir);
	CU_ASSERT_EQUAL_FATAL(force_new_cluster_new(store, false, &forcing, why, sizeof(why)), 0);
	CU_ASSERT_STRING_EQUAL(force_new_cluster_name(forcing), "demo");
	expect_told(forcing, texts);
	CU_ASSERT_EQUAL(force_new_cluster_write(forcing, "root", why, sizeof(why)), 0);
	force_new_cluster_free(forcing);
	store_close(store);
	expect_forced(1, false);
	end();
}

/* Once more is another cluster once more, and that is no thing to be done by mistake. */
static void test_force_again(void)
{
	static const char *const texts[] = { "Cluster demo has already been recovered, on n1 by "
					     "root at 20", "have to join again", NULL };
	struct forcing *forcing = NULL;
	struct store *store;
	char why[600], text[4000] = "";
	FILE *out;

	begin();
	store = store_dir_open(dir);
	CU_ASSERT_EQUAL_FATAL(force_new_cluster_new(store, false, &forcing, why, sizeof(why)), 0);
	out = fmemopen(text, sizeof(text), "w");
	CU_ASSERT_FALSE(force_new_cluster_tell_again(forcing, out));
	fclose(out);
	CU_ASSERT_STRING_EQUAL(text, "");
	CU_ASSERT_EQUAL(force_new_cluster_write(forcing, "root", why, sizeof(why)), 0);
	force_new_cluster_free(forcing);
	CU_ASSERT_EQUAL_FATAL(force_new_cluster_new(store, false, &forcing, why, sizeof(why)), 0);
	expect_told(forcing, texts);
	force_new_cluster_free(forcing);
	store_close(store);
	end();
}

static void test_nothing(void)
{
	struct forcing *forcing = NULL;
	struct store *store;
	char why[600];

	begin();
	end();
	mkdir(dir, 0700);
	store = store_dir_open(dir);
	CU_ASSERT_EQUAL(force_new_cluster_new(store, false, &forcing, why, sizeof(why)), -ENODATA);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "There is no cluster to recover"));
	CU_ASSERT_EQUAL(store_set_node(store, 1), 0);
	CU_ASSERT_EQUAL(force_new_cluster_new(store, false, &forcing, why, sizeof(why)), -ENODATA);
	store_close(store);
	end();
}

/* ---------------------------------------------------------------- a backup */

static int restore_here(const char *as, uint32_t node, const char *host, char *why, size_t size)
{
	const struct restore_here here = { node, host };
	struct restore *restore = NULL;
	int error = restore_load(dir, backup, as, &here, &restore, why, size);

	if (!error)
		error = force_new_cluster_write(restore_forcing(restore), "root", why, size);
	if (!error)
		error = restore_finish(restore, why, size);
	restore_free(restore);
	return error;
}

/* On the node that it is to be. */
static int restore_as(const char *as, char *why, size_t size)
{
	return restore_here(as, as && strcmp(as, "n3") == 0 ? 3 : 1, "", why, size);
}

/* The store of another node would end the daemon at each start: that is not even begun. */
static void test_restore_elsewhere(void)
{
	static const struct {
		const char *as;
		uint32_t node;
		const char *host;
		int error;
		const char *text;
	} cases[] = {
		{ NULL, 2, "n1", -EXDEV,
		  "It was created on n1 (1), but this node's Corosync id is 2: use --as n2, or "
		  "restore on the original node; the backup's nodes are n1 (1), n2 (2), n3 (3)" },
		{ "n3", 2, "n3", -EXDEV,
		  "This node's Corosync id is 2, but n3 has id 3: use --as n2" },
		{ NULL, 7, "n1", -EXDEV, "Corosync id is 7, which is not in the backup" },
		{ "n1", 7, "n1", -EXDEV, "Corosync id is 7, which is not in the backup" },
		{ NULL, 0, "n2", -EXDEV,
		  "name this node with --as NODE; the backup's nodes are n1 (1), n2 (2), n3 (3)" },
		{ NULL, 0, "", -EXDEV, "Corosync is not running" },
		{ "n2", 2, "", 0, "" },
		{ "n2", 0, "", 0, "" },
		{ NULL, 1, "other", 0, "" },
		{ NULL, 0, "n1", 0, "" },
		{ NULL, 0, "n1.example.org", 0, "" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		char why[1000] = "";
		int error;

		begin_restore();
		error = restore_here(cases[i].as, cases[i].node, cases[i].host, why, sizeof(why));
		if (error != cases[i].error || !strstr(why, cases[i].text))
			printf("case %zu: %d %s\n", i, error, why);
		CU_ASSERT_EQUAL(error, cases[i].error);
		CU_ASSERT_PTR_NOT_NULL(strstr(why, cases[i].text));
		CU_ASSERT_EQUAL(store_dir_count(dir), error ? 0 : 1);
		end();
	}
}

static void test_restore(void)
{
	static const char *const texts[] = { "Cluster demo, as recorded by n1 in this backup:\n",
					     "other voters   n2, n3\n", NULL };
	const struct restore_here here = { 1, "" };
	struct restore *restore = NULL;
	char why[1000];

	begin_restore();
	/* Told of, and not done: nothing is left. */
	CU_ASSERT_EQUAL_FATAL(restore_load(dir, backup, NULL, &here, &restore, why,
					   sizeof(why)), 0);
	expect_told(restore_forcing(restore), texts);
	restore_free(restore);
	CU_ASSERT_EQUAL(store_dir_count(dir), 0);
	CU_ASSERT_EQUAL(restore_as(NULL, why, sizeof(why)), 0);
	CU_ASSERT_EQUAL(store_dir_count(dir), 1);
	expect_forced(1, true);
	/* And now there is a store. */
	CU_ASSERT_EQUAL(restore_as(NULL, why, sizeof(why)), -EEXIST);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "This node already has a store"));
	end();
}

/* clusterd --init, where there is a store: how to be rid of it can be typed as it stands. */
static void test_init_again(void)
{
	_cleanup_(freep) struct bootstrap *genesis = mem_new(struct bootstrap);
	struct store *store;
	char why[600], command[300];

	begin();
	store = store_dir_open(dir);
	CU_ASSERT_EQUAL(bootstrap_write(genesis, store, why, sizeof(why)), -EEXIST);
	store_close(store);
	snprintf(command, sizeof(command), "mkdir %s/old && mv %s/cluster.db* %s/old/", dir, dir,
		 dir);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, command));
	end();
}

static void test_restore_as(void)
{
	char why[1000];

	begin_restore();
	CU_ASSERT_EQUAL(restore_as("n9", why, sizeof(why)), -ENODATA);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "no node 'n9'"));
	CU_ASSERT_EQUAL(store_dir_count(dir), 0);
	CU_ASSERT_EQUAL(restore_as("n3", why, sizeof(why)), 0);
	expect_forced(3, true);
	end();
}

/* Records are written behind the log: a node of its last entries is one of the backup's. */
static void test_restore_as_new_node(void)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeAdd add = WIRE__NODE_ADD__INIT;
	struct persist persist = { .kind = PERSIST_APPEND, .index = 2, .epoch = 1 };
	struct store *store;
	char why[1000] = "";

	begin();
	add.name = (char *)"n4";
	add.address = (char *)"10.0.0.4";
	add.id = 4;
	command.body_case = WIRE__COMMAND__BODY_NODE_ADD;
	command.node_add = &add;
	CU_ASSERT_EQUAL(wire_command_pack(&command, &persist.data, NULL), 0);
	store = store_dir_open(dir);
	CU_ASSERT_EQUAL(store_write_now(store, &persist, 1), 0);
	store_close(store);
	buf_free(&persist.data);
	move_store("/cluster.db", backup);
	CU_ASSERT_EQUAL(restore_here("n4", 4, "", why, sizeof(why)), 0);
	CU_ASSERT_STRING_EQUAL(why, "");
	store = store_dir_open(dir);
	CU_ASSERT_EQUAL(store_node(store), 4);
	store_close(store);
	end();
}

/* Without the key the devices prove nothing, which is to be known before they are needed. */
static void test_key(void)
{
	Wire__Fence fence = WIRE__FENCE__INIT;
	Wire__FenceTarget target = WIRE__FENCE_TARGET__INIT, *targets = &target;
	struct persist persist = { .kind = PERSIST_PUT, .table = WIRE__TABLE__TABLE_FENCE,
				   .id = 1 };
	_cleanup_(secrets_freep) struct secrets *seal = NULL;
	struct forcing *forcing = NULL;
	struct buf secret = { 0 };
	char why[600], key[100], other[100];
	struct store *store;

	begin();
	snprintf(key, sizeof(key), "%s.key", dir);
	snprintf(other, sizeof(other), "%s.other", dir);
	CU_ASSERT_EQUAL(secrets_make_key(key), 0);
	CU_ASSERT_EQUAL(secrets_make_key(other), 0);
	CU_ASSERT_EQUAL_FATAL(secrets_load(key, &seal, why, sizeof(why)), 0);
	CU_ASSERT_EQUAL(secrets_close(seal, "bmc", "password=x", 10, &secret), 0);
	target.node = 2;
	fence.id = 1;
	fence.name = (char *)"bmc";
	fence.agent = (char *)"fence_ipmilan";
	fence.targets = &targets;
	fence.n_targets = 1;
	fence.secret.data = secret.data;
	fence.secret.len = secret.len;
	wire_pack(&fence.base, &persist.data);
	store = store_dir_open(dir);
	CU_ASSERT_EQUAL(store_write_now(store, &persist, 1), 0);
	CU_ASSERT_EQUAL_FATAL(force_new_cluster_new(store, false, &forcing, why, sizeof(why)), 0);
	expect_key_told(forcing, key, "");
	expect_key_told(forcing, other, "belongs to another cluster");
	unlink(key);
	expect_key_told(forcing, key, "cannot be read (No such file or directory)");
	expect_key_told(forcing, key, "cannot fence a node: bmc\n");
	force_new_cluster_free(forcing);
	store_close(store);
	buf_free(&secret);
	buf_free(&persist.data);
	unlink(other);
	end();
}

static void run_sql(const char *sql)
{
	sqlite3 *db = NULL;

	CU_ASSERT_EQUAL(sqlite3_open(backup, &db), SQLITE_OK);
	CU_ASSERT_EQUAL(sqlite3_exec(db, sql, NULL, NULL, NULL), SQLITE_OK);
	sqlite3_close(db);
}

static void write_backup(const char *text)
{
	FILE *file = fopen(backup, "w");

	fputs(text, file);
	fclose(file);
}

static void no_change(void) { }
static void cut_short(void) { CU_ASSERT_EQUAL(truncate(backup, 20480), 0); }
static void empty(void) { write_backup(""); }
static void no_database(void) { write_backup("this is no database at all, but a file"); }
static void newer(void)
{
	run_sql("PRAGMA user_version = 9; PRAGMA application_id = 0x636c7509");
}
static void spoilt(void) { run_sql("UPDATE cluster SET record = x'00' WHERE id = 1"); }
static void row_lost(void) { run_sql("DELETE FROM node WHERE id = 2"); }
static void no_cluster(void)
{
	struct store *store = store_dir_open(dir);

	store_close(store);
	move_store("/cluster.db", backup);
}
static void foreign(void)
{
	unlink(backup);
	run_sql("CREATE TABLE some (thing TEXT)");
}
static void not_there(void) { unlink(backup); }
static void no_file(void)
{
	unlink(backup);
	snprintf(backup, sizeof(backup), "/dev/null");
}

/* A file that cannot be restored changes nothing, and the error says why. */
static void test_bad_files(void)
{
	static const struct {
		void (*spoil)(void);
		int error;
		const char *text;
	} cases[] = {
		{ cut_short, -EBADMSG, "is damaged or is not a cluster backup" },
		{ empty, -EBADMSG, "is not a cluster backup: create one" },
		{ no_database, -EBADMSG, "is not a cluster backup: create one" },
		{ newer, -EPROTO, "it has schema 9, but this clusterd supports" },
		{ spoilt, -EBADMSG, "The store has a bad checksum" },
		{ row_lost, -EBADMSG, "The store has a bad checksum" },
		{ no_cluster, -ENODATA, "There is no cluster to recover" },
		{ foreign, -EBADMSG, "is damaged or is not a cluster backup" },
		{ not_there, -ENOENT, "cannot be read: No such file" },
		{ no_file, -EINVAL, "it is not a regular file" },
		{ no_change, 0, "" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		char why[1000] = "";
		int error;

		begin_restore();
		cases[i].spoil();
		error = restore_as(NULL, why, sizeof(why));
		if (error != cases[i].error || !strstr(why, cases[i].text))
			printf("case %zu: %d %s\n", i, error, why);
		CU_ASSERT_EQUAL(error, cases[i].error);
		CU_ASSERT_PTR_NOT_NULL(strstr(why, cases[i].text));
		CU_ASSERT_EQUAL(store_dir_count(dir), error ? 0 : 1);
		if (strcmp(backup, "/dev/null") == 0)
			backup[0] = '\0';
		end();
	}
}

static bool has_store(void)
{
	char path[100];
	struct stat st;

	snprintf(path, sizeof(path), "%s/cluster.db", dir);
	return lstat(path, &st) == 0;
}

/* A disk that takes only so much, at every so many bytes: it is refused whole. */
static void test_full_disk(void)
{
	unsigned done = 0;

	signal(SIGXFSZ, SIG_IGN);
	for (unsigned n = 1; n <= STEPS; n++) {
		char why[1000];
		int status;
		pid_t pid;

		begin_restore();
		pid = fork();
		if (pid == 0) {
			const struct rlimit size = { n * STEP_BYTES, n * STEP_BYTES };

			setrlimit(RLIMIT_FSIZE, &size);
			_exit(restore_as(NULL, why, sizeof(why)) ? 1 : 0);
		}
		waitpid(pid, &status, 0);
		CU_ASSERT(WIFEXITED(status));
		CU_ASSERT_EQUAL(has_store(), WEXITSTATUS(status) == 0);
		CU_ASSERT_EQUAL(store_dir_count(dir), WEXITSTATUS(status) == 0 ? 1 : 0);
		if (has_store())
			expect_forced(1, true);
		done += has_store();
		end();
	}
	signal(SIGXFSZ, SIG_DFL);
	CU_ASSERT(done > 0 && done < STEPS);
}

/* Ended at any moment, there is none or a whole one, and it can be done again. */
static void test_killed(void)
{
	for (unsigned n = 0; n < KILLS; n++) {
		char why[1000];
		int status;
		pid_t pid;

		begin_restore();
		pid = fork();
		if (pid == 0)
			_exit(restore_as(NULL, why, sizeof(why)) ? 1 : 0);
		usleep(n * 1000);
		kill(pid, SIGKILL);
		waitpid(pid, &status, 0);
		if (!has_store())
			CU_ASSERT_EQUAL(restore_as(NULL, why, sizeof(why)), 0);
		expect_forced(1, true);
		end();
	}
}

UNIT_MAIN("clusterd/force_new_cluster", { "force", test_force },
	  { "force_again", test_force_again }, { "nothing", test_nothing },
	  { "restore", test_restore }, { "key", test_key }, { "restore_as", test_restore_as },
	  { "init_again", test_init_again },
	  { "restore_as_new_node", test_restore_as_new_node },
	  { "restore_elsewhere", test_restore_elsewhere },
	  { "bad_files", test_bad_files }, { "full_disk", test_full_disk },
	  { "killed", test_killed })
