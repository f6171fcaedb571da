/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Verify due: whether this node verifies a VM's newest point now, when its daily timer asks.
 *
 * One node is chosen, since the timers of two nodes may expire together: the VM's failover node, or
 * else the leader. Another node steps in after a missed day: the chosen one may lack the memory, or
 * have its timer disabled.
 */
#ifndef CLUSTERCTL_BACKUP_VERIFY_DUE_H
#define CLUSTERCTL_BACKUP_VERIFY_DUE_H

#include <stdbool.h>
#include <stdint.h>

/* Dates. verified_ms: the latest boot of any of its points, 0: none; oldest_ms: its first point. */
bool verify_is_due(uint64_t verified_ms, uint64_t oldest_ms, uint64_t now_ms, bool is_chosen);

#endif
