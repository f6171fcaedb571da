/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests whether a watchdog is known to outlive its feeder. */
#include "agents/selffence/watchdog_device.h"

#include <linux/watchdog.h>

#include "tests/unit/unit.h"

/* A watchdog that stops when its feeder dies guards nothing. */
static void test_goes_on(void)
{
	CU_ASSERT(watchdog_goes_on(WDIOF_SETTIMEOUT | WDIOF_MAGICCLOSE, "iTCO_wdt"));
	CU_ASSERT(watchdog_goes_on(0, "IPMI"));
	CU_ASSERT_FALSE(watchdog_goes_on(0, "IPMI2"));
	CU_ASSERT_FALSE(watchdog_goes_on(WDIOF_SETTIMEOUT, "W83627HF"));
}

UNIT_MAIN("agents/selffence/watchdog_pipe", { "goes on", test_goes_on })
