/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_OUTSIDE_OUTSIDE_H
#define CLUSTERD_CORE_OUTSIDE_OUTSIDE_H

/*
 * Records for the world outside: the keys of programs, the grants of roles, the channels by which
 * people are told, the messages that wait for these, and the warnings that people have
 * acknowledged. They lie in the table of settings, far above the ids of those: a store with another
 * table could not be opened by the version before.
 *
 * A notice is committed before it is sent, and each channel's progress after that. So a new leader
 * loses none, and repeats only the one that was being sent.
 */

#include "clusterd/core/state/state.h"

enum {
	OUTSIDE_KEYS = 10000,		OUTSIDE_KEYS_MAX = 64,
	OUTSIDE_CHANNELS = 11000,	OUTSIDE_CHANNELS_MAX = 16,
	OUTSIDE_OUTBOX = 12000,
	OUTSIDE_NOTICES = 13000,	OUTSIDE_NOTICES_MAX = 256,	/* a ring, by number */
	OUTSIDE_GRANTS = 20000,
	/* The status lists up to 20 problems of a kind, so these can never hide all of them. */
	OUTSIDE_ACKNOWLEDGEMENTS = 82000, OUTSIDE_ACKNOWLEDGEMENTS_MAX = 16,
};

/* By their place, from 0 to below the limit; NULL: it is free. */
const Wire__ApiKey *outside_key(const struct state *state, int place);
const Wire__Channel *outside_channel(const struct state *state, int place);
const Wire__Acknowledgement *outside_acknowledgement(const struct state *state, int place);
/* The place of the one with that name, or for NULL a free one; -1: there is none. */
int outside_key_place(const struct state *state, const char *name);
int outside_channel_place(const struct state *state, const char *name);
int outside_acknowledgement_place(const struct state *state, const char *problem);
bool outside_has_acknowledgements(const struct state *state);

/* The roles that have been granted. It is never NULL. */
const Wire__Grants *outside_grants(const struct state *state);

/* NULL while there is no channel. */
const Wire__Outbox *outside_outbox(const struct state *state);
const Wire__Notice *outside_notice(const struct state *state, uint64_t number);

/* An address of the web that holds no password. */
bool outside_is_url(const char *text);

#endif
