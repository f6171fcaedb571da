/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests reading the logs of a node, and their compression. */
#include "process/node_log.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "process/gzip.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

#define SINCE_MS UINT64_C(1577880000000) /* 2020-01-01 12:00 UTC */

static bool read_in(const char *root, const char *source, struct node_log *log)
{
	const struct node_log_query query = { source, SINCE_MS, SINCE_MS + 60005, 60000, root };

	return node_log_read(&query, log);
}

static bool read_from_script(const char *script, const char *source, struct node_log *log)
{
	_cleanup_(freep) char *text = mem_printf("#!/bin/sh\n%s\n", script), *path = NULL;
	char root[FAKE_ROOT_SIZE];
	bool is_read;

	fake_root_make(root);
	fake_root_put(root, "/usr/local/sbin/journalctl", text);
	path = mem_printf("%s/usr/local/sbin/journalctl", root);
	CU_ASSERT_EQUAL(chmod(path, 0700), 0);
	is_read = read_in(root, source, log);
	fake_root_remove(root);
	return is_read;
}

static void test_journal(void)
{
	_cleanup_(node_log_free) struct node_log log = { 0 }, asked = { 0 };

	CU_ASSERT_TRUE(read_from_script("printf 'c\\nb\\n  b2\\na password=x\\n  y\\n'", "libvirt",
					&log));
	CU_ASSERT_STRING_EQUAL(buf_str(&log.text), "a password=[removed]\nb\n  b2\nc\n");
	CU_ASSERT_FALSE(log.is_truncated);
	CU_ASSERT_TRUE(read_from_script("echo \"$*\"", "kernel", &asked));
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&asked.text), "--since=@1577880000 "
				      "--until=@1577880060.005 _TRANSPORT=kernel"));
}

static void test_limits(void)
{
	_cleanup_(node_log_free) struct node_log many = { 0 }, wide = { 0 };

	CU_ASSERT_TRUE(read_from_script("seq 20000", "clusterd", &many));
	CU_ASSERT_TRUE(many.is_truncated);
	CU_ASSERT_TRUE(read_from_script("seq -f '%-999g' 5000", "clusterd", &wide));
	CU_ASSERT_TRUE(wide.is_truncated);
	CU_ASSERT_EQUAL(wide.text.len, 4194000);
	CU_ASSERT_NSTRING_EQUAL(buf_str(&wide.text), "4194 ", 5);
}

static void test_failures(void)
{
	_cleanup_(node_log_free) struct node_log failed = { 0 }, unknown = { 0 };

	CU_ASSERT_FALSE(read_from_script("echo No journal >&2; exit 1", "clusterd", &failed));
	CU_ASSERT_STRING_EQUAL(buf_str(&failed.why), "journalctl failed: No journal");
	CU_ASSERT_FALSE(read_from_script("echo a", "../shadow", &unknown));
	CU_ASSERT_EQUAL(unknown.text.len, 0);
}

static void test_qemu(void)
{
	_cleanup_(node_log_free) struct node_log log = { 0 };
	char root[FAKE_ROOT_SIZE];

	fake_root_make(root);
	fake_root_put(root, "/var/log/libvirt/qemu/web1.log",
		      "the end of a command line\n"
		      "2020-01-01 11:00:00.000+0000: shutting down, reason=destroyed\n"
		      "2020-01-01 12:00:01.000+0000: starting up libvirt version: 9.0.0\n"
		      "/usr/bin/qemu-system-x86_64 \\\n-set 'first line\nsecond line' \\\n"
		      "-msg timestamp=on\n"
		      "qemu: Assertion failed\n"
		      "2020-01-01T12:00:30.000000Z qemu: terminating on signal 15\n"
		      "2020-01-01 13:00:00.000+0000: shutting down, reason=crashed\nlater\n");
	CU_ASSERT_TRUE(read_in(root, "qemu", &log));
	CU_ASSERT_STRING_EQUAL(buf_str(&log.text),
			       "==> web1.log <==\n"
			       "2020-01-01 12:00:01.000+0000: starting up libvirt version: 9.0.0\n"
			       "qemu: Assertion failed\n"
			       "2020-01-01T12:00:30.000000Z qemu: terminating on signal 15\n");
	fake_root_remove(root);
}

static void test_gzip(void)
{
	_cleanup_(buf_free) struct buf packed = { 0 }, text = { 0 };

	gzip_pack("some text", 9, &packed);
	CU_ASSERT_EQUAL(gzip_unpack(packed.data, packed.len, 8, &text), -EBADMSG);
	CU_ASSERT_EQUAL(gzip_unpack(packed.data, packed.len - 1, 9, &text), -EBADMSG);
	buf_append_byte(&packed, 0);
	CU_ASSERT_EQUAL(gzip_unpack(packed.data, packed.len, 9, &text), 0);
	CU_ASSERT_STRING_EQUAL(buf_str(&text), "some text");
}

UNIT_MAIN("process/node_log", { "journal", test_journal }, { "limits", test_limits },
	  { "failures", test_failures }, { "qemu", test_qemu }, { "gzip", test_gzip })
