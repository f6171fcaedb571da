/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef AGENTS_VM_HARDWARE_JUDGE_H
#define AGENTS_VM_HARDWARE_JUDGE_H

/*
 * Judges what ipmitool and smartctl have printed. Faults are appended to a list with commas, and
 * have no figures that change, since each new text is an entry of the cluster's log.
 */

#include <jansson.h>
#include <stdbool.h>

#include "base/buf.h"
#include "wire/schema.pb-c.h"

/* IPMI 2.0, table 42-3. */
enum sensor_type {
	SENSOR_TEMPERATURE = 0x01,
	SENSOR_FAN = 0x04,
	SENSOR_POWER_SUPPLY = 0x08,
	SENSOR_POWER_UNIT = 0x09,
	SENSOR_MEMORY = 0x0C,
	SENSOR_DRIVE = 0x0D,
};

/*
 * output: of "ipmitool sdr type", which is cut up. notes remembers the fans that have turned.
 * False: no sensor has a reading.
 */
bool hardware_judge_sensors(enum sensor_type type, char *output, Wire__HardwareNotes *notes,
			    struct buf *faults);

/* report: of "smartctl --json", or NULL. False: it has no verdict on the disk. */
bool hardware_judge_disk(const char *name, const json_t *report, struct buf *faults);

void hardware_list_add(struct buf *list, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

#endif
