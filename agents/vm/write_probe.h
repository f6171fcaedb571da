/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef AGENTS_VM_WRITE_PROBE_H
#define AGENTS_VM_WRITE_PROBE_H

/* The write probe shows that a node can write to a directory volume. It may hang. */

#include <stdbool.h>
#include <stdint.h>

/*
 * Writes and syncs .clusterd/written-NODE. It succeeds only if such a file of another node is
 * there, too: the empty directory below a lost mount can be written as well.
 */
bool write_probe_passes(const char *path, uint32_t node);

#endif
