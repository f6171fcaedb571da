/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_ACCESS_H
#define CLUSTERD_CONTROL_ACCESS_H

/*
 * The rights of a client. Its role holds for the whole cluster, and comes from its groups, its key
 * or a grant. A grant may also give it rights for VMs. Rights only ever add up.
 */

#include <sys/types.h>

#include "api/key.h"
#include "api/role.h"
#include "clusterd/core/state/state.h"

enum { ACCESS_UUID_SIZE = 37 };

/* The identity of a client. */
struct access {
	uid_t uid;
	gid_t *gids;			/* its own */
	size_t gids_n;
	enum role of_groups;		/* as root, or by the three groups in /etc/group */
	bool is_gate;			/* it may present keys, and say where they come from */
	bool has_logged_in;
	enum role limit;		/* that it has put on itself; ROLE_NONE: none */
	char key[API_KEY_SUM_SIZE];	/* "": it has none. With a key, its user plays no part */
	/* Root runs a command for an owner of the VM with this UUID, and may change no other. */
	char owner_of[ACCESS_UUID_SIZE];
};

/* The facts on which the answers depend. */
struct access_source {
	const struct state *state;
	const long *ids;		/* as from directory_ids() */
	uint64_t wall_ms;
	bool read_all;
};

/* The groups in /etc/group: one for each role, at its number, and that of the gate at 0. */
extern const char *const access_groups[ROLE_ADMINISTRATOR + 1];

/* Takes gids over, and reads /etc/group. */
struct access access_of_user(uid_t uid, gid_t *gids, size_t gids_n);
struct access access_copy(const struct access *access);
void access_free(struct access *access);

/* The key with that sum, unless it has ended; else NULL. */
const Wire__ApiKey *access_find_key(const struct state *state, const char *sum, uint64_t wall_ms);
bool access_key_admits(const Wire__ApiKey *key, const char *address);

/* Whether the grant at that position is the client's. */
bool access_holds(const struct access_source *source, const struct access *access, size_t grant);
/* The client's role without its grants, and with them. */
enum role access_own_role(const struct access_source *source, const struct access *access);
enum role access_role(const struct access_source *source, const struct access *access);
/* Whether the grant gives the right for that VM, or with NULL for any VM. */
bool access_grant_gives(const Wire__Grant *grant, enum vm_right right, const Wire__Vm *vm);
/* The same for the client's role and all its grants. VM_RIGHT_NONE asks for any right. */
bool access_has_right(const struct access_source *source, const struct access *access,
		      enum vm_right right, const Wire__Vm *vm);

#endif
