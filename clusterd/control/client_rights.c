/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides what a client may do, and refuses and logs what it may not. */
#include "clusterd/control/private.h"

#include "clusterd/log.h"
#include "messages/cluster.h"
#include "messages/outside.h"
#include "process/clock.h"

enum { DENIAL_US = 6000000, DENIALS_AT_ONCE = 10 };	/* so ten a minute get into the log */

enum role control_client_role(const struct client *client)
{
	const struct access *access = &client->access;
	enum role role = client->peer.trusted ? ROLE_ADMINISTRATOR : access->of_groups;

	if (*access->key) {
		const Wire__ApiKey *key = access_find_key(core_state(client->operator->core),
							  access->key, clock_wall_ms());

		role = key ? (enum role)key->role : ROLE_NONE;
	} else if (role == ROLE_NONE && client->operator->config.read_all) {
		role = ROLE_READER;
	}
	return access->limit && access->limit < role ? access->limit : role;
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

bool control_client_may(struct client *client, const char *verb, enum role needed)
{
	enum role role = control_client_role(client);
	const char *user = client->peer.name;

	if (role >= needed)
		return true;
	log_denial(client, verb);
	if (*client->access.key && role == ROLE_NONE)
		control_client_refuse(client, "denied", MSG_KEY_REFUSED);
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

bool control_client_is_root(struct client *client, const char *verb)
{
	if (client->peer.trusted && client->peer.uid == 0 && !client->access.has_logged_in)
		return true;
	log_denial(client, verb);
	control_client_refuse(client, "denied", MSG_ROLE_NEEDS_ROOT, client->peer.name);
	return false;
}
