/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests volume owners: each online volume moves to each node that reaches it, and back to its first
 * owner, as with clusterctl volume move. So it always has an owner, even if the test is
 * interrupted.
 */
#ifndef CLUSTERCTL_VALIDATE_OWNER_TEST_H
#define CLUSTERCTL_VALIDATE_OWNER_TEST_H

#include "clusterctl/client/session.h"

/*
 * volumes: those that there are; how they are now is asked anew. Returns [{"volume", "node",
 * "untried", "why", "kept", "late"}] for each node that reaches one. untried: why it was left out,
 * or the whole volume; else why is "" if it became the owner. kept: it reached the volume all the
 * time. late: how many of its heartbeats there were slow meanwhile; none if it does not tell.
 */
json_t *owner_test_run(struct ctl *ctl, const json_t *volumes);

#endif
