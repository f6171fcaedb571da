/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands that read the backups of a cluster, and what a restore makes of its old nodes. */
#include "clusterctl/recovery/old_nodes.h"

#include <arpa/inet.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/json_field.h"
#include "backup/cluster/folder.h"
#include "backup/file.h"
#include "backup/remove.h"
#include "base/mem.h"
#include "file/file.h"
#include "tests/unit/fake_daemon.h"
#include "tests/unit/unit.h"

#define UUID "11111111-2222-4333-8444-555555555555"
#define OTHER_UUID "99999999-2222-4333-8444-555555555555"
#define RIGHT "passphrase=correct horse battery\n"

static char *add_archive(const char *store, const char *uuid, uint64_t index)
{
	struct archive_head head = { "demo", "", "n1", 1800000000000, index };
	_cleanup_(archive_contents_free) struct archive_contents contents = {
		json_pack("{s:{s:s}}", "files", "secret.key", "6b6579")
	};
	_cleanup_(buf_free) struct buf bytes = { 0 }, why = { 0 };
	_cleanup_(freep) char *folder = NULL;
	char *path = NULL;
	struct seal seal;

	snprintf(head.uuid, sizeof(head.uuid), "%s", uuid);
	buf_append_str(&contents.records, "records");
	CU_ASSERT_EQUAL(seal_new("correct horse battery", 10, &seal), 0);
	CU_ASSERT_EQUAL(archive_make(&head, &contents, &seal, &bytes), 0);
	CU_ASSERT_EQUAL_FATAL(cluster_folder_make(store, "demo", uuid, &folder, &why), 0);
	CU_ASSERT_EQUAL_FATAL(cluster_folder_add(folder, &head, &bytes, &path, &why), 0);
	return path;
}

static void expect_unpack(const char *words, const char *input, int exit, const char *said)
{
	_cleanup_(freep) char *line = mem_printf("cluster backup unpack --secret-stdin %s", words);
	_cleanup_(outcome_free) struct outcome outcome = fake_daemon_run(line, input);

	if (outcome.exit != exit || !strstr(outcome.err, said))
		printf("%s: %d: %s", line, outcome.exit, outcome.err);
	CU_ASSERT_EQUAL(outcome.exit, exit);
	CU_ASSERT_PTR_NOT_NULL(strstr(outcome.err, said));
}

static void expect_file(const char *store, const char *name, const char *text)
{
	_cleanup_(freep) char *path = mem_printf("%s/out/%s", store, name);
	_cleanup_(buf_free) struct buf body = { 0 };
	struct stat st;

	CU_ASSERT_EQUAL(backup_file_read(path, 100, &body), 0);
	CU_ASSERT_STRING_EQUAL(buf_str(&body), text);
	CU_ASSERT(stat(path, &st) == 0 && !(st.st_mode & 077));
}

static void remove_store(const char *store)
{
	_cleanup_(argv_free) struct argv names = { 0 };

	backup_directory_list(store, &names);
	for (size_t i = 0; i < names.count; i++) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", store, names.items[i]);

		backup_discard(path, NULL);
	}
	CU_ASSERT_EQUAL(rmdir(store), 0);
}

static void test_unpack(void)
{
	_cleanup_(freep) char *older = NULL, *newer = NULL, *words = NULL, *posing = NULL;
	char store[] = "/tmp/clusterd-test-recovery-XXXXXX";

	fake_daemon_set_up();
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(store));
	expect_unpack(store, RIGHT, EXIT_NO_SUCH, "contains no cluster backup");
	older = add_archive(store, UUID, 9);
	newer = add_archive(store, UUID, 10);
	expect_unpack(store, RIGHT, EXIT_OK, newer);
	expect_unpack(store, "passphrase=wrong\n", EXIT_DENIED, "the passphrase does not decrypt");
	expect_unpack(store, "correct horse battery\n", EXIT_USAGE, "passphrase=");
	expect_unpack(store, RIGHT "more=1\n", EXIT_USAGE, "one line");

	words = mem_printf("%s %s/out", store, store);
	expect_unpack(words, RIGHT, EXIT_OK, newer);
	expect_file(store, "secret.key", "key");
	expect_file(store, "records.backup", "records");
	expect_unpack(words, RIGHT, EXIT_FAILED, "specify a new directory");

	posing = mem_printf("%.*s-99.cluster", (int)(strrchr(older, '-') - older), older);
	CU_ASSERT_EQUAL(link(older, posing), 0);
	expect_unpack(store, RIGHT, EXIT_FAILED, "does not match its file name");
	expect_unpack(store, RIGHT, EXIT_FAILED, newer);
	expect_unpack(posing, RIGHT, EXIT_OK, posing);
	CU_ASSERT_EQUAL(unlink(posing), 0);

	CU_ASSERT_EQUAL(truncate(newer, 200), 0);
	expect_unpack(store, RIGHT, EXIT_FAILED, "is damaged");
	expect_unpack(store, RIGHT, EXIT_FAILED, older);
	expect_unpack(older, RIGHT, EXIT_OK, older);
	free(add_archive(store, OTHER_UUID, 1));
	expect_unpack(store, RIGHT, EXIT_USAGE, "backups of 2 clusters");
	remove_store(store);
}

static void test_mistyped(void)
{
	static const struct scene scenes[] = {
		{ .line = "cluster backup enabel", .exit = 2, .err = "has no command 'enabel'" },
		{ .line = "backup now",
		  .script = { { "{\"do\":\"backup\"}", { NO("busy", "no") } } },
		  .exit = 1, .err = "'now' is treated as a file name" },
	};

	fake_daemon_play_all(scenes, ARRAY_SIZE(scenes));
}

static void test_choose(void)
{
	_cleanup_(json_decrefp) json_t *nodes =
		json_pack("[{s:s,s:b},{s:s},{s:s}]", "name", "w", "witness", true, "name", "n1",
			  "name", "n2");
	struct ctl_error error = { 0 };

	CU_ASSERT(field_is(old_nodes_choose(nodes, NULL, "n2", &error), "name", "n2"));
	CU_ASSERT(field_is(old_nodes_choose(nodes, NULL, "new", &error), "name", "n1"));
	CU_ASSERT(field_is(old_nodes_choose(nodes, "w", "n2", &error), "name", "w"));
	CU_ASSERT_PTR_NULL(old_nodes_choose(nodes, "n9", "n2", &error));
	CU_ASSERT_PTR_NOT_NULL(strstr(error.text, "w, n1, n2"));
	ctl_error_free(&error);
}

/* The socket has its port from the beginning, and listens only later. */
static void test_alive(void)
{
	struct sockaddr_in at = { AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	_cleanup_(json_decrefp) json_t *own = json_pack("[s]", "127.0.0.1");
	_cleanup_(json_decrefp) json_t *nodes =
		json_pack("[{s:s},{s:s}]", "address", "", "address", "127.0.0.1");
	_cleanup_(json_decrefp) json_t *by_link =
		json_pack("[{s:s,s:[s]}]", "address", "", "links", "127.0.0.1");
	_cleanup_(closep) int fd = socket(AF_INET, SOCK_STREAM, 0);
	_cleanup_(freep) char *address = NULL, *ring = NULL;
	socklen_t size = sizeof(at);
	unsigned port;

	CU_ASSERT_EQUAL_FATAL(bind(fd, (struct sockaddr *)&at, size), 0);
	CU_ASSERT_EQUAL_FATAL(getsockname(fd, (struct sockaddr *)&at, &size), 0);
	port = ntohs(at.sin_port);
	CU_ASSERT_PTR_NULL(old_nodes_find_alive(nodes, NULL, port, &address));
	CU_ASSERT_EQUAL(listen(fd, 4), 0);
	CU_ASSERT_PTR_NULL(old_nodes_find_alive(nodes, own, port, &address));
	CU_ASSERT_PTR_EQUAL(old_nodes_find_alive(nodes, NULL, port, &address),
			    json_array_get(nodes, 1));
	CU_ASSERT_PTR_NOT_NULL_FATAL(old_nodes_find_alive(by_link, NULL, port, &ring));
	CU_ASSERT_STRING_EQUAL(ring, "127.0.0.1");
}

UNIT_MAIN("clusterctl/recovery", { "unpack", test_unpack }, { "mistyped", test_mistyped },
	  { "choose", test_choose }, { "alive", test_alive })
