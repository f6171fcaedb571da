/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/plan/json_strict.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/spelling.h"
#include "wire/utf8.h"

enum { TEXT_MAX = 255, SENTENCE_MAX = 2000, SHOWN_MAX = 64 };

void json_strict_fault(struct json_strict *strict, const char *format, ...)
{
	int len;
	va_list args;

	if (*strict->why)
		return;
	len = snprintf(strict->why, sizeof(strict->why), "%s%s", strict->at,
		       *strict->at ? ": " : "");
	va_start(args, format);
	vsnprintf(strict->why + len, sizeof(strict->why) - (size_t)len, format, args);
	va_end(args);
	/* The message quotes the document, and is cut if it is long. */
	wire_text_line(strict->why);
}

static size_t count_words(const char *const *words)
{
	size_t n = 0;

	while (words[n])
		n++;
	return n;
}

/* "memory" is memory_mib. */
static const char *longer_one(const char *name, const char *const *fields)
{
	while (*fields && strncmp(*fields, name, strlen(name)) != 0)
		fields++;
	return *name ? *fields : NULL;
}

static void explain_field(struct json_strict *strict, const char *name, const char *const *fields)
{
	const char *suggested = spelling_word(name, fields, count_words(fields));

	if (!suggested)
		suggested = longer_one(name, fields);
	if (suggested)
		json_strict_fault(strict, "unknown field '%.64s'; did you mean '%s'?", name,
				  suggested);
	else
		json_strict_fault(strict, "unknown field '%.64s'", name);
}

void json_strict_fields(struct json_strict *strict, const json_t *object, const char *const *fields)
{
	const char *name;
	json_t *value;
	size_t i;

	if (!json_is_object(object))
		json_strict_fault(strict, "expected an object, {…}");
	json_object_foreach((json_t *)object, name, value) {
		for (i = 0; fields[i] && strcmp(fields[i], name) != 0; i++)
			;
		if (!fields[i])
			explain_field(strict, name, fields);
	}
}

/* NULL: it is as if it were missing. */
static const json_t *strict_field_value(const struct json_strict *strict, const json_t *object,
					const char *field)
{
	const json_t *value = json_object_get(object, field);

	return *strict->why || json_is_null(value) ? NULL : value;
}

/* A value as it stands in the document, or its beginning; the caller frees it. */
static char *value_excerpt(const json_t *value)
{
	_cleanup_(freep) char *text = json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT |
							JSON_REAL_PRECISION(6));
	size_t fit = text ? wire_text_fit(text, SHOWN_MAX) : 0;

	return mem_printf("%.*s%s", (int)fit, text ? text : "", text && text[fit] ? "…" : "");
}

int64_t json_strict_number(struct json_strict *strict, const json_t *object, const char *field,
			   int64_t min, int64_t max, int64_t missing)
{
	const json_t *value = strict_field_value(strict, object, field);
	json_int_t number = json_integer_value(value);
	_cleanup_(freep) char *is = NULL;

	if (!value)
		return missing;
	if (json_is_integer(value) && number >= min && number <= max)
		return number;
	is = value_excerpt(value);
	json_strict_fault(strict,
			  "%s must be a whole number from %" PRId64 " to %" PRId64 ", not %s",
			  field, min, max, is);
	return missing;
}

int64_t json_strict_thousandths(struct json_strict *strict, const json_t *object, const char *field,
				int64_t max, int64_t missing)
{
	const json_t *value = strict_field_value(strict, object, field);
	double number = json_number_value(value);
	_cleanup_(freep) char *is = NULL;

	if (!value)
		return missing;
	if (json_is_number(value) && number >= 0 && number <= (double)max)
		return (int64_t)(number * 1000 + 0.5);
	is = value_excerpt(value);
	json_strict_fault(strict,
			  "%s must be a number from 0 to %" PRId64 ", not %s", field, max, is);
	return missing;
}

bool json_strict_true(struct json_strict *strict, const json_t *object, const char *field,
		      bool missing)
{
	const json_t *value = strict_field_value(strict, object, field);
	_cleanup_(freep) char *is = NULL;

	if (!value || json_is_boolean(value))
		return value ? json_is_true(value) : missing;
	is = value_excerpt(value);
	json_strict_fault(strict, "%s must be true or false, not %s", field, is);
	return missing;
}

uint64_t json_strict_mask(struct json_strict *strict, const json_t *object, const char *field)
{
	const json_t *value = strict_field_value(strict, object, field);
	const char *text = json_string_value(value);
	_cleanup_(freep) char *is = NULL;

	if (!value)
		return 0;
	if (json_is_integer(value) && json_integer_value(value) >= 0)
		return (uint64_t)json_integer_value(value);
	if (text && strncmp(text, "0x", 2) == 0 && text[2] && strlen(text) <= 18 &&
	    text[2 + strspn(text + 2, "0123456789abcdefABCDEF")] == '\0')
		return strtoull(text, NULL, 16);
	is = value_excerpt(value);
	json_strict_fault(strict, "%s must be a mask of up to 64 bits, like 31 or \"0x1f\", not %s",
			  field, is);
	return 0;
}

static bool check_text(struct json_strict *strict, const json_t *value, const char *field, int max)
{
	size_t len = json_string_length(value);
	_cleanup_(freep) char *is = NULL;

	if (json_is_string(value) && len >= 1 && len <= (size_t)max &&
	    wire_text_ok(json_string_value(value), len, false))
		return true;
	is = value_excerpt(value);
	json_strict_fault(strict,
			  "%s: %s is not a string of 1 to %d bytes without control characters",
			  field, is, max);
	return false;
}

const char *json_strict_text(struct json_strict *strict, const json_t *object, const char *field)
{
	const json_t *value = strict_field_value(strict, object, field);

	return value && check_text(strict, value, field, TEXT_MAX) ? json_string_value(value)
								   : NULL;
}

const char *json_strict_sentence(struct json_strict *strict, const json_t *object,
				 const char *field)
{
	const json_t *value = strict_field_value(strict, object, field);

	return value && check_text(strict, value, field, SENTENCE_MAX) ? json_string_value(value)
								       : NULL;
}

int json_strict_word(struct json_strict *strict, const json_t *object, const char *field,
		     const char *const *words, size_t words_n, int missing)
{
	const json_t *value = strict_field_value(strict, object, field);
	const char *text = json_string_value(value);
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(freep) char *is = NULL;

	if (!value)
		return missing;
	for (size_t i = 0; i < words_n && text; i++)
		if (strcmp(words[i], text) == 0)
			return (int)i;
	is = value_excerpt(value);
	spelling_explain(field, text ? text : is, words, words_n, &why);
	json_strict_fault(strict, "%s", buf_str(&why));
	return missing;
}

const json_t *json_strict_array(struct json_strict *strict, const json_t *object, const char *field,
				size_t max)
{
	const json_t *value = strict_field_value(strict, object, field);

	if (!value)
		return NULL;
	if (json_is_array(value) && json_array_size(value) <= max)
		return value;
	if (json_is_array(value))
		json_strict_fault(strict, "%s has %zu elements, but the maximum is %zu", field,
				  json_array_size(value), max);
	else
		json_strict_fault(strict, "%s must be a list, […]", field);
	return NULL;
}

const json_t *json_strict_texts(struct json_strict *strict, const json_t *object, const char *field,
				size_t max)
{
	const json_t *list = json_strict_array(strict, object, field, max), *value;
	size_t i;

	json_array_foreach(list, i, value)
		if (!check_text(strict, value, field, TEXT_MAX))
			return NULL;
	return list;
}
