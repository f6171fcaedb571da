/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Schemas: the named JSON Schemas of the OpenAPI document. */
#ifndef FRONTENDS_GATE_SCHEMAS_H
#define FRONTENDS_GATE_SCHEMAS_H

#include <jansson.h>

/* The schemas of the daemon's records, as JSON. tools/make_schemas writes them at build time. */
extern const char gate_record_schemas[];

/* A new object with all schemas, by name. */
json_t *gate_schemas(void);

#endif
