/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/keep.h"

#include <string.h>

#include "backup/candidate.h"
#include "tests/unit/unit.h"

enum { DAY = 86400, MONDAY = 20451 /* 2025-12-29 */, MOST = 400 };

/* A letter for each point: good, bad, received, scheduled or partial; in the result Kept or not. */
static const char *chosen(const char *keep, const int *days, const char *states)
{
	static char result[MOST];
	struct backup_candidate candidates[MOST];
	struct retention retention;
	size_t n = strlen(states);

	CU_ASSERT_EQUAL_FATAL(retention_parse(keep, &retention), 0);
	for (size_t i = 0; i < n; i++)
		candidates[i] = (struct backup_candidate){ (uint64_t)(MONDAY + days[i]) * DAY + i,
							   states[i] != 'b',
							   .is_scheduled = states[i] == 's',
							   .is_foreign = states[i] == 'r',
							   .is_partial = states[i] == 'p' };
	backup_keep_choose(&retention, candidates, n);
	for (size_t i = 0; i < n; i++)
		result[i] = candidates[i].is_kept ? 'K' : '.';
	result[n] = '\0';
	return result;
}

static void test_periods(void)
{
	const int days[] = { -1, 0, 2, 3, 6, 7, 7, 33, 34 };

	CU_ASSERT_STRING_EQUAL(chosen("3", days, "ggggggggg"), "......KKK");
	CU_ASSERT_STRING_EQUAL(chosen("4d", days, "ggggggggg"), "....K.KKK");
	CU_ASSERT_STRING_EQUAL(chosen("4h", days, "ggggggggg"), "....K.KKK");
	CU_ASSERT_STRING_EQUAL(chosen("9w", days, "ggggggggg"), "K...K.K.K");
	CU_ASSERT_STRING_EQUAL(chosen("9m", days, "ggggggggg"), "..K....KK");
	CU_ASSERT_STRING_EQUAL(chosen("9y,2", days, "ggggggggg"), "..K....KK");
	CU_ASSERT_STRING_EQUAL(chosen("1", days, ""), "");
	/* 2028-02-28 to 2028-03-01 */
	CU_ASSERT_STRING_EQUAL(chosen("9m", (int[]){ 791, 792, 793 }, "ggg"), ".KK");
}

static void test_clock(void)
{
	CU_ASSERT_STRING_EQUAL(chosen("4d", (int[]){ 0, 1, 2, 3, 9000 }, "ggggg"), ".KKKK");
	CU_ASSERT_STRING_EQUAL(chosen("4d", (int[]){ 0, 1, 2, 3, -MONDAY }, "ggggg"), ".KKKK");
	CU_ASSERT_STRING_EQUAL(chosen("4d", (int[]){ 0, 1, 2, 1, 2 }, "ggggg"), ".KKKK");
	CU_ASSERT_STRING_EQUAL(chosen("2d", (int[]){ 9000, 9001, 1, 2 }, "gggg"), "..KK");
}

static void test_damaged(void)
{
	const int days[] = { 0, 1, 2, 3, 4, 5 };

	CU_ASSERT_STRING_EQUAL(chosen("2d", days, "gggbbb"), ".KK.KK");
	CU_ASSERT_STRING_EQUAL(chosen("3d", days, "bbbbbg"), "...KKK");
}

static void test_received(void)
{
	const int days[] = { 0, 1, 2, 2, 2, 2 };

	CU_ASSERT_STRING_EQUAL(chosen("7d,4w", days, "rrrrrg"), "KKKKKK");
	/* After the way back they are between this site's own points, and push none out. */
	CU_ASSERT_STRING_EQUAL(chosen("2", days, "ggrrrg"), ".KKKKK");
}

static void test_scheduled(void)
{
	const int days[] = { 0, 1, 2, 2, 2, 2 };

	CU_ASSERT_STRING_EQUAL(chosen("7d", days, "sssggg"), "KKK..K");
	CU_ASSERT_STRING_EQUAL(chosen("1", days, "sssggg"), "..K..K");
	CU_ASSERT_STRING_EQUAL(chosen("1", days, "sssggs"), ".....K");
}

static void test_partial(void)
{
	const int days[] = { 0, 1, 2, 3, 4, 4 };

	CU_ASSERT_STRING_EQUAL(chosen("2", days, "gggppp"), ".KK.KK");
	CU_ASSERT_STRING_EQUAL(chosen("1d", days, "gggggp"), "....KK");
	CU_ASSERT_STRING_EQUAL(chosen("2", days, "ggppgg"), "....KK");
}

/*
 * The points have the jobs and moments 1, 2 and so on. Their retention is the default of level 2 or
 * 3, a policy's 7d (p), or the VM's own 12m: m, received (r), old (o), frequent (f), or of another
 * cluster (a).
 */
static const struct backup_catalogue *catalogue_of(const char *states)
{
	static struct backup_setting settings[] = { { (char *)"backup_keep", (char *)"12m" },
						    { (char *)"backup_keep", (char *)"7d" },
						    { (char *)"keep_by_policy", (char *)"" } };
	static struct backup_point points[8], *list[8];
	static struct backup_catalogue catalogue = { list, 0 };

	catalogue.n = strlen(states);
	for (size_t i = 0; i < catalogue.n; i++) {
		char state = states[i];

		points[i] = (struct backup_point){
			.job = i + 1, .at_ms = i + 1, .settings = settings + (state == 'p'),
			.n_settings = state == 'p' ? 2 : !strchr("23", state),
			.has_block_sums = state == '3', .for_replica = state == 'f',
			.from = { state == 'r' }, .cluster = { state == 'a' ? 2 : state != 'o' },
		};
		list[i] = &points[i];
	}
	return &catalogue;
}

static const char *spared(const char *keep, uint64_t vm_id, const char *states)
{
	static char result[8];
	const struct backup_vm_record vm = { vm_id, 3, keep };
	struct backup_candidate candidates[8] = { { 0 } };
	size_t n = strlen(states);
	const char *longer;

	for (size_t i = 0; i < n; i++)
		candidates[i].is_foreign = states[i] == 'r';
	longer = backup_candidates_keep_earlier(catalogue_of(states), &vm, candidates);
	for (size_t i = 0; i < n; i++)
		result[i] = candidates[i].is_kept ? 'K' : '.';
	result[n] = '\0';
	CU_ASSERT_EQUAL(!longer, !strchr(result, 'K'));
	return result;
}

static bool needs(const char *states, bool has_backup, const char *expected)
{
	struct backup_need need = { 0 };
	bool is_equal;

	backup_need_add_points(&need, catalogue_of(states));
	CU_ASSERT(!need.overflows);
	backup_need_add(&need, "199h");
	is_equal = strcmp(need.keep, expected) == 0;
	free(need.keep);
	return is_equal && need.overflows && need.has_backup == has_backup;
}

static void test_needed(void)
{
	CU_ASSERT(needs("3m", true, "12m"));
	CU_ASSERT(needs("3a", true, "3,7d,4w,12m"));
	CU_ASSERT(needs("3mpp", true, "7d,12m"));
	CU_ASSERT(needs("m2", true, "7d,4w,12m"));
	CU_ASSERT(needs("pr", true, "7d"));
	CU_ASSERT(needs("2f", true, "12m"));
	CU_ASSERT(needs("fr", false, "12m"));
}

static void test_earlier(void)
{
	CU_ASSERT_STRING_EQUAL(spared("1", 3, "mmmm"), "KK..");
	CU_ASSERT_STRING_EQUAL(spared("1,12m", 3, "mmmm"), "....");
	CU_ASSERT_STRING_EQUAL(spared("7d,4w", 9, "2m22"), "KK..");
	CU_ASSERT_STRING_EQUAL(spared("7d,4w", 9, "32"), "K.");
	CU_ASSERT_STRING_EQUAL(spared("7d,4w", 9, "2r"), "..");
	CU_ASSERT_STRING_EQUAL(spared("1", 1, "ooo"), "KK.");
	CU_ASSERT_STRING_EQUAL(spared("1", 0, "oom"), "...");
}

UNIT_MAIN("backup/keep", { "periods", test_periods }, { "clock", test_clock },
	  { "damaged", test_damaged }, { "received", test_received },
	  { "scheduled", test_scheduled }, { "partial", test_partial },
	  { "earlier", test_earlier }, { "needed", test_needed })
