/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests finding and checking the overlays of snapshots. */
#include "agents/vm/snapshot_overlay.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

static char root[FAKE_ROOT_SIZE];

/* Written at that second; with a backing file it is a qcow2 image. */
static void put(const char *name, const char *backing, time_t at)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", root, name);
	struct timespec times[2] = { { .tv_sec = at }, { .tv_sec = at } };
	unsigned char image[300] = "QFI\xfb\0\0\0\3";
	FILE *file;

	fake_root_put(root, name, "raw");
	if (backing) {
		image[15] = 104;
		image[19] = (unsigned char)strlen(backing);
		memcpy(image + 104, backing, strlen(backing));
		file = fopen(path, "we");
		CU_ASSERT_PTR_NOT_NULL_FATAL(file);
		fwrite(image, sizeof(image), 1, file);
		fclose(file);
	}
	CU_ASSERT_EQUAL(utimensat(AT_FDCWD, path, times, 0), 0);
}

static bool has_newer(const char *name, const char *newer)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", root, name);
	_cleanup_(freep) char *found = overlay_find(path);
	_cleanup_(freep) char *wanted = newer ? mem_printf("%s/%s", root, newer) : NULL;

	return newer ? found && strcmp(found, wanted) == 0 : !found;
}

static void test_finds(void)
{
	_cleanup_(freep) char *absolute = NULL;

	fake_root_make(root);
	absolute = mem_printf("%s//one/base", root);
	/* A snapshot's, by a whole path. */
	put("one/base", NULL, 1000);
	put("one/snap", absolute, 1001);
	put("one/other", NULL, 2000);
	CU_ASSERT(has_newer("one/base", "one/snap"));
	CU_ASSERT(has_newer("one/snap", NULL));
	CU_ASSERT(has_newer("one/none", NULL));
	/* Merged back: the guest wrote to the old one since. */
	put("two/base", NULL, 1002);
	put("two/snap", "base", 1001);
	CU_ASSERT(has_newer("two/base", NULL));
	/* By a name of its own directory, and through a link. */
	put("two/snap", "base", 1003);
	CU_ASSERT(has_newer("two/base", "two/snap"));
	put("two/snap", "link", 1003);
	fake_root_link(root, "two/link", "base");
	CU_ASSERT(has_newer("two/base", "two/snap"));
	put("two/snap", "../one/base", 1003);
	CU_ASSERT(has_newer("two/base", NULL));
	fake_root_remove(root);
}

static void test_checks(void)
{
	Wire__Disk disk = WIRE__DISK__INIT;
	_cleanup_(freep) char *path = NULL, *link = NULL;
	char why[600] = "";

	fake_root_make(root);
	put("base", NULL, 1000);
	put("snap", "base", 1001);
	path = mem_printf("%s/base", root);
	disk.target = (char *)"vda";
	disk.source = (char *)"pool/base";
	CU_ASSERT_EQUAL(overlay_check("web1", &disk, path, why, sizeof(why)), -ESTALE);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "disk vda (pool/base)"));
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "/snap, such as one left by a snapshot"));
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "clusterctl vm edit web1"));
	/* By a link from another directory. */
	put("links/other", NULL, 1000);
	fake_root_link(root, "links/disk", "../base");
	link = mem_printf("%s/links/disk", root);
	CU_ASSERT_EQUAL(overlay_check("web1", &disk, link, why, sizeof(why)), -ESTALE);
	put("base", NULL, 1002);
	CU_ASSERT_EQUAL(overlay_check("web1", &disk, link, why, sizeof(why)), 0);
	fake_root_remove(root);
}

UNIT_MAIN("agents/vm/snapshot_overlay", { "finds", test_finds }, { "checks", test_checks })
