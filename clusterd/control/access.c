/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/access.h"

#include <stdlib.h>

#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/outside/outside.h"
#include "clusterd/unix_socket.h"
#include "wire/grantee.h"

#define GRANTED(x) WIRE__GRANT__ROLE__##x

const char *const access_groups[] = { "clusterd-gate", "clusterd-readers", "clusterd-operators",
				      "clusterd" };

static bool is_in(const struct access *access, long gid)
{
	for (size_t i = 0; gid >= 0 && i < access->gids_n; i++)
		if (access->gids[i] == (gid_t)gid)
			return true;
	return false;
}

struct access access_of_user(uid_t uid, gid_t *gids, size_t gids_n)
{
	struct access access = { uid, gids, gids_n, ROLE_ADMINISTRATOR };

	while (uid != 0 && access.of_groups != ROLE_NONE &&
	       !is_in(&access, unix_socket_group(access_groups[access.of_groups])))
		access.of_groups--;
	access.is_gate = uid != 0 && is_in(&access, unix_socket_group(access_groups[0]));
	return access;
}

struct access access_copy(const struct access *access)
{
	struct access copy = *access;

	copy.gids = access->gids_n ? mem_dup(access->gids, access->gids_n * sizeof(gid_t)) : NULL;
	return copy;
}

void access_free(struct access *access)
{
	free(access->gids);
	*access = (struct access){ .uid = (uid_t)-1 };
}

const Wire__ApiKey *access_find_key(const struct state *state, const char *sum, uint64_t wall_ms)
{
	for (int i = 0; i < OUTSIDE_KEYS_MAX; i++) {
		const Wire__ApiKey *key = outside_key(state, i);

		if (key && strcmp(key->sha256, sum) == 0 && wall_ms < key->until_ms &&
		    (unsigned)key->role <= ROLE_ADMINISTRATOR)
			return key;
	}
	return NULL;
}

bool access_key_admits(const Wire__ApiKey *key, const char *address)
{
	for (size_t i = 0; i < key->n_networks; i++)
		if (text_in_network(address, key->networks[i]))
			return true;
	return key->n_networks == 0;
}

static const Wire__ApiKey *key_of(const struct access_source *source, const struct access *access)
{
	return *access->key ? access_find_key(source->state, access->key, source->wall_ms) : NULL;
}

bool access_holds(const struct access_source *source, const struct access *access, size_t grant)
{
	const char *who = outside_grants(source->state)->grants[grant]->who;
	const char *name = grantee_name(who, "key:");
	long id = source->ids[grant];

	if (name || *access->key) {
		const Wire__ApiKey *key = name ? key_of(source, access) : NULL;

		return key && strcmp(key->name, name) == 0;
	}
	return grantee_name(who, "user:") ? id >= 0 && access->uid == (uid_t)id : is_in(access, id);
}

/* Each grant allows reading, because a scope hides nothing. */
static enum role role_of_grant(const Wire__Grant *grant)
{
	if (*grant->tag)
		return ROLE_READER;
	return grant->role == GRANTED(ADMINISTRATOR) ? ROLE_ADMINISTRATOR
	       : grant->role == GRANTED(OPERATOR)    ? ROLE_OPERATOR
						     : ROLE_READER;
}

enum role access_own_role(const struct access_source *source, const struct access *access)
{
	const Wire__ApiKey *key = key_of(source, access);

	if (*access->key)
		return key ? (enum role)key->role : ROLE_NONE;
	return access->of_groups ?: source->read_all ? ROLE_READER : ROLE_NONE;
}

enum role access_role(const struct access_source *source, const struct access *access)
{
	const Wire__Grants *grants = outside_grants(source->state);
	enum role role = access_own_role(source, access);

	for (size_t i = 0; role < ROLE_ADMINISTRATOR && i < grants->n_grants; i++)
		if (role_of_grant(grants->grants[i]) > role && access_holds(source, access, i))
			role = role_of_grant(grants->grants[i]);
	return access->limit && access->limit < role ? access->limit : role;
}

static bool role_gives(Wire__Grant__Role role, enum vm_right right)
{
	return role == GRANTED(ADMINISTRATOR) ||
	       (role == GRANTED(OPERATOR) && right != VM_RIGHT_KEEP) ||
	       (role == GRANTED(OWNER) && right != VM_RIGHT_MOVE);
}

bool access_grant_gives(const Wire__Grant *grant, enum vm_right right, const Wire__Vm *vm)
{
	return role_gives(grant->role, right) &&
	       (!vm || !*grant->tag || text_list_has(vm->tags, grant->tag));
}

bool access_has_right(const struct access_source *source, const struct access *access,
		      enum vm_right right, const Wire__Vm *vm)
{
	const Wire__Grants *grants = outside_grants(source->state);

	if (access->limit && !role_gives((Wire__Grant__Role)access->limit, right))
		return false;
	if (role_gives((Wire__Grant__Role)access_role(source, access), right))
		return true;
	for (size_t i = 0; i < grants->n_grants; i++)
		if (access_grant_gives(grants->grants[i], right, vm) &&
		    access_holds(source, access, i))
			return true;
	return false;
}
