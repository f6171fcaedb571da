/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Puts dlm_controld's question to the daemon: can that node write no more? Only then may others
 * have its locks. Anything but a clear yes is a no.
 */
#ifndef AGENTS_DLM_ASK_DAEMON_H
#define AGENTS_DLM_ASK_DAEMON_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { DLM_WHY_SIZE = 600 };

/*
 * Parses the input from dlm_controld (dlm.conf(5)): "node=2", a line for each. False: it names no
 * node.
 */
bool dlm_read_node(const char *input, uint32_t *ret_node);

/* Whether a reply of the daemon is a yes. ret_why: its sentence, if it is not. */
bool dlm_judge(const char *reply, size_t len, char ret_why[DLM_WHY_SIZE]);

/*
 * Asks on the socket at path until it is a yes or the time is over, every_ms. The cluster may need
 * it to cut the node off first, and the daemon may be starting anew.
 */
bool dlm_ask(const char *path, uint32_t node, uint64_t limit_ms, uint64_t every_ms,
	     char ret_why[DLM_WHY_SIZE]);

#endif
