/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The keys of programs (outside.h). */
#include <string.h>

#include "base/text.h"
#include "clusterd/core/outside/outside.h"
#include "clusterd/core/state/apply_context.h"
#include "messages/outside.h"
#include "wire/json.h"
#include "wire/limits.h"

#define REFUSED(code, ...) (apply_refuse(apply, WIRE__VERDICT__CODE__##code, __VA_ARGS__), false)

enum { SUM_DIGITS = 64 };

static bool key_may_be_added(struct apply *apply, const Wire__ApiKey *key)
{
	if (!text_valid_name(key->name, WIRE_NAME_MAX))
		return REFUSED(INVALID, MSG_OUTSIDE_NAME_INVALID, key->name);
	if (outside_key_place(apply->state, key->name) >= 0)
		return REFUSED(EXISTS, MSG_KEY_EXISTS, key->name);
	if (key->role < WIRE__API_KEY__ROLE__READER ||
	    key->role > WIRE__API_KEY__ROLE__ADMINISTRATOR || strlen(key->sha256) != SUM_DIGITS ||
	    strspn(key->sha256, "0123456789abcdef") != SUM_DIGITS ||
	    key->until_ms <= apply->command->time_ms)
		return REFUSED(INVALID, MSG_KEY_INCOMPLETE);
	for (size_t i = 0; i < key->n_networks; i++)
		if (!text_valid_network(key->networks[i]))
			return REFUSED(INVALID, MSG_KEY_NETWORK_INVALID, key->networks[i]);
	return outside_key_place(apply->state, NULL) >= 0 ||
	       REFUSED(LIMIT, MSG_KEY_TOO_MANY, OUTSIDE_KEYS_MAX);
}

static void key_add(struct apply *apply, Wire__ApiKey key)
{
	Wire__Setting record = WIRE__SETTING__INIT;
	char role[20];

	key.added_ms = apply->command->time_ms;
	key.who = apply->command->who;
	record.id = (uint64_t)(OUTSIDE_KEYS + outside_key_place(apply->state, NULL));
	record.key = &key;
	apply_put(apply, &record);
	apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster", MSG_KEY_ADDED, key.name,
		    wire_enum_word(&wire__api_key__role__descriptor, (int)key.role, role,
				   sizeof(role)), key.who);
}

static void key_remove(struct apply *apply, const char *name)
{
	int place = outside_key_place(apply->state, name);

	if (place < 0) {
		apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_KEY_NO_SUCH, name);
		return;
	}
	state_del(apply->state, WIRE__TABLE__TABLE_SETTING, (uint64_t)(OUTSIDE_KEYS + place),
		  apply->update);
	apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster", MSG_KEY_REMOVED, name,
		    apply->command->who);
	apply_grants_drop_key(apply, name);
}

void apply_key_set(struct apply *apply)
{
	const Wire__KeySet *set = apply->command->key_set;

	if (!set->key)
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_KEY_INCOMPLETE);
	else if (set->remove)
		key_remove(apply, set->key->name);
	else if (key_may_be_added(apply, set->key))
		key_add(apply, *set->key);
}
