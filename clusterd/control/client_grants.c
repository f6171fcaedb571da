/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Says what somebody may do, and by which grant. It asks the functions that decide requests. */
#include "clusterd/control/private.h"

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/control/view/view.h"
#include "clusterd/core/outside/outside.h"
#include "messages/cluster.h"
#include "messages/outside.h"
#include "messages/vm.h"

json_t *control_grants_held(struct control *operator, const struct access *access)
{
	const struct access_source source = control_access_source(operator);
	const struct read_source read = control_read_source(operator);
	const struct view_source view = read_view_source(&read, NULL);
	const Wire__Grants *grants = outside_grants(source.state);
	json_t *held = json_array();

	for (size_t i = 0; i < grants->n_grants; i++) {
		json_t *grant;

		if (access->limit || !access_holds(&source, access, i))
			continue;
		grant = view_make(&view_grant, &view, grants->grants[i]);
		/* All grants must fit into one record. */
		json_object_del(grant, "by");
		json_object_del(grant, "added_ms");
		json_array_append_new(held, grant);
	}
	return held;
}

static bool is_id(const json_t *json)
{
	return json_is_integer(json) && json_integer_value(json) >= 0 &&
	       json_integer_value(json) < UINT32_MAX;
}

static bool take_user(struct client *client, const json_t *request, struct access *ret)
{
	const json_t *list = json_object_get(request, "gids"), *gid;
	_cleanup_(freep) gid_t *gids = mem_new_array(gid_t, json_array_size(list) + 1);
	bool is_valid = is_id(json_object_get(request, "uid")) && json_is_array(list);
	size_t i;

	json_array_foreach(list, i, gid) {
		is_valid &= is_id(gid);
		gids[i] = (gid_t)json_integer_value(gid);
	}
	if (is_valid)
		*ret = access_of_user((uid_t)field_number(request, "uid"), steal_ptr(gids),
				      json_array_size(list));
	else
		control_client_refuse(client, "bad-request", MSG_REQUEST_KEY_INVALID, "uid");
	return is_valid;
}

/* Only an administrator learns the role of a key, and whether it has ended. */
static bool take_key(struct client *client, const char *name, struct access *ret)
{
	const struct state *state = core_state(client->operator->core);
	int place = outside_key_place(state, name);

	if (!control_client_may(client, "access", ROLE_ADMINISTRATOR))
		return false;
	if (place < 0)
		control_client_refuse(client, "no-such", MSG_KEY_NO_SUCH,
				      text_valid_name(name, WIRE_NAME_MAX) ? name : "");
	else
		text_copy(ret->key, sizeof(ret->key), outside_key(state, place)->sha256);
	return place >= 0;
}

/* The role that somebody has without any grant, and its source. */
static json_t *own_role(const struct access_source *source, const struct access *access)
{
	return json_pack("{s:s,s:s}", "role", role_word(access_own_role(source, access)), "from",
			 *access->key	     ? "key"
			 : access->uid == 0  ? "root"
			 : access->of_groups ? access_groups[access->of_groups]
					     : "read_access");
}

/* Each right that the client has for the VM, with the positions in `grants` that give it. */
static json_t *rights_for(const struct access_source *source, const struct access *access,
			  const Wire__Vm *vm)
{
	const Wire__Grants *grants = outside_grants(source->state);
	json_t *rights = json_object();

	for (enum vm_right right = VM_RIGHT_USE; right < VM_RIGHTS; right++) {
		json_t *positions;
		json_int_t held = 0;

		if (!access_has_right(source, access, right, vm))
			continue;
		positions = json_array();
		for (size_t i = 0; !access->limit && i < grants->n_grants; i++) {
			if (!access_holds(source, access, i))
				continue;
			if (access_grant_gives(grants->grants[i], right, vm))
				json_array_append_new(positions, json_integer(held));
			held++;
		}
		json_object_set_new(rights, vm_right_word(right), positions);
	}
	return rights;
}

void control_client_tell_access(struct client *client, const json_t *request)
{
	const struct access_source source = control_access_source(client->operator);
	const char *name = field_text(request, "name");
	const Wire__Vm *vm = state_vm_named(source.state, name);
	_cleanup_(access_free) struct access access = { .uid = (uid_t)-1 };

	if (json_object_get(request, "key")) {
		if (!take_key(client, field_text(request, "key"), &access))
			return;
	} else if (!json_object_get(request, "uid")) {
		access = access_copy(&client->access);
	} else if (!take_user(client, request, &access)) {
		return;
	}
	if (!vm && json_object_get(request, "name"))
		control_client_refuse(client, "no-such", MSG_VM_NO_SUCH,
				      text_valid_name(name, WIRE_NAME_MAX) ? name : "");
	else
		control_client_send(client, json_pack("{s:s,s:o,s:o,s:o*}",
			"role", role_word(access_role(&source, &access)),
			"own", own_role(&source, &access),
			"grants", control_grants_held(client->operator, &access),
			"rights", vm ? rights_for(&source, &access, vm) : NULL), true);
}
