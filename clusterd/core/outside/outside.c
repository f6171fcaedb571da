/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/outside/outside.h"

#include <string.h>

static const Wire__Setting *record_at(const struct state *state, int first, int place)
{
	static const Wire__Setting none = WIRE__SETTING__INIT;
	const Wire__Setting *record =
		state_get(state, WIRE__TABLE__TABLE_SETTING, (uint64_t)(first + place));

	return record ? record : &none;
}

const Wire__ApiKey *outside_key(const struct state *state, int place)
{
	return record_at(state, OUTSIDE_KEYS, place)->key;
}

const Wire__Channel *outside_channel(const struct state *state, int place)
{
	return record_at(state, OUTSIDE_CHANNELS, place)->channel;
}

int outside_key_place(const struct state *state, const char *name)
{
	for (int i = 0; i < OUTSIDE_KEYS_MAX; i++) {
		const Wire__ApiKey *key = outside_key(state, i);

		if (name ? key && strcmp(key->name, name) == 0 : !key)
			return i;
	}
	return -1;
}

int outside_channel_place(const struct state *state, const char *name)
{
	for (int i = 0; i < OUTSIDE_CHANNELS_MAX; i++) {
		const Wire__Channel *channel = outside_channel(state, i);

		if (name ? channel && strcmp(channel->name, name) == 0 : !channel)
			return i;
	}
	return -1;
}

const Wire__Grants *outside_grants(const struct state *state)
{
	static const Wire__Grants none = WIRE__GRANTS__INIT;

	return record_at(state, OUTSIDE_GRANTS, 0)->grants ?: &none;
}

const Wire__Acknowledgement *outside_acknowledgement(const struct state *state, int place)
{
	return record_at(state, OUTSIDE_ACKNOWLEDGEMENTS, place)->acknowledgement;
}

int outside_acknowledgement_place(const struct state *state, const char *problem)
{
	for (int i = 0; i < OUTSIDE_ACKNOWLEDGEMENTS_MAX; i++) {
		const Wire__Acknowledgement *one = outside_acknowledgement(state, i);

		if (problem ? one && strcmp(one->problem, problem) == 0 : !one)
			return i;
	}
	return -1;
}

bool outside_has_acknowledgements(const struct state *state)
{
	return state_lower(state, WIRE__TABLE__TABLE_SETTING, OUTSIDE_ACKNOWLEDGEMENTS) !=
	       state_lower(state, WIRE__TABLE__TABLE_SETTING,
			   OUTSIDE_ACKNOWLEDGEMENTS + OUTSIDE_ACKNOWLEDGEMENTS_MAX);
}

const Wire__Outbox *outside_outbox(const struct state *state)
{
	return record_at(state, OUTSIDE_OUTBOX, 0)->outbox;
}

const Wire__Notice *outside_notice(const struct state *state, uint64_t number)
{
	const Wire__Notice *notice =
		record_at(state, OUTSIDE_NOTICES, (int)(number % OUTSIDE_NOTICES_MAX))->notice;

	return notice && notice->number == number ? notice : NULL;
}

bool outside_is_url(const char *text)
{
	const char *host = strncmp(text, "https://", 8) == 0  ? text + 8
			   : strncmp(text, "http://", 7) == 0 ? text + 7
							      : "";
	size_t len = strcspn(host, "/?#");

	for (const char *at = host; *at; at++)
		if ((unsigned char)*at <= ' ' || *at == '\\' || *at == '"')
			return false;
	return len > 0 && !memchr(host, '@', len);
}
