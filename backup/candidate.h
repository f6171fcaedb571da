/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Describes a restore point for the choice of those that backup_keep keeps (keep.h). */
#ifndef BACKUP_CANDIDATE_H
#define BACKUP_CANDIDATE_H

#include "backup/keep.h"
#include "backup/point.h"

/* The moment in this machine's time zone. */
uint64_t backup_local_seconds(uint64_t at_ms);
/* The point has no flaw. This reads the records of its chains. */
struct backup_candidate backup_candidate_of(const struct backup_point *point);

#endif
