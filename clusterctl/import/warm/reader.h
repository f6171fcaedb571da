/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reader: the program that clusterctl runs at a guest's old home (reader.py), and the talk with it.
 *
 *	describe	the guest's description, whether it is off, and whether it is barred
 *	bar, unbar	keeps it from starting there, and lets it again
 *	look		the size of a disk, and how much of it is data
 *	open		begins a pass over a disk; if changes are tracked, a byte for each block
 *			follows, which is 1 for a changed one
 *	compare		takes blocks with the SHA-256 of their copies, "" for zeros; answers with
 *			each block that differs, without bytes for zeros, and at last with "read"
 *	close		ends the pass; "since" is what the next open needs to know the changes
 *	forget		ends the tracking
 *
 * The reader ends with its input, and so with clusterctl. Its answers are not trusted.
 */
#ifndef CLUSTERCTL_IMPORT_WARM_READER_H
#define CLUSTERCTL_IMPORT_WARM_READER_H

#include "clusterctl/import/warm/source.h"

#include <jansson.h>
#include <stdbool.h>

enum { WARM_BLOCK = 256 * 1024, WARM_BLOCKS_MAX = 256 * 1024 * 1024 };

struct warm_reader;

/* All that fails here has a sentence in why. */
bool warm_reader_start(const struct warm_source *source, struct warm_reader **ret, struct buf *why);
void warm_reader_stop(struct warm_reader *reader);

/* Takes the request over. */
bool warm_reader_send(struct warm_reader *reader, json_t *request, struct buf *why);
/* The next answer. Its bytes replace those in data; NULL: it must have none. */
bool warm_reader_receive(struct warm_reader *reader, json_t **ret, struct buf *data,
			 struct buf *why);
/* Both, for an answer without bytes. ret NULL: it does not matter. */
bool warm_reader_ask(struct warm_reader *reader, json_t *request, json_t **ret, struct buf *why);

#endif
