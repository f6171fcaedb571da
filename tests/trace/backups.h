/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_TRACE_BACKUPS_H
#define TESTS_TRACE_BACKUPS_H

/*
 * The backup agents of a world, and the one store that they write. A draft holds the write that the
 * frozen images (images.h) show when its copy ends, however late that is.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "wire/schema.pb-c.h"

#define BACKUPS_STORE "store"

/* The store is empty, and agents do at once what they are asked. */
void backups_reset(void);
/* Agents end orders of that step so; TIMEOUT: not yet. */
void backups_answer(Wire__BackupOrder__Step step, Wire__AgentReply__Code code);
/* From now on, an order that fails has found damage. */
void backups_damage(void);
/* From now on, each KEEP says that it has removed these points. */
void backups_remove(const char *points);
/* The order that the node's agent works on; NULL: none. */
const Wire__BackupOrder *backups_order(unsigned node);
/* The deadline of the node's last order that was not for a replica. */
uint32_t backups_deadline_ms(unsigned node);

size_t backups_points(void);
/* The write that the newest point shows; UINT64_MAX: its disks differ, or were gone. */
uint64_t backups_newest(void);
const Wire__BackupPoint *backups_newest_point(void);

#endif
