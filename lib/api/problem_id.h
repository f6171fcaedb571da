/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The id of a problem, by which it is acknowledged (health.h). */
#ifndef API_PROBLEM_ID_H
#define API_PROBLEM_ID_H

#include <jansson.h>

/* Returns eight hex digits for a cause with "key", "level", "subjects" and "text". */
json_t *problem_id_of(const json_t *cause);

#endif
