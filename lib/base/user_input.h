/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Converts values as people type them into the form that base/text.h reads.
 *
 * People know other tools, countries and keyboards: "4 GB", "1,5G", "5min", "on", "[fd00::1]",
 * "52-54-00-12-34-56". base/text.h stays strict, because every version must understand its values,
 * and records hold them. Code that reads values from people converts them here first.
 *
 * Only unambiguous values are converted. Valid values keep their meaning.
 */
#ifndef BASE_USER_INPUT_H
#define BASE_USER_INPUT_H

#include <stdbool.h>
#include <stddef.h>

enum input_kind {
	TYPED_SIZE,    /* "4GB", "4 gib", "1.5G" -> "4G", "1536M"; units are powers of 1024 */
	TYPED_TIME,    /* "5 min", "1h30m", "1.5h" -> "300s", "5400s" */
	TYPED_YES_NO,  /* "on", "True", "1", "enabled" -> "yes", and their opposites -> "no" */
	TYPED_ADDRESS, /* "[fd00::1]", "10.0.0.1/24", "n2.example.com." without what is too much */
	TYPED_MAC,     /* "52-54-00-12-34-56", "5254.0012.3456" -> "52:54:00:12:34:56" */
};

/* The caller frees it. NULL: it is good as it is, or its meaning is unclear. */
char *input_normalize(enum input_kind kind, const char *typed);

/*
 * The advice for a value that is neither good nor can be mended, as a clause: "5 of what? write 5K,
 * 5M or 5G"; NULL: nothing is known about it. Static or in room, which has TYPED_WHY_SIZE bytes.
 */
enum { TYPED_WHY_SIZE = 200 };
const char *input_explain(enum input_kind kind, const char *typed, char room[TYPED_WHY_SIZE]);

/*
 * The same for a number of units, "s", "ms", "MiB", "MiB/s" or "%": in seconds "5min" is "300". The
 * caller frees it. NULL: it is a number, has another unit, or its meaning is unclear.
 */
char *input_in_units(const char *unit, const char *typed);
/* "1Gb/s" where MiB/s are wanted. */
bool input_is_bits(const char *unit, const char *typed);

/*
 * A text file of another system, changed in place: without the mark at its beginning that says that
 * it is UTF-8, and with lines that end as here. Returns its new length.
 */
size_t input_file(char *text, size_t len);

/* Whether two names are of one host. One may have its domain behind it: n2, N2.example.com. */
bool input_same_host(const char *a, const char *b);

#endif
