/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef AGENTS_VM_HARDWARE_READINGS_H
#define AGENTS_VM_HARDWARE_READINGS_H

/*
 * Present readings of a server's hardware. They run programs, and may take a minute. Logs such as
 * the SEL are not read, because their old entries would raise false alarms.
 *
 * A reader appends its findings to fault, without figures that change, since each new text is an
 * entry of the cluster's log. root is put before the paths of /sys, /dev and the programs.
 */

#include "base/buf.h"
#include "wire/schema.pb-c.h"

enum reading { READING_UNKNOWN, READING_GOOD, READING_BAD };

enum { MEMORY_HOURS = 24, MEMORY_CORRECTED_MAX = 24 };

/* Counts the errors that EDAC has added since the reading that notes remembers. */
enum reading reading_of_memory(const char *root, uint64_t hour, Wire__HardwareNotes *notes,
			       struct buf *fault);
/* Checks the disks and software RAIDs below the system's own file systems. */
enum reading reading_of_disks(const char *root, struct buf *fault);
enum reading reading_of_temperature(const char *root, struct buf *fault);
enum reading reading_of_power(const char *root, struct buf *fault);

#endif
