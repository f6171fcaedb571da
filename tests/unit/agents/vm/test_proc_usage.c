/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests usage readings from /proc, and their difference between two reports. */
#include <errno.h>
#include <unistd.h>

#include "agents/vm/usage_delta.h"
#include "tests/unit/unit.h"

static void test_rates(void)
{
	struct usage_delta tally = { 0 };
	struct usage usage = { .cpu_us = 5000000, .cpus = 2 };

	CU_ASSERT_FALSE(usage_delta_is_known(&tally));
	usage_delta_add(&tally, &usage, 1000);
	CU_ASSERT_FALSE(usage_delta_is_known(&tally));
	usage.cpu_us += 2000000;
	usage_delta_add(&tally, &usage, 11000);
	usage.cpu_us += 9000000;
	usage_delta_add(&tally, &usage, 21000);
	usage.cpu_us += 1000000;
	usage_delta_add(&tally, &usage, 31000);
	CU_ASSERT_TRUE(usage_delta_is_known(&tally));
	CU_ASSERT_EQUAL(usage_delta_rate(&tally, tally.first.cpu_us, tally.last.cpu_us), 400);
	CU_ASSERT_EQUAL(tally.peak, 900);
	/* The next report begins where this one ended. */
	usage_delta_begin(&tally);
	CU_ASSERT_FALSE(usage_delta_is_known(&tally));
	usage.cpu_us += 1000000;
	usage_delta_add(&tally, &usage, 41000);
	CU_ASSERT_EQUAL(usage_delta_rate(&tally, tally.first.cpu_us, tally.last.cpu_us), 100);
	CU_ASSERT_EQUAL(tally.peak, 100);
}

/* A restarted guest has lower counters than the one before. */
static void test_another_life(void)
{
	struct usage_delta tally = { 0 };

	usage_delta_add(&tally, &(struct usage){ .cpu_us = 5000000 }, 1000);
	usage_delta_add(&tally, &(struct usage){ .cpu_us = 900 }, 1500);
	CU_ASSERT_EQUAL(tally.first_ms, 0);
	usage_delta_add(&tally, &(struct usage){ .cpu_us = 1000 }, 2000);
	CU_ASSERT_FALSE(usage_delta_is_known(&tally));
	usage_delta_add(&tally, &(struct usage){ .cpu_us = 501000 }, 3000);
	CU_ASSERT_EQUAL(usage_delta_rate(&tally, tally.first.cpu_us, tally.last.cpu_us), 500);
}

static void test_readings(void)
{
	struct usage node = { 0 }, guest = { .cpu_us = 7 };

	CU_ASSERT_EQUAL(usage_of_node(&node), 0);
	CU_ASSERT_TRUE(node.cpu_us > 0);
	CU_ASSERT_TRUE(node.memory_mib > 0);
	CU_ASSERT_TRUE(node.cpus > 0);
	/* This process is no guest's. */
	CU_ASSERT_EQUAL(usage_of_guest(getpid(), true, &guest), -ESRCH);
	CU_ASSERT_EQUAL(guest.cpu_us, 7);
}

/* The first readings under strain are reported at once, and so is the one after its end. */
static void test_urgent(void)
{
	for (int of_memory = 0; of_memory < 2; of_memory++) {
		struct usage_delta delta = { 0 };
		struct usage usage = { .cpus = 2 };

		for (uint64_t i = 1; i < 40; i++) {
			bool is_strained = i > 10 && i <= 30;

			usage.cpu_us += is_strained && !of_memory ? 1900000 : 1890000;
			usage.memory_wait_us += is_strained && of_memory ? 400000 : 390000;
			usage_delta_add(&delta, &usage, i * 1000);
			CU_ASSERT(usage_delta_is_urgent(&delta) ==
				  ((i > 10 && i <= 22) || i == 31));
		}
	}
}

UNIT_MAIN("agents/vm/proc_usage", { "rates", test_rates }, { "another-life", test_another_life },
	  { "readings", test_readings }, { "urgent", test_urgent })
