/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the known word that is closest to a mistyped one.
 *
 * The distance counts inserted, dropped, changed and swapped letters (Damerau-Levenshtein, optimal
 * string alignment). A word is suggested only if at most a third of the letters differ, or one
 * letter of a short word.
 */
#ifndef BASE_SPELLING_H
#define BASE_SPELLING_H

#include "base/buf.h"

#include <stddef.h>

enum { NEAREST_WORD_MAX = 64 }; /* longer words are never near to anything */

/* How many edits lead from a to b; NEAREST_WORD_MAX where one of them is longer than that. */
size_t spelling_distance(const char *a, const char *b);

/* The word next to what was typed; of equals the first. NULL if none is near enough. */
const char *spelling_word(const char *typed, const char *const *words, size_t words_n);

/* Appends "high, medium or low". */
void spelling_list(const char *const *words, size_t words_n, struct buf *out);

/*
 * Appends what is wrong with a word that must be one of a few: "priority is high, medium or low,
 * not 'hihg'; did you mean 'high'?"
 */
void spelling_explain(const char *what, const char *typed, const char *const *words, size_t words_n,
		      struct buf *out);

#endif
