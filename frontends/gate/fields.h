/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fields: the rows that describe a query, a body or an answer. One row checks a value, documents
 * it in OpenAPI, and says what it becomes on a command line.
 *
 * A type is one of JSON Schema, "any", or the name of a schema such as "Vm". "T[]" is an array of
 * T, "T{}" an object with values of T, and "A|B" either. "Value" is what gate_text_of() accepts.
 */
#ifndef FRONTENDS_GATE_FIELDS_H
#define FRONTENDS_GATE_FIELDS_H

#include "frontends/gate/call.h"

#define FIELDS(...) (const struct route_field[]){ __VA_ARGS__, { 0 } }

enum field_use {
	AS_OWN,      /* the route's function reads it */
	AS_KEY,      /* a key of the request to the daemon */
	AS_FILTER,   /* a record's field must equal it, or list it */
	AS_WORD,     /* an argument of the command; several for an array */
	AS_OPTION,   /* --target or --target=VALUE; repeated as KEY[=VALUE] for an object */
	AS_REPEATED, /* --target=VALUE for each item of an array */
	AS_SECONDS,  /* --target=VALUEs */
	AS_NEGATION, /* --target if it is false */
	AS_PRESENCE, /* --target if it is given at all */
	AS_PAIRS,    /* arguments KEY=VALUE */
	AS_SECRETS,  /* lines KEY=VALUE on standard input */
};

struct route_field {
	const char *name; /* NULL ends the list */
	const char *type;
	const char *help;
	enum field_use use;
	const char *target; /* the option, or the field of a record; NULL: the same name */
	bool required;
	const char *words; /* the only values of a string, with commas; NULL: any */
};

/* The type of the field with that name; "" if there is none. */
const char *gate_field_type(const struct route_field *fields, const char *name);
/* Refuses unknown, missing and mistyped members. where is "query" or "body". */
int gate_fields_check(struct call *call, const char *where, json_t *object,
		      const struct route_field *fields);

/*
 * A string, number, boolean or array of these as clusterctl takes it, for the caller to free.
 * Other values give NULL, and so does an item with a comma, which would become two items.
 */
char *gate_text_of(const json_t *value);
/* The same, but a number gets a unit if its form in the help is TIME, SIZE or PERCENT. */
char *gate_text_with_unit(const json_t *value, const char *form);

/* These return new JSON Schemas. help may be NULL. */
json_t *gate_type_schema(const char *type, const char *help);
json_t *gate_fields_schema(const struct route_field *fields);

#endif
