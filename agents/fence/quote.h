/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef AGENTS_FENCE_QUOTE_H
#define AGENTS_FENCE_QUOTE_H

/* A quote is what a fence agent wrote, made fit for people and logs. */

#include <stddef.h>

/*
 * Text with the values of all lines key=value of the secret replaced by "***", one for what
 * overlaps or touches. The caller frees it.
 */
char *fence_mask(const char *text, size_t len, const void *secret, size_t secret_len);

/* Skips the "2026-01-31 10:20:30,456 " with which agents begin a line. */
const char *fence_skip_time(const char *line);

/*
 * The last line of a text with content; if that only points to the agent's help, the line above.
 * Cuts the text behind it; "" if there is none.
 */
const char *fence_last_line(char *text);

enum {
	FENCE_OUTPUT_MAX = 16 * 1024, /* bytes of what an agent writes that are kept */
	FENCE_QUOTE_MAX = 300,        /* and of that in a text of ours */
};

/*
 * An agent's output, for people: its last line, in ASCII, without what is in the secret. The caller
 * frees it.
 */
char *fence_quote(const char *text, size_t len, const void *secret, size_t secret_len);

#endif
