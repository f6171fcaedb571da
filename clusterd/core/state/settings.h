/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_STATE_SETTINGS_H
#define CLUSTERD_CORE_STATE_SETTINGS_H

/*
 * The settings of a cluster: one table of what can be set, with default and limits. Values
 * live in the replicated state; this says what they mean.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum setting_id {
#define SETTING(name, ...) SET_##name,
#include "clusterd/core/state/settings.def"
#undef SETTING
	SETTINGS
};

enum setting_kind {
	SETTING_NUMBER, SETTING_BOOL, SETTING_URI, SETTING_WORD, SETTING_NETWORK, SETTING_PROGRAM,
	SETTING_SCHEDULE, SETTING_RETENTION, SETTING_VOLUME,
	SETTING_INTERNAL,		/* a text that the cluster keeps for itself */
};

struct setting {
	const char *name;
	enum setting_kind kind;
	const char *value;		/* the default */
	uint64_t min, max;		/* of a number */
	const char *unit;
	const char *help;
	uint32_t level;			/* feature level from which on it is there; 0 = always */
	const char *const *words;	/* of a word, NULL after the last */
};

extern const struct setting settings[];
extern const size_t settings_n;

/* NULL if there is no such setting. Its id in the table of records is its position + 1. */
const struct setting *setting_named(const char *name, uint64_t *ret_id);
/* The value as a number: a bool is 0 or 1, and what is neither is 0. */
uint64_t setting_number(const char *value);
/* Is the setting there at a feature level? Below, it has its default, and cannot be set. */
bool setting_is_there(const struct setting *setting, uint32_t level);
/* Do administrators see and set it at that level? */
bool setting_is_public(const struct setting *setting, uint32_t level);
/* The public setting of that level that a misspelt or partial name probably means; NULL: none. */
const struct setting *setting_near(const char *name, uint32_t level);
/* 0, or -EINVAL and a sentence. */
int setting_check(const struct setting *setting, const char *value, char *ret_why, size_t size);

#endif
