/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The updates that wait on this machine. Nothing is downloaded or changed to find them. */
#ifndef PROCESS_NODE_UPDATES_H
#define PROCESS_NODE_UPDATES_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"

/* Returns why this machine needs a reboot, or NULL. */
const char *node_updates_reboot_reason(void);

/*
 * Appends a line "lists SECONDS" with the date of apt's package lists, a line "reboot" if one is
 * needed, and apt's "Inst" line for each package that patching would install. False with why.
 */
bool node_updates_read(uint64_t timeout_ms, struct buf *out, struct buf *why);

#endif
