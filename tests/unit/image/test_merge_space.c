/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how much a merge can make an image grow, with real images. */
#include "image/merge_space.h"

#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "process/run.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

enum { MIB = 1 << 20, GIB = 1 << 30 };

#define RUN(line) CU_ASSERT(succeeds("(" line ") >/dev/null"))
#define MAKE "qemu-img create -f qcow2 "

static bool succeeds(const char *line)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv words = { 0 };
	const struct run run = { .argv = &words };

	argv_add_all(&words, "sh", "-c", line, NULL);
	return run_program(&run, NULL, 0, RUN_FOREVER, &result) == 0 && result.exited &&
	       !result.status;
}

static uint64_t unallocated(const char *below, const char *format)
{
	const struct merge_images images = { "top", below, format };
	struct merge_space space = { 0 };

	CU_ASSERT_EQUAL(merge_space_measure(&images, &space), 0);
	return merge_space_growth(&space, GIB, merge_space_reusable(&images));
}

static void test_growth(void)
{
	char root[FAKE_ROOT_SIZE];

	fake_root_make(root);
	CU_ASSERT_FATAL(chdir(root) == 0);
	RUN(MAKE "top 8M && " MAKE "thin 8M && " MAKE "-o preallocation=full full 8M");
	RUN("truncate -s 8M raw && qemu-io -f raw -c 'write 0 2M' raw");
	CU_ASSERT_EQUAL(unallocated("full", "qcow2"), 0);
	CU_ASSERT(unallocated("thin", "qcow2") > 7 * MIB);
	CU_ASSERT_EQUAL((unallocated("raw", "raw") + MIB / 2) / MIB, 6);
	/* A write to a compressed cluster takes a new one, and frees nothing at once. */
	RUN("head -c 6M /dev/urandom | base64 -w 0 >text && "
	    "qemu-img convert -c -O qcow2 text packed && "
	    "qemu-img convert -O qcow2 -o extended_l2=on text extended");
	CU_ASSERT(unallocated("packed", "qcow2") >= 8 * MIB);
	CU_ASSERT(unallocated("extended", "qcow2") < MIB);
	/* The disk has grown since the snapshot. */
	RUN("qemu-img resize top 12M");
	CU_ASSERT_EQUAL((unallocated("full", "qcow2") + MIB / 2) / MIB, 4);
	CU_ASSERT_EQUAL((unallocated("raw", "raw") + MIB / 2) / MIB, 10);
	RUN("qemu-img snapshot -c inner full");
	CU_ASSERT_EQUAL(unallocated("full", "qcow2"), GIB);
	CU_ASSERT_EQUAL(unallocated("raw", "qcow2"), GIB);
	CU_ASSERT(chdir("/") == 0);
	fake_root_remove(root);
}

static void test_small_volume(void)
{
	const struct merge_images both[] = { { "a.top", "a", "raw" }, { "b.top", "b", "raw" } };
	_cleanup_(buf_free) struct buf why = { 0 };
	char root[FAKE_ROOT_SIZE];

	if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0) {
		printf("left out: only root can mount a small file system\n");
		return;
	}
	fake_root_make(root);
	CU_ASSERT_FATAL(mount("none", root, "tmpfs", 0, "size=16m") == 0 && chdir(root) == 0);
	RUN("truncate -s 8M a b && head -c 3M /dev/zero | tee a.top b.top && "
	    "head -c 5M /dev/zero >memory");
	CU_ASSERT_EQUAL(merge_space_check(both, 1, "", &why), 0);
	CU_ASSERT_EQUAL(merge_space_check(both, 2, "memory", &why), 0);
	CU_ASSERT_EQUAL(merge_space_check(both, 2, "", &why), -ENOSPC);
	CU_ASSERT(strstr(buf_str(&why), "needs 6.") && strstr(buf_str(&why), "has 5 MiB left"));
	RUN("rm b.top");
	CU_ASSERT_EQUAL(merge_space_check(both, 2, "", &why), -ENOENT);
	CU_ASSERT(chdir("/") == 0 && umount(root) == 0);
	fake_root_remove(root);
}

UNIT_MAIN("image/merge_space", { "growth", test_growth }, { "small volume", test_small_volume })
