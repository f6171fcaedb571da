/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef AGENTS_COMMON_EXCERPT_H
#define AGENTS_COMMON_EXCERPT_H

/*
 * An excerpt has lines from a log that anybody may have written to. They are cut to their limit,
 * and each byte that is no printable ASCII becomes '?', so that they stay text wherever they go.
 */

#include <stddef.h>

#include "wire/schema.pb-c.h"

/* Adds a line, and drops the oldest one if there are more than max. */
void excerpt_add(Wire__Excerpt *excerpt, const char *line, size_t max);
/* Sets a text field of a message to a line that is cleaned in the same way. */
void excerpt_set(char **field, const char *line);

#endif
