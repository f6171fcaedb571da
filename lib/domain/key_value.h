/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_KEY_VALUE_H
#define DOMAIN_KEY_VALUE_H

/* Reads a text of lines KEY = VALUE or KEY: VALUE, as other hypervisors describe guests. */

#include <stdbool.h>
#include <stddef.h>

#include "base/buf.h"
#include "base/cleanup.h"

struct key_value {
	struct line {
		char *key, *value;
		bool is_read;
		char *rest;	/* the parts that nobody has asked for; NULL: it is read whole */
	} *items;
	size_t n;
};

/*
 * Takes apart what stands before the first [section]. Space around keys and values is left out, and
 * so are quotes, comments (#) and lines without the separator.
 */
void key_value_read(const char *text, char separator, struct key_value *ret);
void key_value_free(struct key_value *lines);

/* The value of the first such key, in small letters or large; "" if there is none. */
const char *key_value_get(const struct key_value *lines, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/*
 * The part of that name in a value "a,b=c,d=e" that key_value_get() has given; for NULL the first
 * part. The caller frees it.
 */
char *key_value_part(const struct key_value *lines, const char *value, const char *name);
/* Appends the keys and parts that nobody has asked for. The value of a key may be a secret. */
void key_value_unread(const struct key_value *lines, struct buf *out);
/* Whether that is TRUE, yes, on or 1. */
bool key_value_is_on(const char *value);

#endif
