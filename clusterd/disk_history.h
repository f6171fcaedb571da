/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_DISK_HISTORY_H
#define CLUSTERD_DISK_HISTORY_H

/*
 * A tenure is the time for which a disk is this machine's, without another one in between; each has
 * a number. One of two voters goes on without the other's disk, and if that is put back later it
 * must not pass for one that was there all the time (core/log/replica.h). The number is in run_dir,
 * which restarts of the daemon leave as it is: it is needed for as long as the machine is on.
 */

#include <stdint.h>

/*
 * The tenure of that disk from now on. If it cannot be noted, each start of the daemon is a new
 * one.
 */
uint64_t disk_history_of(const char *run_dir, uint64_t disk_id);

#endif
