/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Disks that lie beside the description of a guest, by the names that stand in it. */
#include "clusterctl/import/files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "tests/unit/unit.h"

static const char *const files[] = {
	"a.vmdk", "Web 1.vmdk",       "100%25.vmdk",      "b.qcow2",
	"old.vmdk.000000000", "cut.vmdk.000000000", "cut.vmdk.000000001",
};

static const struct {
	const char *told, *file; /* NULL: it is none of them */
	int r;
} cases[] = {
	{ "a.vmdk", "a.vmdk", 0 },
	{ "[datastore1] web1/a.vmdk", "a.vmdk", 0 },
	{ "local:100/b", "b.qcow2", 0 },
	{ "Web%201.vmdk", "Web 1.vmdk", 0 },
	{ "100%25.vmdk", "100%25.vmdk", 0 },
	{ "..%2fa.vmdk", NULL, -ENOENT },
	{ "%", NULL, -ENOENT },
	{ "", NULL, -ENOENT },
	{ "link.vmdk", NULL, -ENOENT },
	{ "old.vmdk", "old.vmdk.000000000", 0 },
	{ "cut.vmdk", NULL, -EXDEV },
};

static void test_directory(void)
{
	char directory[] = "/tmp/clusterd-beside-XXXXXX";
	_cleanup_(freep) char *description = NULL, *link = NULL;

	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(directory));
	description = mem_printf("%s/web.ovf", directory);
	link = mem_printf("%s/link.vmdk", directory);
	CU_ASSERT_EQUAL(symlink("a.vmdk", link), 0);
	for (size_t i = 0; i < ARRAY_SIZE(files); i++) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", directory, files[i]);

		close(open(path, O_CREAT | O_WRONLY | O_CLOEXEC, 0600));
	}
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct import_files found = { 0 };
		const char *file;

		CU_ASSERT_EQUAL(import_files_find(description, NULL, cases[i].told, &found),
				cases[i].r);
		file = found.path ? strrchr(found.path, '/') + 1 : "none";
		CU_ASSERT_STRING_EQUAL(file, cases[i].file ? cases[i].file : "none");
		free(found.path);
	}
	for (size_t i = 0; i < ARRAY_SIZE(files); i++) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", directory, files[i]);

		unlink(path);
	}
	unlink(link);
	CU_ASSERT_EQUAL(rmdir(directory), 0);
}

static void test_archive(void)
{
	struct ova_file parts[ARRAY_SIZE(files)];
	const struct ova ova = { parts, ARRAY_SIZE(parts) };

	for (size_t i = 0; i < ARRAY_SIZE(files); i++)
		parts[i] = (struct ova_file){ (char *)files[i], 512 * (i + 1), 512 };
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct import_files found = { 0 };
		const char *file = "none";

		CU_ASSERT_EQUAL(import_files_find("web.ova", &ova, cases[i].told, &found),
				cases[i].r);
		if (found.path) {
			CU_ASSERT_STRING_EQUAL(found.path, "web.ova");
			file = files[found.offset / 512 - 1];
		}
		CU_ASSERT_STRING_EQUAL(file, cases[i].file ? cases[i].file : "none");
		free(found.path);
	}
}

UNIT_MAIN("clusterctl/vm/import_files", { "directory", test_directory },
	  { "archive", test_archive })
