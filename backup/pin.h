/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A pin is an administrator's note on a point, and the order that retention must keep it. It is a
 * file of its own, because checks rewrite the record at any time. It is not sent to peers.
 */
#ifndef BACKUP_PIN_H
#define BACKUP_PIN_H

#include "backup/point.h"

#define BACKUP_PIN_FILE "pin.json"

enum { BACKUP_NOTE_MAX = 200 }; /* bytes */

struct backup_pin {
	bool is_pinned;
	char note[BACKUP_NOTE_MAX + 1];
};

/* A point whose file cannot be read counts as pinned. */
struct backup_pin backup_pin_read(const struct backup_point *point);
/* The caller has the lock (store.h). */
int backup_pin_write(const struct backup_point *point, const struct backup_pin *pin,
		     struct buf *why);

#endif
