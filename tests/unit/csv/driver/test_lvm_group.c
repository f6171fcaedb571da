/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests groups made by the real LVM, on loop devices; nothing is activated, which would take a
 * kernel with device-mapper.
 */
#include "csv/driver/lvm_group.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/loop.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/mem.h"
#include "csv/driver/lvm_disks.h"
#include "csv/lun_layout.h"
#include "csv/status.h"
#include "process/run.h"
#include "tests/unit/said.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

enum { SIZE = 200 << 20, TRIES = 20, ROUNDS = 40 };

/* ---------------------------------------------------------------- the LUN */

struct fixture {
	int file, whole, slice;
	char lun[32];
	struct lvm_group group;
	char why[VOLUME_WHY_SIZE];
};

/* The device goes away when its last user closes it. -1: there are none here. */
static int open_loop(int file, uint64_t offset, char *ret, size_t size)
{
	struct loop_config config = { .fd = (uint32_t)file, .info = {
		.lo_offset = offset, .lo_flags = LO_FLAGS_AUTOCLEAR } };
	int control = open("/dev/loop-control", O_RDWR | O_CLOEXEC), fd = -1;

	for (int i = 0; control >= 0 && fd < 0 && i < TRIES; i++) {
		snprintf(ret, size, "/dev/loop%d", ioctl(control, LOOP_CTL_GET_FREE));
		fd = open(ret, O_RDWR | O_CLOEXEC);
		/* Another process may have been faster. */
		if (fd >= 0 && ioctl(fd, LOOP_CONFIGURE, &config) < 0) {
			close(fd);
			fd = -1;
		}
	}
	if (control >= 0)
		close(control);
	return fd;
}

static bool begin(struct fixture *ret)
{
	char name[] = "/tmp/test-group-XXXXXX";

	*ret = (struct fixture){ .file = mkstemp(name),
				 .whole = -1,
				 .slice = -1,
				 .group = { .settings = "global/activation=0" } };
	CU_ASSERT_TRUE_FATAL(ret->file >= 0);
	unlink(name);
	CU_ASSERT_EQUAL_FATAL(ftruncate(ret->file, SIZE), 0);
	if (access("/usr/sbin/lvm", X_OK) < 0)
		return false;
	ret->whole = open_loop(ret->file, 0, ret->lun, sizeof(ret->lun));
	ret->slice =
		open_loop(ret->file, AREA_SIZE, ret->group.file, sizeof(ret->group.file));
	lvm_group_name(17, ret->group.name);
	return ret->whole >= 0 && ret->slice >= 0;
}

static void end(struct fixture *fixture)
{
	const int fds[] = { fixture->slice, fixture->whole, fixture->file };

	for (size_t i = 0; i < ARRAY_SIZE(fds); i++)
		if (fds[i] >= 0)
			close(fds[i]);
}

static void check_size(const struct fixture *fixture, uint64_t mib)
{
	_cleanup_(lun_closep) struct lun *lun = NULL;
	char found[GROUP_NAME_SIZE] = "";
	uint64_t is = 0;

	CU_ASSERT_EQUAL_FATAL(lun_open(fixture->lun, &lun), 0);
	CU_ASSERT_EQUAL(lvm_group_read(lun, fixture->group.name, &is, found), 0);
	CU_ASSERT_EQUAL(is, mib);
	CU_ASSERT_STRING_EQUAL(found, fixture->group.name);
	CU_ASSERT_EQUAL(lvm_group_read(lun, "clusterd_1", &is, found), -ENOENT);
	CU_ASSERT_STRING_EQUAL(found, fixture->group.name);
}

static size_t count(struct fixture *fixture, struct lvm_group_disk **ret)
{
	size_t n = 0;

	CU_ASSERT_EQUAL_FATAL(lvm_group_list(&fixture->group, ret, &n, fixture->why), 0);
	return n;
}

/* ---------------------------------------------------------------- tests */

static void test_life(void)
{
	_cleanup_(freep) struct lvm_group_disk *one = NULL, *none = NULL;
	_cleanup_(lun_closep) struct lun *lun = NULL;
	const uint64_t wanted[] = { 12, 99 };
	char found[GROUP_NAME_SIZE] = "x";
	struct fixture fixture;
	uint64_t mib;

	if (!begin(&fixture)) {
		printf("unit: csv/group: skipped, there is no LVM here, or no loop device: "
		       "tools/setup tests\n");
		end(&fixture);
		return;
	}
	CU_ASSERT_EQUAL_FATAL(lun_open(fixture.lun, &lun), 0);
	CU_ASSERT_EQUAL(lvm_group_read(lun, fixture.group.name, &mib, found), -ENOENT);
	CU_ASSERT_STRING_EQUAL(found, "");
	CU_ASSERT_EQUAL_FATAL(lvm_group_create(&fixture.group, fixture.why), 0);
	check_size(&fixture, 188);
	CU_ASSERT_EQUAL(lvm_group_add(&fixture.group, 12, 21, fixture.why), 0);
	CU_ASSERT_EQUAL(count(&fixture, &one), 1);
	CU_ASSERT_EQUAL(one[0].id, 12);
	CU_ASSERT_EQUAL(one[0].size_mib, 24);
	CU_ASSERT_STRING_EQUAL(one[0].mark, "");
	CU_ASSERT_EQUAL(lvm_group_mark(&fixture.group, &one[0], "emptied.64", fixture.why), 0);
	free(steal_ptr(one));
	CU_ASSERT_EQUAL(count(&fixture, &one), 1);
	CU_ASSERT_EQUAL(lvm_group_mark(&fixture.group, &one[0], "web1/vda.raw", fixture.why), 0);
	free(steal_ptr(one));
	CU_ASSERT_EQUAL(count(&fixture, &one), 1);
	CU_ASSERT_STRING_EQUAL(one[0].mark, "web1/vda.raw");
	/* The cluster knows of the second one, and the group does not. */
	CU_ASSERT_EQUAL(lvm_group_activate(&fixture.group, wanted, 2, fixture.why), 0);
	CU_ASSERT_EQUAL(lvm_group_activate(&fixture.group, wanted + 1, 1, fixture.why), 0);
	CU_ASSERT_EQUAL(lvm_group_add(&fixture.group, 12, 4, fixture.why), -EIO);
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(fixture.why), "already exists"));
	CU_ASSERT_EQUAL(lvm_group_add(&fixture.group, 13, 400, fixture.why), -EIO);
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(fixture.why), "insufficient free space"));
	CU_ASSERT_EQUAL(lvm_group_remove(&fixture.group, 12, fixture.why), 0);
	CU_ASSERT_EQUAL(count(&fixture, &none), 0);
	end(&fixture);
}

/* LVM writes round a ring: what is read follows it, wherever the text begins. */
static void test_round(void)
{
	struct fixture fixture;

	if (begin(&fixture)) {
		CU_ASSERT_EQUAL_FATAL(lvm_group_create(&fixture.group, fixture.why), 0);
		for (uint64_t i = 0; i < ROUNDS; i++) {
			CU_ASSERT_EQUAL(lvm_group_add(&fixture.group, i, 4, fixture.why), 0);
			check_size(&fixture, 188);
		}
		CU_ASSERT_EQUAL(ftruncate(fixture.file, SIZE + (40 << 20)), 0);
		ioctl(fixture.slice, LOOP_SET_CAPACITY);
		CU_ASSERT_EQUAL(lvm_group_resize(&fixture.group, fixture.why), 0);
		check_size(&fixture, 228);
	}
	end(&fixture);
}

/* Other commands of this node leave it alone. */
static void test_ours(void)
{
	struct fixture fixture;

	if (begin(&fixture)) {
		_cleanup_(run_result_free) struct run_result result = { 0 };
		_cleanup_(argv_free) struct argv argv = { 0 };
		struct run run = { .argv = &argv, .errors_max = 1000 };

		CU_ASSERT_EQUAL_FATAL(lvm_group_create(&fixture.group, fixture.why), 0);
		argv_add_all(&argv, "/usr/sbin/lvm", "vgremove", "-f", "--devices",
			     fixture.group.file, fixture.group.name, NULL);
		CU_ASSERT_EQUAL(run_program(&run, NULL, 0, 50000, &result), 0);
		CU_ASSERT_NOT_EQUAL(result.status, 0);
		CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&result.errors), "system ID clusterd"));
		check_size(&fixture, 188);
	}
	end(&fixture);
}

/* A number alone does not say that a disk is the cluster's. */
static void test_compare(void)
{
	static const struct {
		const char *name, *mark;
		uint64_t mib;
		int is;
	} cases[] = {
		{ "web1/vda.raw", "web1/vda.raw", 24, 1 },
		{ "web1/vda.raw", "web1/vda.raw", 28, -EEXIST },
		{ "web1/vda.raw", "web2/vda.raw", 24, -EEXIST },
		{ "web1/vda.raw", "", 24, 0 },
		{ "web1/vda.raw", "emptied.8192", 24, 0 },
		{ "web1/vda.raw", "emptied.8192", 20, -EEXIST },
		{ "web1/vda.raw", "emptied.x/vda.raw", 24, -EEXIST },
		{ "emptied.x/vda.raw", "emptied.x/vda.raw", 24, 1 },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct volume_disk known = { .id = 12, .name = cases[i].name, .size_mib = 21 };
		struct lvm_group_disk is = { .id = 12, .size_mib = cases[i].mib };

		snprintf(is.mark, sizeof(is.mark), "%s", cases[i].mark);
		CU_ASSERT_EQUAL(lvm_compare(&known, &is), cases[i].is);
	}
}

static void test_active(void)
{
	static const char *const names[] = {
		"clusterd_17-disk12", "clusterd_17-disk7",
		"clusterd_1-disk3",   "clusterd_17-disk12x",
		"clusterd_17",	       "vg-root",
		"clusterd_17-disk5",
	};
	_cleanup_(freep) struct lvm_group_active *active = NULL;
	char root[FAKE_ROOT_SIZE], file[DEVICE_FILE_SIZE];
	uint64_t sum = 0;
	size_t n = 0;

	fake_root_make(root);
	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		_cleanup_(freep) char *path = mem_printf("sys/block/dm-%zu/dm/name", i);

		fake_root_put(root, path, names[i]);
	}
	/* One is whole, one has no table yet, and one is suspended. */
	fake_root_put(root, "sys/block/dm-0/size", "8192\n");
	fake_root_put(root, "sys/block/dm-0/dm/suspended", "0\n");
	fake_root_put(root, "sys/block/dm-1/size", "0\n");
	fake_root_put(root, "sys/block/dm-1/dm/suspended", "0\n");
	fake_root_put(root, "sys/block/dm-6/size", "8192\n");
	fake_root_put(root, "sys/block/dm-6/dm/suspended", "1\n");
	lvm_group_find_active(root, "clusterd_17", &active, &n);
	CU_ASSERT_EQUAL_FATAL(n, 3);
	for (size_t i = 0; i < n; i++) {
		sum += active[i].id;
		CU_ASSERT_EQUAL(active[i].usable, active[i].id == 12);
	}
	CU_ASSERT_EQUAL(sum, 24);
	lvm_group_disk_file("clusterd_17", 12, file);
	CU_ASSERT_STRING_EQUAL(file, "/dev/mapper/clusterd_17-disk12");
	fake_root_remove(root);
}

UNIT_MAIN("csv/driver/lvm_group", { "life", test_life }, { "round", test_round },
	  { "ours", test_ours }, { "compare", test_compare }, { "active", test_active })
