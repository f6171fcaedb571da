/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides what a client may do, and refuses and logs what it may not. */
#include "clusterd/control/private.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/outside/outside.h"
#include "clusterd/core/vm/affinity.h"
#include "clusterd/log.h"
#include "messages/access.h"
#include "messages/cluster.h"
#include "messages/outside.h"
#include "messages/vm.h"
#include "process/clock.h"

enum { DENIAL_US = 6000000, DENIALS_AT_ONCE = 10 };	/* so ten a minute get into the log */

struct access_source control_access_source(struct control *operator)
{
	const struct state *state = core_state(operator->core);

	return (struct access_source){ state,
				       directory_ids(operator->directory, outside_grants(state)),
				       clock_wall_ms(), operator->config.read_all };
}

enum role control_client_role(const struct client *client)
{
	struct access_source source;

	/* A node that has no cluster yet has no records either. */
	if (!client->operator->core)
		return client->access.of_groups;
	source = control_access_source(client->operator);
	return access_role(&source, &client->access);
}

static void log_denial(const struct client *client, const char *verb)
{
	struct rate_limit *denials = &client->operator->denials;
	uint64_t now_us = clock_us();

	if (rate_limit_delay_us(denials, 1, (DENIALS_AT_ONCE - 1) * DENIAL_US, now_us))
		return;
	rate_limit_add(denials, 1, now_us, DENIAL_US);
	log_notice("denied user=\"%s\" verb=%s", client->peer.name, verb);
}

static bool has_grant_for_vms(const struct client *client)
{
	const struct access_source source = control_access_source(client->operator);
	const Wire__Grants *grants = outside_grants(source.state);

	for (size_t i = 0; i < grants->n_grants; i++)
		if (access_grant_gives(grants->grants[i], VM_RIGHT_USE, NULL) &&
		    access_holds(&source, &client->access, i))
			return !client->access.limit;
	return false;
}

bool control_client_may(struct client *client, const char *verb, enum role needed)
{
	enum role role = control_client_role(client);
	const char *user = client->peer.name;

	if (role >= needed)
		return true;
	log_denial(client, verb);
	if (*client->access.key && role == ROLE_NONE)
		control_client_refuse(client, "denied", MSG_KEY_REFUSED);
	else if (has_grant_for_vms(client))
		control_client_refuse(client, "denied", MSG_ACCESS_NOT_GRANTED, user,
				      role_word(needed));
	else if (client->access.has_logged_in)
		control_client_refuse(client, "denied", MSG_ROLE_TOO_LOW, user, role_word(role),
				      role_word(needed));
	else if (needed == ROLE_READER)
		control_client_refuse(client, "denied", MSG_REQUEST_READING_DENIED, user);
	else if (needed == ROLE_OPERATOR)
		control_client_refuse(client, "denied", MSG_ROLE_NEEDS_OPERATOR, user);
	else
		control_client_refuse(client, "denied", MSG_REQUEST_DENIED, user);
	return false;
}

static bool refuse_for_vm(struct client *client, const struct access_need *need)
{
	log_denial(client, need->verb);
	control_client_refuse(client, "denied", MSG_ACCESS_NOT_FOR_VM, client->peer.name,
			      need->vm && text_valid_name(need->vm, WIRE_NAME_MAX) ? need->vm : "");
	return false;
}

static bool counts_always(const Wire__Vm *vm, const Wire__Vm *other)
{
	return true;
}

/* A move takes along the VMs that must be together with this one. */
static bool may_move_partners(struct client *client, const struct access_source *source,
			      const struct access_need *need, const Wire__Vm *vm)
{
	size_t n;
	_cleanup_(freep) const Wire__Vm **group =
		affinity_group(source->state, vm, counts_always, &n);

	for (size_t i = 1; i < n; i++) {
		if (access_has_right(source, &client->access, VM_RIGHT_MOVE, group[i]))
			continue;
		log_denial(client, need->verb);
		control_client_refuse(client, "denied", MSG_ACCESS_NOT_FOR_PARTNER, vm->name,
				      group[i]->name, client->peer.name);
		return false;
	}
	return true;
}

bool control_client_meets(struct client *client, const struct access_need *need)
{
	const struct access_source source = control_access_source(client->operator);
	const Wire__Vm *vm = need->vm ? state_vm_named(source.state, need->vm) : NULL;
	const struct access *access = &client->access;

	if (*access->owner_of && !need->is_for_job)
		return vm && strcmp(vm->uuid, access->owner_of) == 0
			       ? control_owner_is_modest(client, need, vm)
			       : refuse_for_vm(client, need);
	if (!need->right || access_role(&source, access) >= need->role ||
	    !has_grant_for_vms(client))
		return control_client_may(client, need->verb, need->role);
	/* A VM of that name may be added, or another renamed, before the change is applied. */
	if (need->vm && !vm) {
		control_client_refuse(client, "no-such", MSG_VM_NO_SUCH,
				      text_valid_name(need->vm, WIRE_NAME_MAX) ? need->vm : "");
		return false;
	}
	if (!access_has_right(&source, access, need->right, vm))
		return vm ? refuse_for_vm(client, need)
			  : control_client_may(client, need->verb, need->role);
	if (vm && need->right == VM_RIGHT_MOVE)
		return may_move_partners(client, &source, need, vm);
	return !vm || control_owner_is_modest(client, need, vm);
}

bool control_client_is_root(struct client *client, const char *verb)
{
	if (client->peer.trusted && client->peer.uid == 0 && !client->access.has_logged_in)
		return true;
	log_denial(client, verb);
	control_client_refuse(client, "denied", MSG_ROLE_NEEDS_ROOT, client->peer.name);
	return false;
}
