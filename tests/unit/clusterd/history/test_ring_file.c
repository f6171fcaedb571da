/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests a file of the load history, with a ring of eight steps. */
#include "clusterd/history/ring_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "file/file.h"
#include "tests/unit/unit.h"

enum { STEPS = 8, HOUR_MS = 3600000, STEP_MS = 6 * HOUR_MS, BLOCK = 64 * (8 + STEPS * 18) };

static const struct history_tier tier = { "ring", STEP_MS, STEPS };
static char dir[40], path[60];
static struct ring_file *file;
static uint64_t free_mib;

int __wrap_fstatvfs(int fd, struct statvfs *ret);
int __wrap_fstatvfs(int fd, struct statvfs *ret)
{
	*ret = (struct statvfs){ .f_frsize = 1 << 20, .f_bavail = free_mib };
	return 0;
}

static void set_up(void)
{
	snprintf(dir, sizeof(dir), "/tmp/clusterd-ring-XXXXXX");
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(dir));
	snprintf(path, sizeof(path), "%s/ring", dir);
	free_mib = RING_FILE_SPARE_MIB + 1;
	file = ring_file_new(dir, &tier);
}

static void restart(void)
{
	ring_file_free(file);
	file = ring_file_new(dir, &tier);
}

static void tear_down(void)
{
	ring_file_free(file);
	unlink(path);
	CU_ASSERT_EQUAL(rmdir(dir), 0);
}

/* The series first to last exist, and have this load. */
static void add(uint64_t first, uint64_t last, uint64_t step, uint32_t cpu)
{
	struct history_sample samples[100];
	size_t n = 0;

	for (uint64_t key = first; key <= last; key++)
		samples[n++] = (struct history_sample){ key, true, { cpu } };
	ring_file_add(file, samples, n, step * STEP_MS);
}

/* Compares three steps with a text such as "5 - 0". */
static bool shows(uint64_t key, uint64_t first, const char *expected)
{
	_cleanup_(buf_free) struct buf text = { 0 };
	struct history_point points[3];

	ring_file_read(file, key, first, ARRAY_SIZE(points), points);
	for (size_t i = 0; i < ARRAY_SIZE(points); i++)
		if (history_point_samples(&points[i]))
			buf_printf(&text, " %" PRIu64,
				   history_point_value(&points[i], HISTORY_CPU));
		else
			buf_append_str(&text, " -");
	return strcmp(buf_str(&text) + 1, expected) == 0;
}

static off_t size_of_file(void)
{
	struct stat about;

	return stat(path, &about) < 0 ? -1 : about.st_size;
}

static void test_restart(void)
{
	set_up();
	add(1, 70, 10, 0);
	add(1, 70, 12, 100);
	add(1, 70, 12, 100);
	restart();
	CU_ASSERT(shows(70, 10, "0 - 100"));
	add(1, 70, 12, 400);
	CU_ASSERT(shows(70, 10, "0 - 200"));
	tear_down();
}

/* A crash loses at most an hour of a long step. */
static void test_crash(void)
{
	struct ring_file *crashed;

	set_up();
	add(1, 1, 10, 7);
	ring_file_add(file, &(struct history_sample){ 1 }, 1, UINT64_C(10) * STEP_MS + HOUR_MS);
	crashed = file;
	file = ring_file_new(dir, &tier);
	CU_ASSERT(shows(1, 10, "7 - -"));
	ring_file_free(crashed);
	tear_down();
}

static void test_clock(void)
{
	set_up();
	for (uint32_t step = 10; step < 13; step++)
		add(1, 1, step, step);
	add(1, 1, 8011, 99);
	CU_ASSERT(shows(1, 8010, "- 99 -"));
	add(1, 1, 12, 14);
	CU_ASSERT(shows(1, 10, "10 - 13"));
	CU_ASSERT_EQUAL(size_of_file(), BLOCK);
	tear_down();
}

static void test_removed(void)
{
	const struct history_sample samples[] = { { 200, true, { 9 } }, { 65, false } };

	set_up();
	add(1, 64, 10, 5);
	add(2, 65, 11, 6);
	CU_ASSERT(shows(1, 10, "- - -"));
	/* A series without load keeps its column, which is the first one. */
	ring_file_add(file, samples, 2, UINT64_C(12) * STEP_MS);
	restart();
	CU_ASSERT(shows(65, 10, "- 6 -"));
	CU_ASSERT(shows(200, 10, "- - 9"));
	CU_ASSERT_EQUAL(size_of_file(), BLOCK);
	tear_down();
}

static void test_full_disk(void)
{
	set_up();
	add(1, 64, 10, 5);
	free_mib--;
	add(1, 65, 11, 6);
	CU_ASSERT_EQUAL(ring_file_error(file), -ENOSPC);
	CU_ASSERT_EQUAL(size_of_file(), BLOCK);
	free_mib++;
	add(1, 65, 12, 7);
	CU_ASSERT_EQUAL(ring_file_error(file), 0);
	CU_ASSERT(shows(64, 10, "5 6 7"));
	CU_ASSERT(shows(65, 10, "- - 7"));
	tear_down();
}

static void flip_bit(off_t offset)
{
	_cleanup_(closep) int fd = open(path, O_RDWR | O_CLOEXEC);
	uint8_t byte = 0;

	CU_ASSERT_EQUAL(pread(fd, &byte, 1, offset), 1);
	byte ^= 2;
	CU_ASSERT_EQUAL(pwrite(fd, &byte, 1, offset), 1);
}

/* A damaged byte costs its cell or its series, and never gives a wrong value. */
static void test_damage(void)
{
	size_t intact = 0, without_cell = 0, without_series = 0;

	set_up();
	add(1, 1, 10, 5);
	add(1, 1, 11, 6);
	for (off_t offset = 0; offset < BLOCK; offset++) {
		restart();
		flip_bit(offset);
		intact += shows(1, 10, "5 6 -");
		without_cell += shows(1, 10, "- 6 -") || shows(1, 10, "5 - -");
		without_series += shows(1, 10, "- - -");
		flip_bit(offset);
	}
	CU_ASSERT_EQUAL(without_cell, 36);
	CU_ASSERT_EQUAL(without_series, 8);
	CU_ASSERT_EQUAL(intact, BLOCK - 44);
	tear_down();
}

static void test_file_lost(void)
{
	set_up();
	add(1, 1, 10, 5);
	CU_ASSERT_EQUAL(truncate(path, 3), 0);
	add(1, 1, 11, 6);
	restart();
	CU_ASSERT(shows(1, 10, "- 6 -"));
	unlink(path);
	CU_ASSERT_EQUAL(mkdir(path, 0700), 0);
	add(1, 1, 11, 6);
	CU_ASSERT_EQUAL(ring_file_error(file), -EISDIR);
	rmdir(path);
	add(1, 1, 12, 7);
	restart();
	CU_ASSERT(shows(1, 10, "- - 7"));
	tear_down();
}

static void test_fill(void)
{
	const uint64_t sums[HISTORY_KINDS] = { 60 };
	const struct history_point points[] = { history_point_make(sums, 1),
						history_point_make(sums, 2),
						history_point_make(sums, 3) };

	set_up();
	add(1, 1, 10, 5);
	add(1, 1, 12, 5);
	ring_file_fill(file, 1, 10, 3, points);
	add(1, 1, 12, 40);
	restart();
	CU_ASSERT(shows(1, 10, "5 30 25"));
	tear_down();
}

UNIT_MAIN("clusterd/history/ring_file", { "restart", test_restart }, { "crash", test_crash },
	  { "clock", test_clock }, { "removed", test_removed }, { "full disk", test_full_disk },
	  { "damage", test_damage }, { "file lost", test_file_lost }, { "fill", test_fill })
