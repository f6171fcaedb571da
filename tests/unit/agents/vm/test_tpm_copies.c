/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the copies of a TPM's state, with a directory for a volume and for each of two nodes. */
#include "agents/vm/device/tpm_copies.h"

#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "tests/unit/unit.h"

#define COPIES "v/.clusterd/tpm/u"
#define ON_A "a/state"
#define ON_B "b/swtpm/u/tpm2/state"

static char top[32];

static void scene_begin(void)
{
	snprintf(top, sizeof(top), "/tmp/tpm-copies-XXXXXX");
	CU_ASSERT_FATAL(mkdtemp(top) && chdir(top) == 0);
	CU_ASSERT_FATAL(mkdir("v", 0700) == 0 && mkdir("a", 0700) == 0 && mkdir("b", 0700) == 0);
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *at)
{
	return remove(path);
}

static void scene_end(void)
{
	CU_ASSERT_EQUAL(nftw(top, remove_entry, 8, FTW_DEPTH | FTW_PHYS), 0);
}

/* A state is whole with 11 bytes. */
static uint64_t put_state(const char *path, char secret, size_t size)
{
	const char state[] = { 2, 1, 0, 10, 0, 0, 0, 0, 0, 11, secret };
	FILE *file = fopen(path, "we");

	CU_ASSERT_FATAL(file && fwrite(state, 1, size, file) == size && fclose(file) == 0);
	return tpm_copies_digest(path);
}

static void test_stale_node(void)
{
	_cleanup_(freep) char *of_a = NULL, *of_b = NULL, *third = NULL;
	uint64_t first, latest, digest;

	scene_begin();
	CU_ASSERT_EQUAL(tpm_copies_fetch(COPIES, ON_A), -ENODATA);
	CU_ASSERT_EQUAL_FATAL(tpm_copies_claim(COPIES, &of_a), 0);
	first = put_state(ON_A, '1', 11);
	CU_ASSERT_EQUAL(tpm_copies_store(ON_A, of_a, &digest), 0);

	/* A claim without a copy hides nothing. */
	CU_ASSERT_EQUAL_FATAL(tpm_copies_claim(COPIES, &of_b), 0);
	CU_ASSERT_EQUAL(tpm_copies_fetch(COPIES, ON_B), 0);
	CU_ASSERT_EQUAL(tpm_copies_digest(ON_B), first);

	latest = put_state(ON_B, '2', 11);
	CU_ASSERT_EQUAL(tpm_copies_store(ON_B, of_b, &digest), 0);
	put_state(ON_A, '3', 11);
	CU_ASSERT_EQUAL(tpm_copies_store(ON_A, of_a, &digest), 0);
	CU_ASSERT_EQUAL(tpm_copies_claim(COPIES, &third), 0);
	put_state(ON_B, '4', 11);
	CU_ASSERT_EQUAL(tpm_copies_fetch(COPIES, ON_B), 0);
	CU_ASSERT_EQUAL(tpm_copies_digest(ON_B), latest);
	CU_ASSERT_EQUAL(access("b/swtpm/u/tpm2.replaced", F_OK), 0);

	CU_ASSERT_EQUAL(tpm_copies_store(ON_B, third, &digest), 0);
	CU_ASSERT(access(of_a, F_OK) < 0 && access(of_b, F_OK) == 0);
	scene_end();
}

static void test_damage(void)
{
	_cleanup_(freep) char *copy = NULL, *none = NULL;
	uint64_t good, digest;

	scene_begin();
	CU_ASSERT_EQUAL(tpm_copies_claim("unmounted/.clusterd/tpm/u", &none), -ENOENT);
	CU_ASSERT_EQUAL_FATAL(tpm_copies_claim(COPIES, &copy), 0);
	good = put_state(ON_A, '1', 11);
	CU_ASSERT_EQUAL(tpm_copies_store(ON_A, copy, &digest), 0);
	put_state(ON_A, '2', 10);
	CU_ASSERT_EQUAL(tpm_copies_store(ON_A, copy, &digest), -EBADMSG);
	CU_ASSERT_EQUAL(tpm_copies_digest(copy), good);
	put_state(COPIES "/2", '3', 10);
	CU_ASSERT_EQUAL(tpm_copies_fetch(COPIES, ON_B), -EBADMSG);
	scene_end();
}

UNIT_MAIN("agents/vm/tpm_copies", { "stale node", test_stale_node }, { "damage", test_damage })
