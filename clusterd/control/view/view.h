/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_VIEW_VIEW_H
#define CLUSTERD_CONTROL_VIEW_VIEW_H

/*
 * The public view: records as JSON, as operators see them. Each kind of record has a table with a
 * row for each field, in view_*.c, and only what has a row gets out. doc/operator.md has the same
 * rows: tools/fill_fields writes them there. All of it is a pure function of the state.
 */

#include <stdbool.h>

#include <jansson.h>
#include <protobuf-c/protobuf-c.h>

#include "clusterd/control/derived_state.h"

/* The JSON type of a value. */
enum view_type {
	TEXT,
	TEXTS, /* an array of them */
	WORD,  /* one of those that the schema has */
	ID,    /* a text, "0x…": not for arithmetic */
	NUMBER,
	NUMBERS,
	BOOLEAN,
	OBJECT, /* or null */
	OBJECTS,
	NODE_NAME, /* a text, made of the id that the record has */
};

/* A record on its way into JSON. */
struct view {
	const struct view_source *source;
	const void *record;
	const struct view *whole; /* the record that has this one in it; NULL: none */
};

struct view_field {
	const char *name; /* in JSON; NULL ends the table */
	enum view_type type;
	const char *meaning; /* for people; NULL: the row is in view_table.like */
	/* Derives the value, or returns NULL to leave it out; NULL: the record has the value. */
	json_t *(*make)(const struct view *view);
	const struct view_table *of; /* the fields of an object */
	const char *from;            /* the record's name for the field; NULL: the same */
};

struct view_table {
	const char *title;                        /* its heading in doc/operator.md */
	const ProtobufCMessageDescriptor *record; /* NULL: a function makes the whole object */
	const struct view_field *fields;
	/* Internal fields. The first release showed them, so they stay; NULL: none. */
	const struct view_field *internal;
	const struct view_table *like;
};

#define VIEW_AS_OF                                                                                 \
	{ "current", BOOLEAN, "whether this state is current, which requires a quorum", \
	  view_current },                                                                          \
	{                                                                                          \
		"as_of_ms", NUMBER, "if not, the time of the state that is shown; 0: unknown",     \
			view_as_of                                                                 \
	}

extern const struct view_table view_survival;
extern const struct view_table view_status_table, view_node, view_node_brief, view_vm, view_volume,
	view_fence, view_setting, view_operation, view_progress, view_event, view_incident,
	view_validation, view_answer, view_cpu, view_reach, view_peer, view_site_vm,
	view_status_watched, view_node_watched, view_volume_watched, view_vm_watched, view_key,
	view_grant,
	view_channel, view_maintenance, view_soak, view_balance, view_balance_pause;

/* The pause of the balancer, or JSON null. */
json_t *view_balance_pause_json(const struct view_source *source);
json_t *view_status(const struct view_source *source);
json_t *view_status_brief(const struct view_source *source);
json_t *view_make(const struct view_table *table, const struct view_source *source,
		  const void *record);
/* The same for a part of a record; null without one. */
json_t *view_part(const struct view_table *table, const struct view *whole, const void *part);

/* The row of a field, in the table that says what it means; one without a name: there is none. */
const struct view_field *view_find(const struct view_table *table, const char *name);

/* For functions that make a whole object. */
void view_set_text(json_t *object, const char *name, const char *text);
void view_set_number(json_t *object, const char *name, uint64_t number);
void view_set_bool(json_t *object, const char *name, bool yes);

/* For view_field.make. */
json_t *view_text(const char *text);
json_t *view_number(uint64_t number);
/* Left out: the caller adds the field. */
json_t *view_added(const struct view *view);
json_t *view_current(const struct view *view);
json_t *view_as_of(const struct view *view);

#endif
