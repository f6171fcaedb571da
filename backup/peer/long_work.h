/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The time for a step that may read or write all disks of a point. A peer or a handler can show
 * signs of life without progress, so such a step needs a limit.
 */
#ifndef BACKUP_PEER_LONG_WORK_H
#define BACKUP_PEER_LONG_WORK_H

#include "backup/point.h"

/* point may be NULL. */
uint64_t peer_long_work_ms(const struct backup_point *point);

#endif
