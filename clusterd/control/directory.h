/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_DIRECTORY_H
#define CLUSTERD_CONTROL_DIRECTORY_H

/*
 * This node's knowledge of users and groups: the ids that the names in grants have here, and the
 * names of users whom /etc/passwd lacks. A lookup may wait for a directory server, so an agent
 * makes it. Names in /etc/passwd and /etc/group need no agent, and work while that server is down.
 */

#include "clusterd/runtime.h"
#include "wire/schema.pb-c.h"

/* A new client waits so long at most for the agent. All others are served meanwhile. */
enum { DIRECTORY_PATIENCE_MS = 2000 };

struct directory;

/* agent_dir is borrowed; NULL: only local names are known. on_news: ids or waits have changed. */
struct directory *directory_new(const struct runtime *runtime, const char *agent_dir,
				void (*on_news)(void *context), void *context);
void directory_free(struct directory *directory);

/* The id of the user or group of each grant, by its position. It is negative if unknown. */
const long *directory_ids(struct directory *directory, const Wire__Grants *grants);

/* The name of a user whom /etc/passwd lacks; NULL: it is unknown, and may be asked for now. */
const char *directory_name(struct directory *directory, uid_t uid);
/* Whether an answer is on its way that may give a new client its name or a grant. */
bool directory_is_asking(const struct directory *directory, uid_t uid);

#endif
