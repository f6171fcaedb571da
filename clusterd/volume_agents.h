/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_VOLUME_AGENTS_H
#define CLUSTERD_VOLUME_AGENTS_H

/*
 * The agents of volumes: one process for each, started by the first order for it and ended by one
 * without a driver. The result of an order comes as news. One that has died is started again 0.1 to
 * 5 s later; that it knows no order, is news as well: of order 0.
 */

#include "clusterd/runtime.h"
#include "wire/schema.pb-c.h"

struct volume_agents;

/* dir: where clusterd-agent-volume is. Borrowed. */
struct volume_agents *volume_agents_new(const struct runtime *runtime, const char *dir);
/* Ends all of them; what they have mounted stays. NULL is fine. */
void volume_agents_free(struct volume_agents *agents);

/* The request bears an order. */
void volume_agents_order(struct volume_agents *agents, uint64_t id,
			 const Wire__AgentRequest *request);

#endif
