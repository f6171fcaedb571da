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
#include "csv/driver/existing/lvm_found.h"
#include "csv/driver/lun_path.h"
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

/* One field of LVM's report, for the caller to free. */
static char *report(const struct fixture *fixture, const char *field, const char *select)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv argv = { 0 };
	struct run run = { .argv = &argv, .output_max = 1000, .errors_max = 4000 };

	argv_add_all(&argv, "/usr/sbin/lvm", "lvs", "--foreign", "--driverloaded", "n", "--devices",
		     fixture->group.file, "--noheadings", "--segments", "-o", field, "-S", select,
		     NULL);
	CU_ASSERT_EQUAL(run_program(&run, NULL, 0, 600000, &result), 0);
	return mem_strdup(buf_str(&result.output));
}

/* The original stays in sight of LVM all the time. */
static void test_copy(void)
{
	_cleanup_(freep) struct lvm_found *found = mem_new(struct lvm_found);
	_cleanup_(freep) uint8_t *data = mem_array(1, 1 << 20);
	_cleanup_(freep) char *was = NULL, *is = NULL, *stays = NULL;
	_cleanup_(lun_closep) struct lun *lun = NULL;
	char name[GROUP_NAME_SIZE], root[FAKE_ROOT_SIZE];
	const struct volume_spec spec = { .place = &(struct lun_place){ .run_dir = root } };
	struct fixture original, copy;
	bool can = begin(&original);

	if (begin(&copy) && can) {
		CU_ASSERT_EQUAL_FATAL(lun_open(copy.lun, &lun), 0);
		CU_ASSERT_EQUAL(lvm_group_find(lun, name), 0);
		CU_ASSERT_EQUAL(lvm_group_create(&original.group, copy.why), 0);
		CU_ASSERT_EQUAL(lvm_group_add(&original.group, 12, 8, copy.why), 0);
		CU_ASSERT_EQUAL(lvm_group_add(&original.group, 13, 4, copy.why), 0);
		CU_ASSERT_EQUAL(lvm_group_mark(&original.group, &(struct lvm_group_disk){ 12 },
					       "web1/vda.raw", copy.why), 0);
		CU_ASSERT_EQUAL(lvm_group_mark(&original.group, &(struct lvm_group_disk){ 13 },
					       "emptied.2", copy.why), 0);
		CU_ASSERT_EQUAL(pread(original.file, data, 1 << 20, AREA_SIZE), 1 << 20);
		CU_ASSERT_EQUAL(pwrite(copy.file, data, 1 << 20, AREA_SIZE), 1 << 20);
		was = report(&copy, "vg_uuid", "lv_name=disk12");
		lvm_group_name(99, copy.group.name);
		/* The renaming keeps away from the kernel by itself. */
		copy.group.settings = NULL;
		/* The second round is that after a crash before the header was written. */
		for (int round = 0; round < 2; round++) {
			CU_ASSERT_EQUAL(lvm_group_find(lun, name), 1);
			CU_ASSERT_STRING_EQUAL(name, round ? "clusterd_99" : "clusterd_17");
			CU_ASSERT_EQUAL(lvm_group_renew(&copy.group, name, copy.why), 0);
		}
		copy.group.settings = original.group.settings;
		is = report(&copy, "vg_uuid", "lv_name=disk12");
		stays = report(&original, "vg_uuid", "lv_name=disk12");
		CU_ASSERT_TRUE(*was && *is && strcmp(was, is) != 0 && strcmp(was, stays) == 0);
		check_size(&copy, 188);
		check_size(&original, 188);
		fake_root_make(root);
		CU_ASSERT_EQUAL(lvm_found_write(&spec, &copy.group, copy.why), 0);
		CU_ASSERT_EQUAL(lvm_found_take(&spec, found, copy.why), 0);
		fake_root_remove(root);
		CU_ASSERT_EQUAL_FATAL(found->n, 2);
		CU_ASSERT_STRING_EQUAL(found->disks[0].mark, "web1/vda.raw");
		CU_ASSERT_STRING_EQUAL(found->disks[1].mark, "");
	}
	end(&copy);
	end(&original);
}

/* Disk 1 has the extents 0 and 1. It gets those of its part, 4 and 5, not the free ones before. */
static void test_join(void)
{
	_cleanup_(freep) struct lvm_group_disk *disks = NULL;
	_cleanup_(freep) char *extents = NULL;
	struct volume_disk known = { .name = "web1/vda.raw", .size_mib = 8 };
	struct fixture fixture;

	if (begin(&fixture)) {
		CU_ASSERT_EQUAL(lvm_group_create(&fixture.group, fixture.why), 0);
		for (uint64_t disk = 1; disk <= 3; disk++)
			CU_ASSERT_EQUAL(lvm_group_add(&fixture.group, disk, 8, fixture.why), 0);
		CU_ASSERT_EQUAL(lvm_group_mark(&fixture.group, &(struct lvm_group_disk){ 1 },
					       known.name, fixture.why), 0);
		CU_ASSERT_EQUAL(lvm_group_remove(&fixture.group, 2, fixture.why), 0);
		CU_ASSERT_EQUAL(lvm_group_join(&fixture.group, 1, 2, 16, fixture.why), -EIO);
		CU_ASSERT_EQUAL(lvm_group_join(&fixture.group, 1, 3, 16, fixture.why), 0);
		extents = report(&fixture, "seg_pe_ranges", "lv_name=disk1");
		CU_ASSERT_TRUE(strstr(extents, ":0-1") && strstr(extents, ":4-5"));
		CU_ASSERT_EQUAL(lvm_group_refresh(&fixture.group, 1, fixture.why), 0);
		CU_ASSERT_EQUAL_FATAL(count(&fixture, &disks), 1);
		CU_ASSERT_EQUAL(disks[0].size_mib, 16);
		CU_ASSERT_EQUAL(lvm_compare(&known, &disks[0]), -EEXIST);
		known.stretched = true;
		CU_ASSERT_EQUAL(lvm_compare(&known, &disks[0]), 1);
	}
	end(&fixture);
}

UNIT_MAIN("csv/driver/lvm_group", { "life", test_life }, { "round", test_round },
	  { "copy", test_copy }, { "join", test_join },
	  { "ours", test_ours }, { "compare", test_compare }, { "active", test_active })
