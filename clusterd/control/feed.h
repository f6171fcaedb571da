/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_FEED_H
#define CLUSTERD_CONTROL_FEED_H

/*
 * A feed keeps records as JSON text, each with the version at which it last changed. Any number of
 * readers follow it at their own pace, at the cost of a copy; a slow one skips what is outdated.
 */

#include <stdbool.h>

#include <jansson.h>

#include "base/buf.h"
#include "base/idmap.h"

/* In the order in which a reader gets them. */
enum feed_table {
	FEED_STATUS, FEED_NODES, FEED_VMS, FEED_VOLUMES, FEED_PROGRESS, FEED_PROBLEMS, FEED_LOOK,
	FEED_TABLES
};

/* { 0 } is empty. */
struct feed {
	struct idmap tables[FEED_TABLES];
	uint64_t version;
	uint64_t forgotten;	/* the version of the last removal that is no longer kept */
};

/* { 0 } has read nothing. */
struct feed_cursor {
	uint64_t since, until;	/* it has all up to a version, and is on its way to another */
	unsigned table;
	uint64_t id;
};

/* Borrows the record, which is a change only if its text differs. */
void feed_put(struct feed *feed, enum feed_table table, uint64_t id, const json_t *record);
/* The record stays as it is. */
void feed_keep(struct feed *feed, enum feed_table table, uint64_t id);
/* Removes the records that were neither put nor kept since the last time. */
void feed_sweep(struct feed *feed, enum feed_table table, uint64_t now_ms);
/* Readers that are on their way get -ESTALE. */
void feed_clear(struct feed *feed);

/*
 * Writes an array of changes to an empty out, of at most max bytes. 1: more follow; 0: these are
 * the last for now; -EAGAIN: there are none; -ESTALE: the reader has missed a removal.
 */
int feed_read(const struct feed *feed, struct feed_cursor *cursor, size_t max, struct buf *out);

#endif
