/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Images of which a part is missing, as after a copy that was interrupted. */
#include "clusterctl/vm/image_complete.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "tests/unit/unit.h"

enum { SIZE = 1 << 20 };

#define MISSING "the image is incomplete"

static int run(const char *first, ...) __attribute__((sentinel));
static int run(const char *first, ...)
{
	_cleanup_(subprocess_free) struct subprocess tool = { 0 };
	va_list args;

	va_start(args, first);
	for (const char *word = first; word; word = va_arg(args, const char *))
		argv_add(&tool.words, word);
	va_end(args);
	return subprocess_run(&tool);
}

/* "" if it is taken. */
static void expect(const char *path, const char *sentence)
{
	_cleanup_(image_free) struct image image = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };
	int r = image_read(path, NULL, &image, &why);

	CU_ASSERT_EQUAL(r == 0, !*sentence);
	if (!strstr(buf_str(&why), sentence)) {
		printf("\n%s: %s\n", path, buf_str(&why));
		CU_FAIL("another sentence");
	}
}

/* 0: half of it. */
static void cut(const char *path, off_t bytes)
{
	struct stat st;

	CU_ASSERT_EQUAL_FATAL(stat(path, &st), 0);
	CU_ASSERT_EQUAL(truncate(path, bytes ? st.st_size - bytes : st.st_size / 2), 0);
}

static void test_cut(void)
{
	static const struct {
		const char *format, *options, *data, *sentence;
		off_t missing;
	} cases[] = {
		{ "qcow2", "cluster_size=65536", NULL, MISSING },
		{ "qcow2", "cluster_size=65536", NULL, MISSING, 4 * 65536 },
		{ "qcow2", "cluster_size=65536", NULL, MISSING, 512 },
		{ "qcow2", "cluster_size=512", NULL, MISSING, 200 * 512 },
		{ "qcow2", "extended_l2=on", NULL, MISSING, 4096 },
		{ "qcow", "size=1M", NULL, MISSING, 65536 },
		{ "qcow2", "lazy_refcounts=on", NULL, MISSING },
		{ "vmdk", "subformat=monolithicSparse", NULL, MISSING },
		{ "vmdk", "subformat=monolithicFlat", "-flat", MISSING },
		{ "vmdk", "subformat=twoGbMaxExtentFlat", "-f001", MISSING },
		{ "vmdk", "subformat=streamOptimized", NULL, MISSING },
		{ "vdi", "static=off", NULL, MISSING },
		{ "vdi", "static=on", NULL, MISSING },
		{ "parallels", "cluster_size=65536", NULL, MISSING },
		{ "vhdx", "subformat=dynamic", NULL, "truncated" },
		{ "vpc", "subformat=dynamic", NULL, "truncated" },
	};
	char directory[] = "/tmp/clusterd-whole-XXXXXX";
	_cleanup_(freep) char *raw = NULL;
	FILE *file;

	if (!subprocess_is_there("qemu-img")) {
		printf("(no qemu-img here) ");
		return;
	}
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(directory));
	raw = mem_printf("%s/raw", directory);
	file = fopen(raw, "we");
	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	for (int i = 0; i < SIZE; i++)
		fputc('a' + i % 7, file);
	fclose(file);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *image = mem_printf("%s/%zu.img", directory, i);
		_cleanup_(freep) char *data = mem_printf("%s/%zu%s.img", directory, i,
							 cases[i].data ? cases[i].data : "");

		CU_ASSERT_EQUAL_FATAL(run("qemu-img", "convert", "-f", "raw", "-O", cases[i].format,
					  "-o", cases[i].options, raw, image, NULL),
				      0);
		expect(image, "");
		cut(data, cases[i].missing);
		expect(image, cases[i].sentence);
	}
	CU_ASSERT_EQUAL(run("rm", "-r", directory, NULL), 0);
}

/* Each file of a chain is judged by itself, whatever can be opened below it. */
static void test_chain(void)
{
	char directory[] = "/tmp/clusterd-whole-XXXXXX";
	_cleanup_(freep) char *base = NULL, *top = NULL;

	if (!subprocess_is_there("qemu-img") || !subprocess_is_there("qemu-io")) {
		printf("(no qemu-img here) ");
		return;
	}
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(directory));
	base = mem_printf("%s/base", directory);
	top = mem_printf("%s/top", directory);
	CU_ASSERT_EQUAL(run("qemu-img", "create", "-f", "qcow2", base, "1M", NULL), 0);
	CU_ASSERT_EQUAL(run("qemu-io", "-c", "write 0 1M", base, NULL), 0);
	CU_ASSERT_EQUAL(run("qemu-img", "create", "-f", "qcow2", "-b", "base", "-F", "qcow2", top,
			    NULL),
			0);
	CU_ASSERT_EQUAL(run("qemu-io", "-c", "write 0 64k", top, NULL), 0);
	expect(top, "");
	CU_ASSERT_EQUAL(run("qemu-img", "rebase", "-u", "-b", "absent", "-F", "raw", base, NULL),
			0);
	cut(top, 512);
	expect(top, MISSING);
	CU_ASSERT_EQUAL(run("rm", "-r", directory, NULL), 0);
}

UNIT_MAIN("clusterctl/vm/image_complete", { "cut", test_cut }, { "chain", test_chain })
