/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef AGENTS_VM_HARDWARE_READINGS_H
#define AGENTS_VM_HARDWARE_READINGS_H

/*
 * Present readings of a server's hardware. They run programs, and may take a minute. Logs such as
 * the SEL are not read, because their old entries would raise false alarms.
 *
 * root is put before the paths of /sys, /dev, /boot and the programs.
 */

#include "base/buf.h"
#include "wire/schema.pb-c.h"

enum reading { READING_UNKNOWN, READING_GOOD, READING_BAD };

enum { MEMORY_HOURS = 24, MEMORY_CORRECTED_MAX = 24 };

/* Lists with commas, without figures that change (judge.h). */
struct hardware_findings {
	struct buf faults;
	struct buf sources;	/* what has been read */
	struct buf gaps;	/* why the part, or some of it, is not watched */
	struct buf printed;	/* no list: each program that was run, and its output */
};
void hardware_findings_free(struct hardware_findings *findings);

/* hour: counted from the boot. notes has what earlier readings have left. */
typedef enum reading reading_fn(const char *root, uint64_t hour, Wire__HardwareNotes *notes,
				struct hardware_findings *findings);

/* The errors that EDAC has added since the last reading, and the BMC's memory sensors. */
reading_fn reading_of_memory;
/* The disks and software RAIDs below the system's own file systems, and the BMC's drive bays. */
reading_fn reading_of_disks;
/* Thermometers and fans. */
reading_fn reading_of_temperature;
reading_fn reading_of_power;

#endif
