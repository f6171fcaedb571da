/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/hardware/judge.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"

void hardware_list_add(struct buf *list, const char *format, ...)
{
	va_list args;

	buf_append_str(list, list->len ? ", " : "");
	va_start(args, format);
	buf_vprintf(list, format, args);
	va_end(args);
}

/* ---------------------------------------------------------------- sensors */

/* The columns of ipmitool sdr type: "PS2 Status | C9h | ok | 10.2 | Presence detected". */
enum { NAME, NUMBER, STATUS, ENTITY, STATES, COLUMNS };

enum { FANS_MAX = 64 };

#define OF(type) (1U << SENSOR_##type)
#define POWER (OF(POWER_SUPPLY) | OF(POWER_UNIT))
#define ANY (~0U)

/*
 * The faults among the discrete states of IPMI 2.0, tables 42-2 and 42-3. ipmitool prints one fixed
 * phrase for each event type and offset, which stand in the comments. Healthy servers report the
 * others: an empty slot is "Memory Device Disabled" or "Device Absent", a spare supply is
 * "Inactive", and one corrected error leaves "Correctable ECC" until the next boot.
 */
static const struct {
	unsigned types;
	const char *phrase, *fault;
} bad_states[] = {
	/* 6Fh, for a power supply: offsets 1 to 6; for a power unit: 4, 6 and 7 */
	{ POWER, "Failure detected", "a failed power supply" },
	{ POWER, "Predictive failure", "a power supply that is about to fail" },
	{ POWER, "Power Supply AC lost", "a power supply without input" },
	{ POWER, "AC lost or out-of-range", "a power supply without input" },
	{ POWER, "AC lost", "a power supply without input" },
	{ POWER, "AC out-of-range, but present", "a power supply with a wrong input voltage" },
	{ POWER, "Config Error", "power supplies that do not match" },
	/* 6Fh, for memory: offsets 1 to 3, 5 and Ah */
	{ OF(MEMORY), "Uncorrectable ECC", "an uncorrectable memory error" },
	{ OF(MEMORY), "Parity", "an uncorrectable memory error" },
	{ OF(MEMORY), "Memory Scrub Failed", "a failed memory module" },
	{ OF(MEMORY), "Correctable ECC logging limit reached", "many corrected memory errors" },
	{ OF(MEMORY), "Critical Overtemperature", "overheating" },
	/* 6Fh, for a drive: offsets 1, 2, 5, 6 and 8 */
	{ OF(DRIVE), "Drive Fault", "a failed drive" },
	{ OF(DRIVE), "Predictive Failure", "a drive that is about to fail" },
	{ OF(DRIVE), "In Critical Array", "a RAID without redundancy" },
	{ OF(DRIVE), "In Failed Array", "a failed RAID" },
	{ OF(DRIVE), "Rebuild Aborted", "a RAID whose rebuild has failed" },
	/* 04h: offset 1 */
	{ ANY, "Predictive Failure Asserted", "a part that is about to fail" },
	/* 07h: offsets 2, 3, 5 and 6 */
	{ ANY, "Transition to Critical from less severe", "a critical state" },
	{ ANY, "Transition to Non-recoverable from less severe", "a critical state" },
	{ ANY, "Transition to Critical from Non-recoverable", "a critical state" },
	{ ANY, "Transition to Non-recoverable", "a critical state" },
	/* 0Ah: offset 6 */
	{ ANY, "Transition to Degraded", "a degraded part" },
	/* 0Bh: offsets 1 to 7; NULL: lost redundancy. Few servers mirror their memory. */
	{ POWER | OF(FAN), "Redundancy Lost" },
	{ POWER | OF(FAN), "Redundancy Degraded" },
	{ POWER | OF(FAN), "Non-Redundant: Sufficient from Redundant" },
	{ POWER | OF(FAN), "Non-Redundant: Sufficient from Insufficient" },
	{ POWER | OF(FAN), "Non-Redundant: Insufficient Resources" },
	{ POWER | OF(FAN), "Redundancy Degraded from Fully Redundant" },
	{ POWER | OF(FAN), "Redundancy Degraded from Non-Redundant" },
};

static bool split_sensor(char *line, char *columns[COLUMNS])
{
	for (size_t i = 0; i < COLUMNS; i++) {
		char *column = strsep(&line, "|");

		if (!column)
			return false;
		column += strspn(column, " ");
		for (size_t n = strlen(column); n && column[n - 1] == ' '; n--)
			column[n - 1] = '\0';
		columns[i] = column;
	}
	return true;
}

/* Some phrases are the beginning of others, and one has a comma of its own. */
static bool has_state(const char *states, const char *phrase)
{
	_cleanup_(freep) char *all = mem_printf(", %s,", states);
	_cleanup_(freep) char *one = mem_printf(", %s,", phrase);

	return strstr(all, one) != NULL;
}

/* Many boards report a connector without a fan as one that stands still. */
static const char *judge_fan(char *const columns[COLUMNS], Wire__HardwareNotes *notes)
{
	uint32_t number = (uint32_t)strtoul(columns[NUMBER], NULL, 16) & 0xFF;
	bool has_turned = false;

	for (size_t i = 0; i < notes->n_turned_fans; i++)
		has_turned |= notes->turned_fans[i] == number;
	if (strcmp(columns[STATUS], "lcr") == 0 || strcmp(columns[STATUS], "lnr") == 0)
		return has_turned ? "a fan that has stopped or is too slow" : NULL;
	if (!has_turned && notes->n_turned_fans < FANS_MAX) {
		notes->turned_fans =
			mem_resize(notes->turned_fans, notes->n_turned_fans + 1, sizeof(number));
		notes->turned_fans[notes->n_turned_fans++] = number;
	}
	return NULL;
}

/* ipmitool gives every discrete sensor the status "ok", so its states must be read. */
static const char *judge_sensor(enum sensor_type type, char *const columns[COLUMNS],
				Wire__HardwareNotes *notes)
{
	const char *status = columns[STATUS];

	for (size_t i = 0; i < ARRAY_SIZE(bad_states); i++)
		if (bad_states[i].types >> type & 1 &&
		    has_state(columns[STATES], bad_states[i].phrase))
			return bad_states[i].fault ?: type == SENSOR_FAN ? "lost fan redundancy"
									 : "lost power redundancy";
	if (type == SENSOR_FAN)
		return judge_fan(columns, notes);
	/* A warm day passes the first threshold. */
	if (type == SENSOR_TEMPERATURE &&
	    (strcmp(status, "ucr") == 0 || strcmp(status, "unr") == 0))
		return "overheating";
	return NULL;
}

/* The firmware, entity 34, only names its memory sensors in events, and keeps no state in them. */
static bool has_reading(enum sensor_type type, char *const columns[COLUMNS])
{
	return strcmp(columns[STATUS], "ns") != 0 &&
	       !(type == SENSOR_MEMORY && strncmp(columns[ENTITY], "34.", 3) == 0);
}

bool hardware_judge_sensors(enum sensor_type type, char *output, Wire__HardwareNotes *notes,
			    struct buf *faults)
{
	char *line, *columns[COLUMNS];
	bool any = false;

	while ((line = strsep(&output, "\n"))) {
		const char *fault;

		if (!split_sensor(line, columns) || !has_reading(type, columns))
			continue;
		any = true;
		fault = judge_sensor(type, columns, notes);
		if (fault)
			hardware_list_add(faults, "sensor %s reports %s", columns[NAME], fault);
	}
	return any;
}

/* ---------------------------------------------------------------- disks */

/* Healthy disks of some age have replaced a few sectors, and may have failed to read one. */
enum { REPLACED_MAX = 100, UNREADABLE_MAX = 5 };

static json_int_t number_of(const json_t *object, const char *key)
{
	return json_integer_value(json_object_get(object, key));
}

/*
 * Makers use the same numbers for other things, so smartctl's name must fit, too. Some pack several
 * counters into the raw value, of which smartctl's text has the right one first.
 */
static json_int_t ata_counter(const json_t *report, json_int_t id, const char *word)
{
	const json_t *attributes = json_object_get(report, "ata_smart_attributes"), *attribute;
	size_t i;

	json_array_foreach(json_object_get(attributes, "table"), i, attribute) {
		const char *name = json_string_value(json_object_get(attribute, "name"));
		const json_t *value = json_object_get(attribute, "raw");
		const char *raw = json_string_value(json_object_get(value, "string"));

		if (number_of(attribute, "id") == id && name && raw && strstr(name, word))
			return strtoll(raw, NULL, 10);
	}
	return 0;
}

static bool has_replaced_many(const json_t *report)
{
	return ata_counter(report, 5, "Realloc") >= REPLACED_MAX ||
	       ata_counter(report, 5, "Retired") >= REPLACED_MAX ||
	       number_of(report, "scsi_grown_defect_list") >= REPLACED_MAX;
}

static bool has_lost_data(const json_t *report)
{
	const json_t *scsi = json_object_get(report, "scsi_error_counter_log");
	const json_int_t counters[] = {
		ata_counter(report, 187, "Uncorrect"),
		ata_counter(report, 197, "Pending_Sector"),
		ata_counter(report, 198, "Uncorrect"),
		number_of(json_object_get(scsi, "read"), "total_uncorrected_errors"),
		number_of(json_object_get(scsi, "write"), "total_uncorrected_errors"),
		number_of(json_object_get(report, "nvme_smart_health_information_log"),
			  "media_errors"),
	};

	for (size_t i = 0; i < ARRAY_SIZE(counters); i++)
		if (counters[i] >= UNREADABLE_MAX)
			return true;
	return false;
}

bool hardware_judge_disk(const char *name, const json_t *report, struct buf *faults)
{
	const json_t *passed = json_object_get(json_object_get(report, "smart_status"), "passed");

	if (json_is_false(passed))
		hardware_list_add(faults, "system disk %s fails its SMART health check", name);
	else if (has_lost_data(report))
		hardware_list_add(faults, "system disk %s has had %d or more uncorrectable errors",
				  name, UNREADABLE_MAX);
	else if (has_replaced_many(report))
		hardware_list_add(faults, "system disk %s has replaced %d or more bad sectors",
				  name, REPLACED_MAX);
	return json_is_boolean(passed);
}
