/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the mark of a volume, and the proof by which nodes write it. */
#include "file/volume_mark.h"

#include <errno.h>
#include <glob.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

#define PROOF "0123456789abcdef"

static size_t count_files(const char *volume)
{
	_cleanup_(freep) char *pattern = mem_printf("%s/.c*", volume);
	glob_t found = { 0 };
	size_t n = glob(pattern, 0, NULL, &found) == 0 ? found.gl_pathc : 0;

	globfree(&found);
	return n;
}

static void test_each_mark_is_new(void)
{
	char volume[FAKE_ROOT_SIZE], one[VOLUME_MARK_SIZE] = "", other[VOLUME_MARK_SIZE] = "";

	fake_root_make(volume);
	CU_ASSERT_EQUAL(volume_mark_create(volume, one), 0);
	CU_ASSERT_EQUAL(volume_mark_create(volume, other), 0);
	CU_ASSERT_EQUAL(strlen(one), VOLUME_MARK_SIZE - 1);
	CU_ASSERT_STRING_NOT_EQUAL(one, other);
	volume_mark_remove(volume, other);
	CU_ASSERT_EQUAL(volume_mark_find(volume, one), 0);
	CU_ASSERT_EQUAL(volume_mark_find(volume, other), -ENOENT);
	fake_root_remove(volume);
	CU_ASSERT_EQUAL(volume_mark_create(volume, one), -ENOENT);
}

static void test_only_the_shared_directory_is_proven(void)
{
	char shared[FAKE_ROOT_SIZE], own[FAKE_ROOT_SIZE], mark[VOLUME_MARK_SIZE] = "";

	fake_root_make(shared);
	fake_root_make(own);
	/* Neither a node that tries again, nor the proof of another cluster, makes a majority. */
	CU_ASSERT_FALSE(volume_mark_prove(own, "fedcba9876543210", 1, 2, mark));
	for (int i = 0; i < 3; i++) {
		CU_ASSERT_FALSE(volume_mark_prove(shared, PROOF, 1, 2, mark));
		CU_ASSERT_FALSE(volume_mark_prove(own, PROOF, 2, 2, mark));
	}
	CU_ASSERT(volume_mark_prove(shared, PROOF, 3, 2, mark));
	CU_ASSERT_EQUAL(volume_mark_find(shared, mark), 0);
	CU_ASSERT_EQUAL(volume_mark_find(own, mark), -ENOENT);
	CU_ASSERT_EQUAL(count_files(shared), 1);
	fake_root_remove(shared);
	fake_root_remove(own);
}

/* A node that changes its mount leaves a file in both directories. */
static void test_two_directories_get_two_marks(void)
{
	char volumes[2][FAKE_ROOT_SIZE], marks[2][VOLUME_MARK_SIZE] = { "", "" };

	for (uint32_t i = 0; i < 2; i++) {
		fake_root_make(volumes[i]);
		CU_ASSERT_FALSE(volume_mark_prove(volumes[i], PROOF, 1, 2, marks[i]));
		CU_ASSERT(volume_mark_prove(volumes[i], PROOF, 2 + i, 2, marks[i]));
		fake_root_remove(volumes[i]);
	}
	CU_ASSERT_STRING_NOT_EQUAL(marks[0], marks[1]);
}

static void test_single_node_marks_its_own(void)
{
	char volume[FAKE_ROOT_SIZE], mark[VOLUME_MARK_SIZE] = "";

	fake_root_make(volume);
	CU_ASSERT(volume_mark_prove(volume, PROOF, 1, 1, mark));
	CU_ASSERT_EQUAL(volume_mark_find(volume, mark), 0);
	fake_root_remove(volume);
}

UNIT_MAIN("file/volume_mark", { "each mark is new", test_each_mark_is_new },
	  { "only the shared directory is proven", test_only_the_shared_directory_is_proven },
	  { "two directories get two marks", test_two_directories_get_two_marks },
	  { "a single node marks its own", test_single_node_marks_its_own })
