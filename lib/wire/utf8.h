/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef WIRE_UTF8_H
#define WIRE_UTF8_H

/*
 * Text as it may cross a boundary, and how what comes from elsewhere is made such. It needs nothing
 * of the schema, so that small programs can have it.
 */

#include <stdbool.h>
#include <stddef.h>

/* Clean UTF-8: shortest form, no surrogates, no control characters but, if lines, \n and \t. */
bool wire_text_ok(const char *text, size_t size, bool lines);

/* Length of the longest start of text with at most max bytes that does not cut a character. */
size_t wire_text_fit(const char *text, size_t max);

/* Invalid UTF-8, such as half a character at a cut, becomes blanks; \n and \t stay. */
void wire_text_repair(char *text);
/* The same, and line breaks and tabs become blanks, too. */
void wire_text_line(char *text);

#endif
