/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_MIGRATION_NETWORK_H
#define CLUSTERD_CORE_VM_MIGRATION_NETWORK_H

/*
 * The route of guests' memory. Without migration.network it goes to the address of the other node;
 * with it, between the addresses of both nodes in that network. These come from the interfaces that
 * the nodes report, so no addresses need to be configured.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "clusterd/core/state/state.h"
#include "migrate/copy_method.h"

/* A node's address for migrations; NULL: it has no address in that network. */
const char *network_address(const struct state *state, uint32_t node);
/* The speed of its interface there; 0: not known. */
uint32_t network_mbit(const struct state *state, uint32_t node);
/* Is its interface there one of 25 Gbit/s or more? */
bool network_is_fast(const struct state *state, uint32_t node);
/* How fast memory went from one to the other lately, in bytes a second; 0: not known. */
uint64_t network_speed(const struct state *state, uint32_t from, uint32_t to);
/* The facts that decide the number of channels. link_mbit is 0 if either node lacks multifd. */
struct copy_means network_means(const struct state *state, uint32_t from, uint32_t to);
/* The speed of all channels of a large guest together, whatever the link does; 0: not known. */
uint64_t network_channels_mbit(const struct state *state, uint32_t from, uint32_t to);
/*
 * How fast it will go: as it went lately, else as the link and the channels allow, and no faster
 * than migration.bandwidth_mib_s. 0: not known.
 */
uint64_t network_forecast(const struct state *state, uint32_t from, uint32_t to);
/* The same in MiB/s for planning, never 0: without a measurement, it goes by the interfaces. */
uint64_t network_estimate_mib_s(const struct state *state, uint32_t from, uint32_t to);
/* Whether a migration could fill the only link that some node has for Corosync. */
bool network_can_starve_corosync(const struct state *state);
/*
 * How long guests were paused beyond the last copy of their memory: the median of the cluster's
 * latest live migrations; 0: none is recorded.
 */
uint32_t network_switch_ms(const struct state *state);
/* NULL, or why no memory goes from one to the other: a sentence, in room. */
const char *network_blocked(const struct state *state, uint32_t from, uint32_t to, char *room,
			    size_t size);
/*
 * Whether the operation is a live migration that could not connect to its destination, and that has
 * not been away since: a node that has just died takes no connection either.
 */
bool network_was_unreached(const struct state *state, const Wire__Operation *op);
/* The nodes that were not reached in an operation after that one, and have taken no VM since. */
uint64_t network_unreached_nodes(const struct state *state, uint64_t after_op);

#endif
