/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the names that a header may have, and the findings about images that qemu-img makes. */
#include "image/parts.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/mem.h"
#include "process/run.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

static void test_names(void)
{
	static const struct {
		const char *name, *paths;
		bool is_whole;
	} rows[] = {
		{ "base", "/v/base", true },
		{ "/w/a:b", "/w/a:b", true },
		{ "w/a:b", "/v/w/a:b", true },
		{ "file:/w/base", "/w/base", true },
		{ "host_device:/dev/x", "/dev/x", true },
		{ "file:base", "", false },
		{ "nbd://host/base", "", false },
		{ "blkdebug::/w/base", "", false },
		{ "json:{\"file\":{\"driver\":\"file\",\"filename\":\"/w/a\"}}", "/w/a", true },
		{ "json:{\"file.filename\":\"file:/w/a\",\"backing.file.filename\":\"/w/b\"}",
		  "/w/a /w/b", true },
		{ "json:{\"children\":[{\"filename\":\"/w/a\"},{\"host\":\"x\"}]}", "/w/a", false },
		{ "json:{\"file.filename\":\"a\"}", "", false },
		{ "json:{\"file.filename\":", "", false },
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		_cleanup_(argv_free) struct argv paths = { 0 };
		_cleanup_(buf_free) struct buf all = { 0 };

		CU_ASSERT_EQUAL(image_name_paths("/v/top", rows[i].name, &paths), rows[i].is_whole);
		for (size_t p = 0; p < paths.count; p++)
			buf_printf(&all, "%s%s", p ? " " : "", paths.items[p]);
		CU_ASSERT_STRING_EQUAL(buf_str(&all), rows[i].paths);
	}
}

static void take(void *context, const char *name, const char *value)
{
	buf_printf(context, "%s=%s;", name, value);
}

static bool succeeds(const char *script)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv words = { 0 };
	const struct run run = { .argv = &words, .output_max = 1 << 20 };

	argv_add_all(&words, "/bin/sh", "-c", script, NULL);
	return run_program(&run, NULL, 0, RUN_FOREVER, &result) == 0 && result.exited &&
	       result.status == 0;
}

static void test_findings(void)
{
#define CREATE "qemu-img create -q -u -f qcow2 "
	static const struct {
		const char *made_by, *finding;
	} rows[] = {
		{ "true", "is=missing;" },
		{ "touch top", "is=plain;" },
		{ "mkdir top", "unread=it is not a file;" },
		{ CREATE "-F raw -b file:/w/base top 1M", "is=qcow2;part:raw=/w/base;" },
		{ CREATE "-F raw -b 'json:{\"file.filename\":\"/w/a\"}' top 1M", "part:=/w/a;" },
		{ CREATE "-F raw -b /w/base real 1M && ln -s real top", "part:raw=/w/base;link=/" },
		{ CREATE "-o data_file=data top 1M", "is=qcow2;part:raw=data;" },
		{ CREATE "-F qcow2 -b nbd://host/a top 1M", "unclear=it is built on nbd://host/a" },
		{ CREATE "-F raw -b /w/base top 1M && truncate -s 110 top", "unclear=its header" },
		{ "qemu-img create -q -f vmdk top 1M", "unclear=only the headers of qcow2" },
		{ "qemu-img create -q -f qed top 1M", "unclear=only the headers of qcow2" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		_cleanup_(buf_free) struct buf found = { 0 };
		char root[FAKE_ROOT_SIZE];

		fake_root_make(root);
		CU_ASSERT_FATAL(chdir(root) == 0 && succeeds(rows[i].made_by));
		image_parts_find("top", take, &found);
		if (!strstr(buf_str(&found), rows[i].finding))
			printf("%s: %s\n", rows[i].made_by, buf_str(&found));
		CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&found), rows[i].finding));
		CU_ASSERT(chdir("/") == 0);
		fake_root_remove(root);
	}
}

UNIT_MAIN("image/parts", { "names", test_names }, { "findings", test_findings })
