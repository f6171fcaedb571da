/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The sealed backups of a cluster, and their directory in a store. */
#include "backup/cluster/folder.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <gnutls/crypto.h>

#include "backup/file.h"
#include "backup/remove.h"
#include "base/mem.h"
#include "tests/unit/unit.h"

#define UUID "11111111-2222-4333-8444-555555555555"
#define WORDS "correct horse battery"
#define RECORDS "SQLite\0with\na line"

enum { DAY_MS = 86400000, SUM_BYTES = 32 };

static char store[64], *folder;
static struct buf why;

static void begin(void)
{
	setenv("TZ", "UTC", 1);
	tzset();
	snprintf(store, sizeof(store), "/tmp/clusterd-test-cluster-XXXXXX");
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(store));
	CU_ASSERT_EQUAL_FATAL(cluster_folder_make(store, "demo", UUID, &folder, &why), 0);
}

static void end(void)
{
	backup_discard(folder, NULL);
	CU_ASSERT_EQUAL(rmdir(store), 0);
	free(folder);
	buf_free(&why);
}

static int try_add(uint64_t day, uint64_t index, char **ret_path)
{
	const struct archive_head head = { "demo", UUID, "n1", (20000 + day) * DAY_MS, index };
	_cleanup_(archive_contents_free) struct archive_contents contents = {
		json_pack("{s:s}", "key", "top secret")
	};
	_cleanup_(buf_free) struct buf bytes = { 0 };
	struct seal seal;

	buf_append(&contents.records, RECORDS, sizeof(RECORDS));
	CU_ASSERT_EQUAL(seal_new(WORDS, 10, &seal), 0);
	CU_ASSERT_EQUAL(archive_make(&head, &contents, &seal, &bytes), 0);
	CU_ASSERT_PTR_NULL(memmem(bytes.data, bytes.len, "top secret", 10));
	CU_ASSERT_PTR_NULL(memmem(bytes.data, bytes.len, "SQLite", 6));
	return cluster_folder_add(folder, &head, &bytes, ret_path, &why);
}

static char *add(uint64_t day, uint64_t index)
{
	char *path = NULL;

	CU_ASSERT_EQUAL_FATAL(try_add(day, index, &path), 0);
	return path;
}

static int read_and_open(const char *path, const char *passphrase)
{
	_cleanup_(archive_contents_free) struct archive_contents contents = { 0 };
	_cleanup_(archive_free) struct archive archive = { 0 };
	int r = archive_read(path, &archive, &why);

	if (r == 0)
		r = archive_open(&archive, passphrase, &contents, &why);
	if (r < 0)
		return r;
	CU_ASSERT_STRING_EQUAL(archive.head.cluster, "demo");
	CU_ASSERT_STRING_EQUAL(json_string_value(json_object_get(contents.facts, "key")),
			       "top secret");
	CU_ASSERT(contents.records.len == sizeof(RECORDS) &&
		  memcmp(contents.records.data, RECORDS, sizeof(RECORDS)) == 0);
	return 0;
}

static void expect_indexes(const char *expected)
{
	_cleanup_(argv_free) struct argv paths = { 0 };
	_cleanup_(buf_free) struct buf seen = { 0 };

	CU_ASSERT_EQUAL(cluster_folder_list(folder, &paths, &why), 0);
	for (size_t i = 0; i < paths.count; i++)
		buf_printf(&seen, "%s%ld", i ? " " : "",
			   strtol(strrchr(paths.items[i], '-') + 1, NULL, 10));
	CU_ASSERT_STRING_EQUAL(buf_str(&seen), expected);
}

/* Python's hashlib gives this key. Another one would lock all existing backups. */
static void test_known_key(void)
{
	struct seal seal = { "0123456789abcdef", 1000 };
	_cleanup_(freep) char *digits = NULL;

	CU_ASSERT_EQUAL(seal_derive(&seal, WORDS), 0);
	digits = seal_to_hex(seal.key, sizeof(seal.key));
	CU_ASSERT_STRING_EQUAL(digits,
			       "ec5fd8d6b9d65d7bab2c27c5bc09b28f25ed6c006183305304d726fffc259ef1");
}

static void test_wrap(void)
{
	uint8_t bytes[SEAL_KEY_BYTES] = { 1 };
	const struct buf secret_key = { bytes, sizeof(bytes) };
	_cleanup_(freep) char *text = NULL;
	struct seal seal, back;

	CU_ASSERT_EQUAL(seal_new(WORDS, 10, &seal), 0);
	CU_ASSERT_EQUAL_FATAL(seal_wrap(&seal, &secret_key, &text), 0);
	CU_ASSERT_EQUAL(seal_unwrap(text, &secret_key, &back), 0);
	CU_ASSERT_EQUAL(memcmp(&seal, &back, sizeof(seal)), 0);
	CU_ASSERT_EQUAL(seal_unwrap("off", &secret_key, &back), -EKEYREJECTED);
	CU_ASSERT_EQUAL(seal_unwrap("", &secret_key, &back), -EKEYREJECTED);
	bytes[0] = 2;
	CU_ASSERT_EQUAL(seal_unwrap(text, &secret_key, &back), -EKEYREJECTED);
}

static void test_damage(void)
{
	_cleanup_(buf_free) struct buf bytes = { 0 };
	_cleanup_(freep) char *path = NULL;

	begin();
	path = add(0, 7);
	CU_ASSERT_STRING_EQUAL(strrchr(path, '/'), "/2024-10-04T000000-7.cluster");
	CU_ASSERT_EQUAL(read_and_open(path, WORDS), 0);
	CU_ASSERT_EQUAL(read_and_open(path, WORDS "!"), -EKEYREJECTED);
	CU_ASSERT_EQUAL(backup_file_read(path, 10000, &bytes), 0);
	for (size_t at = 0; at < bytes.len; at += 23) {
		CU_ASSERT_EQUAL(backup_file_write(path, bytes.data, at), 0);
		CU_ASSERT_EQUAL(read_and_open(path, WORDS), -EBADMSG);
		bytes.data[at] ^= 1;
		CU_ASSERT_EQUAL(backup_file_write(path, bytes.data, bytes.len), 0);
		CU_ASSERT_EQUAL(read_and_open(path, WORDS), -EBADMSG);
		bytes.data[at] ^= 1;
	}
	end();
}

/* Replaces a text of the head by one as long, and gives the file the right sum again. */
static int open_with_head(const char *old, const char *new)
{
	_cleanup_(buf_free) struct buf bytes = { 0 };
	_cleanup_(freep) char *path = add(0, 7);
	int r;

	CU_ASSERT_EQUAL(backup_file_read(path, 10000, &bytes), 0);
	memcpy(strstr((char *)bytes.data, old), new, strlen(new));
	gnutls_hash_fast(GNUTLS_DIG_SHA256, bytes.data, bytes.len - SUM_BYTES,
			 bytes.data + bytes.len - SUM_BYTES);
	CU_ASSERT_EQUAL(backup_file_write(path, bytes.data, bytes.len), 0);
	r = read_and_open(path, WORDS);
	unlink(path);
	return r;
}

static void test_head(void)
{
	begin();
	CU_ASSERT_EQUAL(open_with_head("\"n1\"", "\"n1\""), 0);
	CU_ASSERT_EQUAL(open_with_head("\"n1\"", "\"n2\""), -EKEYREJECTED);
	CU_ASSERT_EQUAL(open_with_head("demo", "../x"), -EBADMSG);
	CU_ASSERT_EQUAL(open_with_head("\"rounds\":10", "\"rounds\":-1"), -EBADMSG);
	CU_ASSERT_EQUAL(open_with_head("\"format\":1", "\"format\":2"), -EPROTONOSUPPORT);
	end();
}

static void test_retention(void)
{
	_cleanup_(freep) char *damaged = NULL, *newest = NULL;
	struct retention retention;

	begin();
	CU_ASSERT_EQUAL(retention_parse("2d", &retention), 0);
	free(add(1, 8));
	free(add(900, 9));
	free(add(3, 10));
	damaged = add(4, 11);
	newest = add(5, 100);
	expect_indexes("8 9 10 11 100");
	CU_ASSERT_EQUAL(truncate(damaged, 50), 0);
	CU_ASSERT_EQUAL(cluster_folder_thin(folder, &retention, newest, &why), 0);
	expect_indexes("9 10 11 100");
	end();
}

static void test_two_clocks(void)
{
	struct retention retention;

	begin();
	CU_ASSERT_EQUAL(retention_parse("4d", &retention), 0);
	free(add(0, 1));
	free(add(1, 2));
	free(add(2, 3));
	for (uint64_t index = 10; index < 20; index++) {
		_cleanup_(freep) char *path = add(index % 2 ? 3 : 900, index);

		CU_ASSERT_EQUAL(cluster_folder_thin(folder, &retention, path, &why), 0);
	}
	expect_indexes("2 3 16 17 18 19");
	end();
}

static void test_planted(void)
{
	_cleanup_(freep) char *stays = NULL, *huge = NULL, *newest = NULL;
	_cleanup_(archive_free) struct archive archive = { 0 };
	struct retention retention;

	begin();
	CU_ASSERT_EQUAL(retention_parse("1", &retention), 0);
	stays = mem_printf("%s/2000-01-01T000000-1.cluster", folder);
	CU_ASSERT_EQUAL(mkdir(stays, 0700), 0);
	huge = add(0, 2);
	CU_ASSERT_EQUAL(truncate(huge, 4 << 20), 0);
	CU_ASSERT_EQUAL(archive_check(huge, &archive, &why), -EBADMSG);
	CU_ASSERT(archive.size == 4 << 20 && archive.bytes.cap < 1 << 20);
	newest = add(1, 3);
	CU_ASSERT_EQUAL(cluster_folder_thin(folder, &retention, newest, &why), -EISDIR);
	expect_indexes("1 3");
	CU_ASSERT_EQUAL(rmdir(stays), 0);
	end();
}

static void test_refused_writes(void)
{
	_cleanup_(argv_free) struct argv names = { 0 };
	struct rlimit before, small;
	char *path = NULL;
	int r;

	begin();
	free(add(0, 7));
	CU_ASSERT_EQUAL(try_add(0, 7, &path), -EEXIST);
	getrlimit(RLIMIT_FSIZE, &before);
	small = (struct rlimit){ 100, before.rlim_max };
	signal(SIGXFSZ, SIG_IGN);
	setrlimit(RLIMIT_FSIZE, &small);
	r = try_add(1, 8, &path);
	setrlimit(RLIMIT_FSIZE, &before);
	CU_ASSERT_EQUAL(r, -ENOSPC);
	CU_ASSERT_EQUAL(backup_directory_list(folder, &names), 0);
	CU_ASSERT_EQUAL(names.count, 1);
	end();
}

UNIT_MAIN("backup/cluster", { "known_key", test_known_key }, { "wrap", test_wrap },
	  { "damage", test_damage }, { "head", test_head }, { "retention", test_retention },
	  { "two_clocks", test_two_clocks }, { "planted", test_planted },
	  { "refused_writes", test_refused_writes })
