/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One question or order to a power device, by an agent of the ClusterLabs collection.
 *
 * Its answer counts as proof that a machine is dead, so: OFF only when a `status` of its own, asked
 * after the order, said so, and only of an agent that switches power, which is found out before it
 * gets any input (metadata.h); a deadline passed, a signal, an odd exit code are never success.
 * Source: FenceAgentAPI.md of fence-agents: options as lines on stdin, exit 0 = done or on, 2 =
 * off.
 */
#ifndef AGENTS_FENCE_CALL_H
#define AGENTS_FENCE_CALL_H

#include <stdbool.h>
#include <stddef.h>

#include "agents/fence/metadata.h"
#include "base/buf.h"
#include "wire/schema.pb-c.h"

/*
 * Carries it out; free the reply with wire_free(). stop_fds: see run.h; hung up, the call is given
 * up. Codes: OFF, ON, FAILED, TIMEOUT, REFUSED (a call that may not be made).
 */
Wire__AgentReply *fence_call(const Wire__FenceCall *call, const int stop_fds[2]);

/*
 * Gets ready for a call that may come: reads the metadata, starts interpreters, and asks the device
 * for its status. It switches nothing, and its answer proves nothing. Returns early once one of
 * stop_fds is readable. NULL: nothing is ready.
 */
struct fence_standby;
struct fence_standby *fence_stand_by(const Wire__FenceCall *call, const int stop_fds[2]);
/* As fence_call(), with what is ready, if that is the same agent. */
Wire__AgentReply *fence_call_with(struct fence_standby *standby, const Wire__FenceCall *call,
				  const int stop_fds[2]);
/* NULL is fine. */
void fence_standby_free(struct fence_standby *standby);

/*
 * The kind of the named agent by its metadata on this node, within that time; an agent that is not
 * installed is FENCE_KIND_UNKNOWN. ret_text: what describe() makes of a power agent, else
 * the reason (see metadata.h); the caller frees it.
 */
enum fence_kind fence_call_kind(const char *agent, uint32_t timeout_ms, fence_describe_fn *describe,
				char **ret_text);

/* ---- parts, for tests */

/* Whether it is a name of an agent, and no path. */
bool fence_name_ok(const char *name);

/*
 * The agent's input for an action. -EINVAL: a key or value that would not stay on its line, or a
 * key of ours among the parameters (action, nodename).
 */
int fence_input(const Wire__FenceCall *call, const char *action, struct buf *out);

#endif
