/* SPDX-License-Identifier: GPL-2.0-or-later */
/* age_store CLUSTER.DB START: ages the store of a daemon that is down (tests/trace/age.h). */
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/text.h"
#include "clusterd/store/write.h"
#include "tests/trace/age.h"

static void need(bool is_done, const char *what)
{
	if (is_done)
		return;
	fprintf(stderr, "age_store: %s has failed\n", what);
	exit(1);
}

static void write_to_store(void *writer, const struct persist *persist)
{
	need(store_writer_persist(writer, persist) == SQLITE_OK, "a write");
}

int main(int argc, char **argv)
{
	struct store_writer *writer = NULL;
	sqlite3_stmt *cluster = NULL;
	uint64_t start = 0;
	sqlite3 *db = NULL;
	const void *record;

	need(argc == 3 && text_parse_uint(argv[2], 1, INT64_MAX, &start) == 0, "the command line");
	need(sqlite3_open_v2(argv[1], &db, SQLITE_OPEN_READWRITE, NULL) == SQLITE_OK &&
	     sqlite3_exec(db, "PRAGMA locking_mode = EXCLUSIVE; BEGIN", NULL, NULL, NULL) == 0 &&
	     store_writer_new(db, &writer) == 0, "opening the store");
	need(sqlite3_prepare_v2(db, "SELECT record FROM cluster", -1, &cluster, NULL) == 0 &&
	     sqlite3_step(cluster) == SQLITE_ROW, "reading the cluster's record");
	record = sqlite3_column_blob(cluster, 0);
	age_store(record, (size_t)sqlite3_column_bytes(cluster, 0), start, write_to_store, writer);
	sqlite3_finalize(cluster);
	need(store_writer_seal(writer) == SQLITE_OK &&
	     sqlite3_exec(db, "COMMIT", NULL, NULL, NULL) == SQLITE_OK, "the commit");
	store_writer_free(writer);
	return sqlite3_close(db) != SQLITE_OK;
}
