/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Events as people read them, and as a table for a spreadsheet. */
#ifndef API_EVENT_EXPORT_H
#define API_EVENT_EXPORT_H

#include <jansson.h>

#include "base/buf.h"

/* Appends one of an event's changes, such as "priority: medium -> high". */
void event_say_change(const json_t *change, struct buf *out);

/*
 * Appends the events as CSV (RFC 4180) in UTF-8, with a row for each change and times in UTC. A
 * cell that a spreadsheet would take for a formula begins with an apostrophe. The web page writes
 * the same (frontends/console/src/lib/event_export.ts).
 */
void events_write_csv(const json_t *events, struct buf *out);

#endif
