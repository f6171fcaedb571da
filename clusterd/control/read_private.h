/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_READ_PRIVATE_H
#define CLUSTERD_CONTROL_READ_PRIVATE_H

/* A question on its way; only for read*.c. */

#include "clusterd/control/feed.h"
#include "clusterd/control/history.h"
#include "clusterd/control/read.h"
#include "clusterd/control/view/view.h"

typedef int read_page_fn(struct read_request *reading, const struct view_source *source,
			 json_t **ret_data, bool *ret_last, struct api_error *ret_refusal);

struct verb {
	const char *name;
	unsigned required, optional;
	read_page_fn *page;
	uint32_t table; /* of a list: its records, and how one of them looks */
	const struct view_table *view;
	json_t *(*make)(const struct view_source *source, const void *record);
	Wire__Survey__Subject subject;	/* of what all nodes are asked */
	bool changes;			/* it loads the nodes, and is logged */
	enum role role;			/* the least that may ask, if more than a reader */
	json_t *(*make_brief)(const struct view_source *source, const void *record);
};

struct read_request {
	const struct verb *verb;
	const struct core *core;	/* during a page */
	struct cluster_query *survey;
	char name[WIRE_NAME_MAX + 1];
	uint64_t operation, after, limit, node;
	bool has_after, follow, has_follow, brief, whole, removed;
	char node_name[WIRE_NAME_MAX + 1];
	json_t *names;			/* a set: only these VMs; NULL: all */
	const struct read_source *source;	/* during a page */
	struct feed_cursor cursor;
	uint64_t look;			/* of the overview, that it waits for */
	json_t *rest;			/* a list that goes out in pages */
	bool begun;
	uint64_t vm;			/* whose history is read */
	bool behind, untrusted;		/* during a page: see struct reading_source */
	uint64_t end_ms;		/* of the page; 0: none */
	uint64_t next;			/* id, position or offset to go on from */
	uint64_t digest;		/* of what is read in parts */
	uint64_t since_ms;		/* when the nodes were asked */
	Wire__Drill *drill;		/* to do that; else NULL */
	Wire__LogAsk *log;		/* to send that; else NULL */
	Wire__ImagesAsk *images;	/* to read these; else NULL */
	uint64_t range_s;
	char *failure;			/* the only one that is asked for; NULL: all */
	json_t *trials;			/* of remedies, which many rows share; or NULL */
	bool is_off;			/* the drained node is assumed to be switched off */
	struct history_query *history;	/* that it waits for; else NULL */
};

/* read_outside.c */
read_page_fn read_maintenance, read_turn, read_versions;
read_page_fn read_rekey;
read_page_fn read_networks, read_switches, read_grants;
read_page_fn read_problems, read_history, read_usage, read_tally, read_keys, read_channels,
	read_outbox, read_notice;
read_page_fn read_acknowledged;

/* read_vm_history.c */
read_page_fn read_vm_history;

/* read_balance.c */
read_page_fn read_balance;

/* read_rehearsal.c */
read_page_fn read_rehearsal;

/* read_survives.c */
read_page_fn read_survives;

/*
 * An item too large for a record loses its largest fields, and says so, unless the client takes it
 * in parts. Returns its size.
 */
size_t read_make_fit(const struct read_request *reading, json_t *item);

#endif
