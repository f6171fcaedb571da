/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Strict: fields of a JSON document that people and other programs write.
 *
 * Nothing is guessed: a field that is missing where it must not be, of another type, out of its
 * limits or not known is a fault. The first one is kept with its place, "vms[3] (web1): …", and
 * all fields that are read afterwards count as missing, so that a reader asks once, in the end.
 * null is missing, too.
 */
#ifndef CLUSTERCTL_PLAN_JSON_STRICT_H
#define CLUSTERCTL_PLAN_JSON_STRICT_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { STRICT_TEXT_SIZE = 400 };

struct json_strict {
	char at[160];			/* what is being read */
	char why[STRICT_TEXT_SIZE];	/* the first fault, clean; "" while there is none */
};

/* A fault at the present place; the first one stays. */
void json_strict_fault(struct json_strict *strict, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* Checks that the value is an object with no other fields than these; the list ends with NULL. */
void json_strict_fields(struct json_strict *strict, const json_t *object,
			const char *const *fields);

/* missing: what it is if it is not there, or null. */
int64_t json_strict_number(struct json_strict *strict, const json_t *object, const char *field,
			   int64_t min, int64_t max, int64_t missing);
/* A number with a fraction, in thousandths; from 0 to max. */
int64_t json_strict_thousandths(struct json_strict *strict, const json_t *object, const char *field,
				int64_t max, int64_t missing);
bool json_strict_true(struct json_strict *strict, const json_t *object, const char *field,
		      bool missing);
/* 64 bits: a number, or "0x1f". */
uint64_t json_strict_mask(struct json_strict *strict, const json_t *object, const char *field);
/* NULL if it is missing, or no text of 1 to 255 bytes without control characters. */
const char *json_strict_text(struct json_strict *strict, const json_t *object, const char *field);
/* The same for a reason in words, which may hold paths and is longer. */
const char *json_strict_sentence(struct json_strict *strict, const json_t *object,
				 const char *field);
/* Which of the words it is; `missing` if it is not there. */
int json_strict_word(struct json_strict *strict, const json_t *object, const char *field,
		     const char *const *words, size_t words_n, int missing);
/* NULL if it is missing, or no array of at most max elements. */
const json_t *json_strict_array(struct json_strict *strict, const json_t *object, const char *field,
				size_t max);
/* The same, and all of them are such texts. */
const json_t *json_strict_texts(struct json_strict *strict, const json_t *object, const char *field,
				size_t max);

#endif
