/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Show: answers of the daemon as people read them.
 *
 * A list command asks, and writes either the JSON as it came or a table; which cells make a row
 * is all that differs from one list to the next.
 */
#ifndef CLUSTERCTL_REPORT_SHOW_H
#define CLUSTERCTL_REPORT_SHOW_H

#include "api/sentences.h"
#include "clusterctl/cli/table.h"
#include "clusterctl/client/session.h"

struct show_list {
	const char *verb;
	const char *const *columns;
	unsigned right; /* bit n: column n holds numbers */
	void (*row)(struct table *table, const json_t *record, void *context);
	void *context;
	const char *empty; /* what to say of a list without anything */
	bool undated;      /* its records do not say whether they are old */
};

/* Asks, writes and returns the exit status. If the list is old, stderr says so. */
int show_list(struct ctl *ctl, const struct show_list *list);

/* The same for a list that is there already, which stays the caller's. */
int show_records(struct ctl *ctl, const struct show_list *list, json_t *records);

/* A line "label: value" of a table with two columns. Lines without a value are left out. */
void show_line(struct table *table, const char *label, const char *value);
void show_linef(struct table *table, const char *label, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/*
 * Whether a node, a VM or the status dates from when this node last took part in the cluster; and
 * the line that says so.
 */
bool show_is_old(const json_t *record);
void show_as_of(struct table *table, const json_t *record);
/* The same for all the output that follows, on stderr. */
void show_say_as_of(struct ctl *ctl);

/* "n1", where an operation is carried out, or "n1 -> n2" of a move. The caller frees it. */
char *show_operation_place(const json_t *operation);

/* Lines about what a node, or a VM, has used lately, if that is known. */
void show_node_load(struct table *table, const json_t *node);
void show_vm_load(struct table *table, const json_t *vm);
/* Lines about what a guest says of itself, and about its hangs. */
void show_vm_guest(struct table *table, const json_t *vm);

/* Returns the user, time and reason of a problem's acknowledgement, or "". The caller frees it. */
char *show_acknowledgement(const json_t *problem);

/* The cell with the state of a node. */
void show_node_state(struct table *table, const json_t *node);

/*
 * Texts of an array, or the names of nodes whose ids are in it, with a comma in between; the
 * caller frees them.
 */
char *show_texts(const json_t *array);
char *show_nodes(const json_t *ids, const json_t *nodes);
const char *show_node(json_int_t id, const json_t *nodes);

#endif
