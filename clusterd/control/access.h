/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_ACCESS_H
#define CLUSTERD_CONTROL_ACCESS_H

/* The role that a client has, by its groups and its login; and the role that a change needs. */

#include <jansson.h>

#include "api/key.h"
#include "api/role.h"
#include "clusterd/core/state/state.h"

/* { 0 } is a client in none of the groups, which has not logged in. */
struct access {
	enum role of_groups;
	bool is_gate;			/* it may present keys, and say where they come from */
	bool has_logged_in;
	enum role limit;		/* that it has put on itself; ROLE_NONE: none */
	char key[API_KEY_SUM_SIZE];	/* "": it has none */
};

/* The groups besides that of administrators; ends with NULL. */
extern const char *const access_groups[];
void access_read_groups(struct access *access, int fd);

/* The key with that sum, unless it has ended; else NULL. */
const Wire__ApiKey *access_find_key(const struct state *state, const char *sum, uint64_t wall_ms);
bool access_key_admits(const Wire__ApiKey *key, const char *address);

/* The least role that may ask for a change, and its name for the log. */
enum role access_change_role(const json_t *request);
const char *access_name_change(const json_t *request);

#endif
