/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PROCESS_NODE_LOG_H
#define PROCESS_NODE_LOG_H

/*
 * The logs of this machine, for clusterctl report: from the journal, and from QEMU's files. They
 * come without secrets (base/secret_text.h), so that none leaves its node. Reading needs root.
 */

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"

enum {
	NODE_LOG_BYTES_MAX = 4 << 20,
	NODE_LOG_ENTRIES_MAX = 20000,
	NODE_LOG_BOOT_ENTRIES = 1000,
};

/* In the directory under /run: what the hardware watch's programs have printed last. */
#define NODE_LOG_HARDWARE_FILE "hardware.txt"

/*
 * The names of the logs of a report, up to a NULL. "system" has versions, configuration files, and
 * raw readings of hardware, network and disks.
 * There are two more: "patching" is a part of "clusterd", and "updates" is node_updates_read().
 */
extern const char *const node_log_sources[];

struct node_log_query {
	const char *source;
	uint64_t since_ms, until_ms;	/* dates */
	uint64_t timeout_ms;
	const char *root;		/* above /etc, /usr and /var, for tests; NULL: none */
	/* With a boot id, the log is the end of that boot's journal, whatever its dates. */
	const char *boot;
};

struct node_log {
	struct buf text;
	bool is_truncated;		/* a limit has cost it its oldest lines */
	struct buf why;			/* of a failure, for people */
};

/* The log starts as { 0 }. False: it cannot be read. */
bool node_log_read(const struct node_log_query *query, struct node_log *log);
void node_log_free(struct node_log *log);

#endif
