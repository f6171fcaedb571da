/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the space that a copy needs, and the share of a volume that must stay free. */
#include "process/spare_space.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

static const uint64_t MIB = 1 << 20;

static void make_file(const char *name, uint64_t bytes)
{
	int fd = open(name, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

	CU_ASSERT(fd >= 0 && fallocate(fd, 0, 0, (off_t)bytes) == 0 && close(fd) == 0);
}

static uint64_t needed(const char *to_format, bool discards, size_t n_chain)
{
	static const char *const chain[] = { "base" };
	const struct image_copy copy = { "disk", "raw", to_format, chain, n_chain, 64 * MIB,
					 discards };
	struct copy_space space = { 0 };

	CU_ASSERT_EQUAL(spare_space_measure_copy(&copy, &space), 0);
	return space.needed;
}

static void test_small_volume(void)
{
	const struct copy_space fits = { .needed = 13 * MIB }, large = { .needed = 14 * MIB };
	const uint64_t tables = 1024 * 8ULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	char root[FAKE_ROOT_SIZE];

	if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0) {
		printf("left out: only root can mount a small file system\n");
		return;
	}
	fake_root_make(root);
	CU_ASSERT_FATAL(mount("none", root, "tmpfs", 0, "size=20m") == 0 && chdir(root) == 0);
	make_file("disk", 2 * MIB);
	make_file("base", 4 * MIB);
	CU_ASSERT_EQUAL(needed("raw", false, 0), 64 * MIB);
	CU_ASSERT_EQUAL(needed("raw", true, 0), 2 * MIB);
	CU_ASSERT_EQUAL(needed("qcow2", false, 1), 6 * MIB + tables);

	/* 14 MiB are free, and one of them must stay so. */
	CU_ASSERT_EQUAL(spare_space_check_copy(".", "", &fits, &why), 0);
	CU_ASSERT_EQUAL(spare_space_check_copy(".", "disk", &large, &why), 0);
	CU_ASSERT_EQUAL(spare_space_check_snapshot("disk", 12 * MIB, &why), 0);
	CU_ASSERT_EQUAL(why.len, 0);
	CU_ASSERT_EQUAL(spare_space_check_copy(".", "", &large, &why), -ENOSPC);
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&why), "needs 14 MiB, but its volume has 14 MiB"));
	CU_ASSERT_EQUAL(spare_space_check_snapshot("disk", 14 * MIB, &why), -ENOSPC);
	CU_ASSERT_EQUAL(spare_space_check_snapshot("missing", 0, &why), -ENOENT);
	CU_ASSERT(chdir("/") == 0 && umount(root) == 0);
	fake_root_remove(root);
}

UNIT_MAIN("process/spare_space", { "small volume", test_small_volume })
