/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reports the test of a fence device, which shows more than how the operation ended: whether the
 * device would do as a proof that its node is dead.
 */
#ifndef CLUSTERCTL_REPORT_FENCE_TEST_H
#define CLUSTERCTL_REPORT_FENCE_TEST_H

#include "clusterctl/client/session.h"

/*
 * Reports an ended operation of the kind fence-test: which device reported what about which node,
 * how fast, whether that is a proof, and if not, what to check. Takes the exit status of the
 * operation and returns that of the command: a device that reports a running node as off has
 * answered, but is useless. looks_back: the test may have ended long ago, and its proof is as old.
 */
int fence_test_say(struct ctl *ctl, const json_t *operation, bool looks_back, int exit);

#endif
