/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/problem_id.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/digest.h"

static uint64_t add_word(uint64_t digest, const char *word, size_t length)
{
	return digest_add_u64(digest_add(digest, word, length), length);
}

static size_t length_of_form(const char *at, const char *form)
{
	for (size_t i = 0; form[i]; i++)
		if (form[i] == '0' ? !isdigit((unsigned char)at[i]) : at[i] != form[i])
			return 0;
	return isalnum((unsigned char)at[strlen(form)]) ? 0 : strlen(form);
}

/* Returns the length of the date or the duration that begins there, or 0. */
static size_t length_of_time(const char *at)
{
	static const char *const units[] = { " ms", " s", " min", " h", " d", " hour", " hours",
					     " day", " days" };
	size_t digits = strspn(at, "0123456789.");

	for (size_t i = 0; digits && i < ARRAY_SIZE(units); i++)
		if (length_of_form(at + digits, units[i]))
			return digits + strlen(units[i]);
	return length_of_form(at, "0000-00-00 00:00:00");
}

/* Durations grow by themselves, and dates depend on the time zone of the program that asks. */
static uint64_t add_timeless_text(uint64_t digest, const char *at)
{
	while (*(at += strspn(at, " ("))) {
		size_t time = length_of_time(at), word = strcspn(at, " (");

		if (!time)
			digest = add_word(digest, at, word);
		at += time ? time : word;
	}
	return digest;
}

json_t *problem_id_of(const json_t *cause)
{
	const char *key = field_text(cause, "key"), *level = field_text(cause, "level");
	uint64_t digest = add_word(digest_start(), key, strlen(key));
	const json_t *subject;
	size_t i;

	digest = add_word(digest, level, strlen(level));
	json_array_foreach(json_object_get(cause, "subjects"), i, subject)
		digest = add_word(digest, json_string_value(subject), json_string_length(subject));
	digest = add_timeless_text(digest, field_text(cause, "text"));
	return json_sprintf("%08" PRIx32, (uint32_t)digest_finish(digest));
}
