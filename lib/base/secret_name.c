/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/secret_name.h"

#include <string.h>
#include <strings.h>

#include "base/cleanup.h"

static bool name_is_one_of(const char *name, size_t len, const char *const *words, size_t words_n)
{
	for (size_t i = 0; i < words_n; i++)
		if (strlen(words[i]) == len && strncasecmp(name, words[i], len) == 0)
			return true;
	return false;
}

static bool name_contains(const char *name, size_t len, const char *part)
{
	size_t part_len = strlen(part);

	for (size_t i = 0; i + part_len <= len; i++)
		if (strncasecmp(name + i, part, part_len) == 0)
			return true;
	return false;
}

static bool name_ends_with(const char *name, size_t len, const char *end)
{
	size_t end_len = strlen(end);

	return len >= end_len && strncasecmp(name + len - end_len, end, end_len) == 0;
}

bool secret_name(const char *name, size_t len)
{
	static const char *const whole[] = { "pass", "pwd", "pw",  "kg", "hexadecimal_kg",
					     "hexadecimal-kg", "psk", "key", "pin" };
	static const char *const parts[] = { "passw",   "passphrase", "secret",  "token",
					     "api_key", "apikey",     "api-key", "private_key",
					     "private-key", "community" };

	if (name_ends_with(name, len, "_script") || name_ends_with(name, len, "-script") ||
	    name_ends_with(name, len, "_file") || name_ends_with(name, len, "-file"))
		return false;
	if (name_is_one_of(name, len, whole, ARRAY_SIZE(whole)))
		return true;
	for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
		if (name_contains(name, len, parts[i]))
			return true;
	return false;
}
