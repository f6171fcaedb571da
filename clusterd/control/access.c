/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/access.h"

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "clusterd/core/outside/outside.h"
#include "clusterd/unix_socket.h"

enum { OPERATORS, READERS, GATE };
const char *const access_groups[] = { "clusterd-operators", "clusterd-readers", "clusterd-gate",
				      NULL };

void access_read_groups(struct access *access, int fd)
{
	access->of_groups = unix_socket_peer_is_in(fd, access_groups[OPERATORS]) ? ROLE_OPERATOR
			    : unix_socket_peer_is_in(fd, access_groups[READERS]) ? ROLE_READER
										 : ROLE_NONE;
	access->is_gate = unix_socket_peer_is_in(fd, access_groups[GATE]);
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

/*
 * The fields are listed, too: others name a file that root writes, copy and delete disks, or vouch
 * for a fence device.
 */
static const struct operation {
	const char *command, *fields[8];
} of_operators[] = {
	{ "vm_want", { "name", "wanted", "force", "action", "node", "cold", "now" } },
	{ "vm_move", { "name", "to", "how", "plan" } },
	{ "vm_cancel", { "name" } },
	{ "node_drain", { "name", "for_s", "shutdown" } },
	{ "node_resume", { "name", "failback" } },
	{ "fence_test", { "name", "node", "on" } },
	{ "balance_pause", { "for_s", "reason", "resume" } },
};

static bool has_only_its_fields(const struct operation *operation, json_t *body)
{
	const char *name;
	json_t *value;

	json_object_foreach(body, name, value) {
		const char *const *field = operation->fields;

		while (*field && strcmp(*field, name) != 0)
			field++;
		if (!*field && !json_is_false(value))
			return false;
	}
	return json_is_object(body);
}

enum role access_change_role(const json_t *request)
{
	json_t *command = json_object_get(request, "command");

	if (!field_is(request, "do", "command") || json_object_size(command) != 1)
		return ROLE_ADMINISTRATOR;
	for (size_t i = 0; i < ARRAY_SIZE(of_operators); i++)
		if (has_only_its_fields(&of_operators[i],
					json_object_get(command, of_operators[i].command)))
			return ROLE_OPERATOR;
	return ROLE_ADMINISTRATOR;
}

const char *access_name_change(const json_t *request)
{
	enum { NAME_MAX_SIZE = 40 };
	const char *name =
		json_object_iter_key(json_object_iter(json_object_get(request, "command")));

	return field_is(request, "do", "command") && name && text_valid_name(name, NAME_MAX_SIZE)
		       ? name : field_text(request, "do");
}
