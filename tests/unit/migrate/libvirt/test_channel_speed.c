/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that a channel can be measured. tests/bench/migrate compares the result with QEMU. */
#include "migrate/libvirt/channel_speed.h"

#include "tests/unit/unit.h"

static void test_measured(void)
{
	CU_ASSERT(channel_speed_measure(false) > 0);
	CU_ASSERT(channel_speed_measure(true) > 0);
}

UNIT_MAIN("migrate/libvirt/channel_speed", { "measured", test_measured })
