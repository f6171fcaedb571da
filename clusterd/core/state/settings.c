/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/state/settings.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/spelling.h"
#include "base/text.h"
#include "messages/backup.h"
#include "messages/cluster.h"
#include "wire/limits.h"

enum { PART_MIN = 4 };			/* letters by which a setting can be known */

const struct setting settings[] = {
#define WORDS(...) (const char *const[]){ __VA_ARGS__, NULL }
#define SETTING(name, ...) { __VA_ARGS__ },
#include "clusterd/core/state/settings.def"
#undef SETTING
#undef WORDS
};
const size_t settings_n = sizeof(settings) / sizeof(settings[0]);

const struct setting *setting_named(const char *name, uint64_t *ret_id)
{
	for (size_t i = 0; i < settings_n; i++)
		if (strcmp(settings[i].name, name) == 0) {
			if (ret_id)
				*ret_id = i + 1;
			return &settings[i];
		}
	return NULL;
}

bool setting_is_there(const struct setting *setting, uint32_t level)
{
	return setting->level <= level;
}

bool setting_is_public(const struct setting *setting, uint32_t level)
{
	return setting_is_there(setting, level) && setting->kind != SETTING_INTERNAL;
}

/* "max_downtime": the only one that has this in its name. */
static const struct setting *setting_with(const char *part, uint32_t level)
{
	const struct setting *found = NULL;

	for (size_t i = 0; strlen(part) >= PART_MIN && i < settings_n; i++)
		if (setting_is_public(&settings[i], level) && strstr(settings[i].name, part)) {
			if (found)
				return NULL;
			found = &settings[i];
		}
	return found;
}

const struct setting *setting_near(const char *name, uint32_t level)
{
	const char *names[sizeof(settings) / sizeof(settings[0])], *near;
	size_t n = 0;

	for (size_t i = 0; i < settings_n; i++)
		if (setting_is_public(&settings[i], level))
			names[n++] = settings[i].name;
	near = spelling_word(name, names, n);
	return near ? setting_named(near, NULL) : setting_with(name, level);
}

static void say_word(const struct setting *setting, const char *value, const char *const *words,
		     size_t words_n, char *ret_why, size_t size)
{
	const char *near = spelling_word(value, words, words_n);
	_cleanup_(buf_free) struct buf all = { 0 };

	spelling_list(words, words_n, &all);
	if (near)
		snprintf(ret_why, size, MSG_CLUSTER_WORD_NEAR, setting->name, buf_str(&all), value,
			 near);
	else
		snprintf(ret_why, size, MSG_CLUSTER_WORD_UNKNOWN, setting->name, buf_str(&all),
			 value);
}

static int check_bool(const struct setting *setting, const char *value, char *ret_why, size_t size)
{
	static const char *const words[] = { "yes", "no" };
	bool yes;

	if (text_parse_bool(value, &yes) == 0)
		return 0;
	say_word(setting, value, words, ARRAY_SIZE(words), ret_why, size);
	return -EINVAL;
}

static int check_word(const struct setting *setting, const char *value, char *ret_why, size_t size)
{
	size_t n = 0;

	for (; setting->words[n]; n++)
		if (strcmp(value, setting->words[n]) == 0)
			return 0;
	say_word(setting, value, setting->words, n, ret_why, size);
	return -EINVAL;
}

static int check_uri(const char *value, char *ret_why, size_t size)
{
	const char *hole = strstr(value, "%s");

	if (strstr(value, "://") && hole && !strchr(hole + 1, '%') &&
	    strchr(value, '%') == hole && strlen(value) <= 200)
		return 0;
	snprintf(ret_why, size, MSG_SETTING_NO_URI, value);
	return -EINVAL;
}

static int check_network(const struct setting *setting, const char *value, char *ret_why,
			 size_t size)
{
	if (!*value || text_valid_network(value))
		return 0;
	snprintf(ret_why, size, MSG_SETTING_NO_NETWORK, setting->name, value);
	return -EINVAL;
}

/* No path, for a client must not choose what nodes run as root. */
static int check_program(const struct setting *setting, const char *value, char *ret_why,
			 size_t size)
{
	if (!*value || text_valid_name(value, WIRE_NAME_MAX))
		return 0;
	snprintf(ret_why, size, MSG_BACKUP_SETTING_NO_PROGRAM, setting->name, value);
	return -EINVAL;
}

uint64_t setting_number(const char *value)
{
	uint64_t number;
	bool yes;

	if (text_parse_uint(value, 0, UINT64_MAX, &number) == 0)
		return number;
	return text_parse_bool(value, &yes) == 0 && yes;
}

int setting_check(const struct setting *setting, const char *value, char *ret_why, size_t size)
{
	uint64_t number;

	switch (setting->kind) {
	case SETTING_URI:
		return check_uri(value, ret_why, size);
	case SETTING_BOOL:
		return check_bool(setting, value, ret_why, size);
	case SETTING_WORD:
		return check_word(setting, value, ret_why, size);
	case SETTING_NETWORK:
		return check_network(setting, value, ret_why, size);
	case SETTING_PROGRAM:
		return check_program(setting, value, ret_why, size);
	/* The proposer checks these three, and their reader bears any text. */
	case SETTING_SCHEDULE:
	case SETTING_RETENTION:
	case SETTING_VOLUME:
	case SETTING_INTERNAL:
		return 0;
	case SETTING_NUMBER:
		if (text_parse_uint(value, setting->min, setting->max, &number) == 0)
			return 0;
		snprintf(ret_why, size, MSG_SETTING_NO_NUMBER, setting->name,
			 (unsigned long long)setting->min, (unsigned long long)setting->max,
			 *setting->unit ? " " : "", setting->unit, value);
		return -EINVAL;
	}
	return -EINVAL;
}
