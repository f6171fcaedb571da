/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Stamp: the SHA-256 of the text that a definition was made of, in its <metadata>.
 *
 * The cluster completes a definition at its first start, and changes it for snapshots and moves of
 * disks. So only the stamp can tell whether a text is new. Ansible's module vm writes the same.
 */
#ifndef FRONTENDS_GATE_STAMP_H
#define FRONTENDS_GATE_STAMP_H

#include <stdbool.h>

bool gate_stamp_matches(const char *definition, const char *text);

/* The text with its stamp, for the caller to free. NULL: it defines no VM of that name. */
char *gate_stamp_add(const char *text, const char *name);

#endif
