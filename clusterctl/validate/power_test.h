/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests whether each fence device can switch a node off and on, or its watchdog can reset it. The
 * cluster does that, and goes on when the command is interrupted.
 */
#ifndef CLUSTERCTL_VALIDATE_POWER_TEST_H
#define CLUSTERCTL_VALIDATE_POWER_TEST_H

#include "clusterctl/client/session.h"

/*
 * Runs the tests that --switch and --reset ask for. The results are on record, for the checks to
 * judge. An exit other than EXIT_OK: a test was not begun or not waited for, which was printed.
 */
int power_test_run(struct ctl *ctl);

#endif
