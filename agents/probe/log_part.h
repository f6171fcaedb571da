/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef AGENTS_PROBE_LOG_PART_H
#define AGENTS_PROBE_LOG_PART_H

/*
 * A part of a log of this node, as much as fits into a frame. The log is read again for each part,
 * so a client that goes away leaves nothing behind.
 */

#include "wire/schema.pb-c.h"

/* The answer, for wire_free(). root: see process/node_log.h. */
Wire__Seen *log_part_read(const Wire__LogAsk *ask, const char *root);

#endif
