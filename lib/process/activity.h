/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Activity: whether a program that reports no progress still reads or writes. Work that grows with
 * the size of a disk is ended by this, and not after a fixed time.
 */
#ifndef PROCESS_ACTIVITY_H
#define PROCESS_ACTIVITY_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* Less is no progress: a program that only retries also writes, to its log. */
enum { ACTIVITY_BYTES = 1 << 20 };

/*
 * Whether the process and its descendants have moved ACTIVITY_BYTES since this last said so. The
 * mark is 0 at first.
 */
bool activity_has_moved(pid_t pid, uint64_t *mark);

#endif
