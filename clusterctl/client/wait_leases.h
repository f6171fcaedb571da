/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Leases, by which nodes end their own VMs when they lose the cluster (fence.self). */
#ifndef CLUSTERCTL_CLIENT_WAIT_LEASES_H
#define CLUSTERCTL_CLIENT_WAIT_LEASES_H

#include "clusterctl/client/session.h"

/*
 * After a change that ends all leases, each node ends its own a moment later. Waits some seconds
 * for that, and warns of each node that still has one.
 */
void wait_leases_await_end(struct ctl *ctl);

#endif
