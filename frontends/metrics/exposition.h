/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Exposition: writes samples as Prometheus reads them. A family without samples is left out. */
#ifndef FRONTENDS_METRICS_EXPOSITION_H
#define FRONTENDS_METRICS_EXPOSITION_H

#include <jansson.h>

#include "base/buf.h"

struct exposition {
	struct buf text;
	const char *name, *type, *help; /* of the present family; help is NULL once it is written */
};

/* The unit of a value, which is written as seconds or bytes. */
enum exposition_unit { AS_IS, FROM_MS, FROM_US, FROM_MIB };

/* Names and values of labels, by turns. */
#define LABELS(...) ((const char *const[]){ __VA_ARGS__, NULL })

/* Begins the family clusterd_NAME: a counter if it ends with _total, else a gauge. */
void exposition_family(struct exposition *out, const char *name, const char *help);
/* labels may be NULL. */
void exposition_sample(struct exposition *out, const char *const *labels, json_int_t value,
		       enum exposition_unit unit);
/* A whole family, from {limits_ms, counts, count, sum_ms}. */
void exposition_histogram(struct exposition *out, const char *name, const char *help,
			  const json_t *histogram);

#endif
