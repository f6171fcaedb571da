/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * An acknowledgement lapses when its warning has ended or changed, so that the warning is shown
 * again if it comes back. The function is pure.
 */
#ifndef AGENTS_NOTIFY_LAPSE_H
#define AGENTS_NOTIFY_LAPSE_H

#include <jansson.h>
#include <stdint.h>

/* The nodes need this long to report to a new leader, which knows fewer problems until then. */
enum { LAPSE_MS = 15000 };

/*
 * Returns the ids of those acknowledged whose problems have been missing for LAPSE_MS. The object
 * `missing` remembers since when; the caller empties it after each look that it has left out.
 */
json_t *lapse_find(json_t *missing, const json_t *ids, const json_t *problems, uint64_t now_ms);

#endif
