/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/json_text.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>

struct json_text {
	char *out;
	size_t size, len;
};

static inline void put_bytes(struct json_text *text, const char *bytes, size_t n)
{
	if (text->out && text->len + n <= text->size)
		memcpy(text->out + text->len, bytes, n);
	text->len += n;
}

static void put_escape(struct json_text *text, unsigned char byte)
{
	static const char plain[] = "\"\\\b\f\n\r\t", letters[] = "\"\\bfnrt";
	const char *at = memchr(plain, byte, sizeof(plain) - 1);
	char escape[8];

	if (at)
		snprintf(escape, sizeof(escape), "\\%c", letters[at - plain]);
	else
		snprintf(escape, sizeof(escape), "\\u%04X", byte);
	put_bytes(text, escape, strlen(escape));
}

static void put_string(struct json_text *text, const char *string, size_t n)
{
	size_t from = 0;

	put_bytes(text, "\"", 1);
	for (size_t i = 0; i < n; i++) {
		unsigned char byte = (unsigned char)string[i];

		if (byte >= ' ' && byte != '"' && byte != '\\')
			continue;
		put_bytes(text, string + from, i - from);
		put_escape(text, byte);
		from = i + 1;
	}
	put_bytes(text, string + from, n - from);
	put_bytes(text, "\"", 1);
}

static void put_integer(struct json_text *text, json_int_t number)
{
	uint64_t left = number < 0 ? -(uint64_t)number : (uint64_t)number;
	char digits[24];
	size_t at = sizeof(digits);

	do
		digits[--at] = (char)('0' + left % 10);
	while (left /= 10);
	if (number < 0)
		digits[--at] = '-';
	put_bytes(text, digits + at, sizeof(digits) - at);
}

static void put_value(struct json_text *text, json_t *json);

static void put_object(struct json_text *text, json_t *json)
{
	put_bytes(text, "{", 1);
	for (void *at = json_object_iter(json); at;) {
		put_string(text, json_object_iter_key(at), strlen(json_object_iter_key(at)));
		put_bytes(text, ":", 1);
		put_value(text, json_object_iter_value(at));
		at = json_object_iter_next(json, at);
		if (at)
			put_bytes(text, ",", 1);
	}
	put_bytes(text, "}", 1);
}

static void put_array(struct json_text *text, json_t *json)
{
	put_bytes(text, "[", 1);
	for (size_t i = 0; i < json_array_size(json); i++) {
		if (i)
			put_bytes(text, ",", 1);
		put_value(text, json_array_get(json, i));
	}
	put_bytes(text, "]", 1);
}

static void put_value(struct json_text *text, json_t *json)
{
	char real[128];

	switch (json_typeof(json)) {
	case JSON_OBJECT:
		put_object(text, json);
		break;
	case JSON_ARRAY:
		put_array(text, json);
		break;
	case JSON_STRING:
		put_string(text, json_string_value(json), json_string_length(json));
		break;
	case JSON_INTEGER:
		put_integer(text, json_integer_value(json));
		break;
	case JSON_REAL:
		put_bytes(text, real, json_dumpb(json, real, sizeof(real), JSON_ENCODE_ANY));
		break;
	case JSON_TRUE:
		put_bytes(text, "true", 4);
		break;
	case JSON_FALSE:
		put_bytes(text, "false", 5);
		break;
	case JSON_NULL:
		put_bytes(text, "null", 4);
		break;
	}
}

size_t wire_json_text(const json_t *json, char *out, size_t size)
{
	struct json_text text = { .out = out, .size = size };

	if (json)
		put_value(&text, (json_t *)json);
	return text.len;
}
