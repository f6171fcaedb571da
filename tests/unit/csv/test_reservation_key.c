/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests making and reading reservation keys. */
#include "csv/reservation_key.h"

#include "tests/unit/unit.h"

#define OURS "5c0ffee5-0000-4000-8000-00000000beef"
#define THEIRS "5c0ffee5-0000-4000-8000-00000000bee0"

static void test_make(void)
{
	uint64_t key = reservation_key_make(OURS, 7, 3);

	CU_ASSERT_EQUAL(key >> 56, 0xC5);
	CU_ASSERT_EQUAL(reservation_key_node(key), 7);
	CU_ASSERT_EQUAL(key & 0xFFFF, 3);
	CU_ASSERT_NOT_EQUAL(key, reservation_key_make(OURS, 7, 4));
	CU_ASSERT_NOT_EQUAL(key, reservation_key_make(OURS, 8, 3));
	CU_ASSERT_EQUAL(key, reservation_key_make(OURS, 7, 3 + 0x10000));
}

static void test_owner(void)
{
	CU_ASSERT_TRUE(reservation_key_is_ours(reservation_key_make(OURS, 64, 0xFFFF), OURS));
	CU_ASSERT_FALSE(reservation_key_is_ours(reservation_key_make(THEIRS, 64, 0xFFFF), OURS));
	CU_ASSERT_FALSE(reservation_key_is_ours(0, OURS));
	CU_ASSERT_FALSE(reservation_key_is_ours(0xC5, OURS));
}

/* No volume takes it for one of its own. */
static void test_for_tests(void)
{
	uint64_t key = reservation_key_make_test(OURS, 7, 3);

	CU_ASSERT_TRUE(reservation_key_is_test(key, OURS));
	CU_ASSERT_FALSE(reservation_key_is_test(key, THEIRS));
	CU_ASSERT_FALSE(reservation_key_is_test(reservation_key_make(OURS, 7, 0), OURS));
	CU_ASSERT_FALSE(reservation_key_is_ours(key, OURS));
	CU_ASSERT_EQUAL(reservation_key_node(key), 7);
}

static void test_older(void)
{
	uint64_t key = reservation_key_make(OURS, 7, 3);

	CU_ASSERT_TRUE(reservation_key_is_older(reservation_key_make(OURS, 7, 2), key));
	CU_ASSERT_TRUE(reservation_key_is_older(reservation_key_make(OURS, 7, 0xFFFF), key));
	CU_ASSERT_FALSE(reservation_key_is_older(key, key));
	CU_ASSERT_FALSE(reservation_key_is_older(reservation_key_make(OURS, 7, 4), key));
	CU_ASSERT_FALSE(reservation_key_is_older(reservation_key_make(OURS, 8, 2), key));
	CU_ASSERT_FALSE(reservation_key_is_older(reservation_key_make(THEIRS, 7, 2), key));
	CU_ASSERT_FALSE(reservation_key_is_older(0, key));
}

UNIT_MAIN("csv/reservation_key", { "make", test_make }, { "owner", test_owner },
	  { "older", test_older }, { "for_tests", test_for_tests })
