/* SPDX-License-Identifier: GPL-2.0-or-later */
/* JSON for tests, written with ' in place of ". */
#ifndef TESTS_UNIT_FRONTENDS_METRICS_QUOTED_JSON_H
#define TESTS_UNIT_FRONTENDS_METRICS_QUOTED_JSON_H

#include <assert.h>
#include <jansson.h>

#include "base/cleanup.h"
#include "base/mem.h"

static inline json_t *quoted_json(const char *text)
{
	_cleanup_(freep) char *copy = mem_strdup(text);
	json_t *json;

	for (char *at = copy; *at; at++)
		if (*at == '\'')
			*at = '"';
	json = json_loads(copy, 0, NULL);
	assert(json);
	return json;
}

#endif
