/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/hardware/readings.h"

#include <fcntl.h>
#include <glob.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "file/file.h"
#include "process/run.h"

enum { TOOL_MS = 60000, OUTPUT_MAX = 4 << 20, STACK_DEPTH_MAX = 16 };

/* The program's output, for the caller to free; NULL: it is missing, or has hung. */
static char *run_tool(const char *root, const char *const *words, int *ret_status)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv argv = { 0 };
	const struct run run = { .argv = &argv, .output_max = OUTPUT_MAX };

	argv_addf(&argv, "%s%s%s", root, *root ? "/bin/" : "", words[0]);
	for (words++; *words; words++)
		argv_add(&argv, *words);
	if (run_program(&run, NULL, 0, TOOL_MS, &result) < 0 || !result.exited)
		return NULL;
	*ret_status = result.status;
	return buf_steal_str(&result.output);
}

/* smartctl reports its findings in the exit status, too, so only the output counts. */
static json_t *run_json_tool(const char *root, const char *const *words)
{
	int status;
	_cleanup_(freep) char *output = run_tool(root, words, &status);

	return output ? json_loads(output, 0, NULL) : NULL;
}

/* Adds up the numbers in the files that match. False: there is none, or one is unreadable. */
static bool sum_counters(const char *root, const char *pattern, uint64_t *sum)
{
	_cleanup_(freep) char *path = mem_printf("%s%s", root, pattern);
	_cleanup_(globfree) glob_t found = { 0 };
	bool is_read = glob(path, 0, NULL, &found) == 0;

	for (size_t i = 0; is_read && i < found.gl_pathc; i++) {
		_cleanup_(buf_free) struct buf text = { 0 };
		int fd = open(found.gl_pathv[i], O_RDONLY | O_CLOEXEC);

		is_read = fd >= 0 && file_read(fd, 4096, &text) == 0;
		*sum += strtoull(buf_str(&text), NULL, 10);
		if (fd >= 0)
			close(fd);
	}
	return is_read;
}

/* ---------------------------------------------------------------- memory */

enum reading reading_of_memory(const char *root, uint64_t hour, Wire__HardwareNotes *notes,
			       struct buf *fault)
{
	uint64_t corrected = 0, uncorrected = 0, recent = 0;

	if (!sum_counters(root, "/sys/devices/system/edac/mc/mc*/ce_count", &corrected) ||
	    !sum_counters(root, "/sys/devices/system/edac/mc/mc*/ue_count", &uncorrected))
		return READING_UNKNOWN;
	/* The errors before the first reading may be years old. */
	if (notes->n_corrected_by_hour != MEMORY_HOURS) {
		free(notes->corrected_by_hour);
		notes->corrected_by_hour = mem_new_array(uint64_t, MEMORY_HOURS);
		notes->n_corrected_by_hour = MEMORY_HOURS;
		notes->corrected = corrected;
		notes->uncorrected = uncorrected;
	}
	for (uint64_t i = 1; i <= MEMORY_HOURS && notes->hour + i <= hour; i++)
		notes->corrected_by_hour[(notes->hour + i) % MEMORY_HOURS] = 0;
	if (corrected > notes->corrected)
		notes->corrected_by_hour[hour % MEMORY_HOURS] += corrected - notes->corrected;
	if (uncorrected > notes->uncorrected)
		notes->uncorrected_until = hour + MEMORY_HOURS;
	notes->hour = hour;
	notes->corrected = corrected;
	notes->uncorrected = uncorrected;
	for (size_t i = 0; i < MEMORY_HOURS; i++)
		recent += notes->corrected_by_hour[i];
	if (hour < notes->uncorrected_until)
		buf_append_str(fault, "its memory had an uncorrectable error within a day");
	else if (recent >= MEMORY_CORRECTED_MAX)
		buf_printf(fault, "its memory had %d or more corrected errors within a day",
			   MEMORY_CORRECTED_MAX);
	return fault->len ? READING_BAD : READING_GOOD;
}

/* ---------------------------------------------------------------- disks */

static bool has_system_mount(const json_t *device)
{
	static const char *const mounts[] = { "/",	  "/boot",    "/usr",		  "/var",
					      "/var/lib", "/var/log", "/var/lib/clusterd" };
	const json_t *mount;
	size_t i;

	json_array_foreach(json_object_get(device, "mountpoints"), i, mount)
		for (size_t k = 0; json_is_string(mount) && k < ARRAY_SIZE(mounts); k++)
			if (strcmp(json_string_value(mount), mounts[k]) == 0)
				return true;
	return false;
}

/* Collects { name: type } of the devices in lsblk's tree on which the system stands. */
static bool find_system_devices(const json_t *devices, int depth, json_t *found)
{
	const json_t *device;
	bool any = false;
	size_t i;

	json_array_foreach(depth < STACK_DEPTH_MAX ? devices : NULL, i, device) {
		const char *name = json_string_value(json_object_get(device, "kname"));

		if (!find_system_devices(json_object_get(device, "children"), depth + 1, found) &&
		    !has_system_mount(device))
			continue;
		any = true;
		if (name && json_is_string(json_object_get(device, "type")))
			json_object_set(found, name, json_object_get(device, "type"));
	}
	return any;
}

/* Returns whether the disk has told its health. */
static bool check_smart(const char *root, const char *name, struct buf *fault)
{
	_cleanup_(freep) char *path = mem_printf("/dev/%s", name);
	json_t *json = run_json_tool(
		root, (const char *const[]){ "smartctl", "--json", "--health", path, NULL });
	const json_t *passed = json_object_get(json_object_get(json, "smart_status"), "passed");
	bool is_told = json_is_boolean(passed);

	if (json_is_false(passed))
		buf_printf(fault, "%ssystem disk %s fails its SMART health check",
			   fault->len ? ", " : "", name);
	json_decref(json);
	return is_told;
}

static bool check_raid(const char *root, const char *name, struct buf *fault)
{
	_cleanup_(freep) char *path = mem_printf("/sys/block/%s/md/degraded", name);
	uint64_t missing = 0;
	bool is_told = sum_counters(root, path, &missing);

	if (missing)
		buf_printf(fault, "%ssystem RAID %s lacks a disk", fault->len ? ", " : "", name);
	return is_told;
}

enum reading reading_of_disks(const char *root, struct buf *fault)
{
	json_t *tree = run_json_tool(root, (const char *const[]){ "lsblk", "--json", "--output",
								  "NAME,KNAME,TYPE,MOUNTPOINTS",
								  NULL });
	json_t *found = json_object(), *type;
	bool is_told = false;
	const char *name;

	find_system_devices(json_object_get(tree, "blockdevices"), 0, found);
	json_object_foreach(found, name, type) {
		if (strcmp(json_string_value(type), "disk") == 0)
			is_told |= check_smart(root, name, fault);
		else if (strncmp(json_string_value(type), "raid", strlen("raid")) == 0)
			is_told |= check_raid(root, name, fault);
	}
	json_decref(found);
	json_decref(tree);
	return fault->len ? READING_BAD : is_told ? READING_GOOD : READING_UNKNOWN;
}

/* ---------------------------------------------------------------- IPMI sensors */

/* The columns of ipmitool sdr type: "PS2 Status | C9h | ok | 10.2 | Presence detected". */
enum { SENSOR_NAME, SENSOR_STATUS = 2, SENSOR_STATES = 4, SENSOR_COLUMNS };

/* Returns the fault that a sensor shows, or NULL. */
typedef const char *sensor_judge_fn(char *const columns[SENSOR_COLUMNS]);

static bool split_sensor(char *line, char *columns[SENSOR_COLUMNS])
{
	for (size_t i = 0; i < SENSOR_COLUMNS; i++) {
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

static enum reading read_sensors(const char *root, const char *type, sensor_judge_fn *judge,
				 struct buf *fault)
{
	_cleanup_(freep) char *device = mem_printf("%s/dev/ipmi0", root), *output = NULL;
	char *rest, *line, *columns[SENSOR_COLUMNS];
	int status = -1;

	if (access(device, F_OK) == 0)
		output = run_tool(root,
				  (const char *const[]){ "ipmitool", "sdr", "type", type, NULL },
				  &status);
	for (rest = output; (line = strsep(&rest, "\n"));)
		if (split_sensor(line, columns) && judge(columns))
			buf_printf(fault, "%ssensor %s reports %s", fault->len ? ", " : "",
				   columns[SENSOR_NAME], judge(columns));
	return fault->len ? READING_BAD : status == 0 ? READING_GOOD : READING_UNKNOWN;
}

/* Only the upper critical and non-recoverable thresholds count: a warm day passes the first one. */
static const char *judge_temperature(char *const columns[SENSOR_COLUMNS])
{
	const char *status = columns[SENSOR_STATUS];

	return strcmp(status, "ucr") == 0 || strcmp(status, "unr") == 0 ? "overheating" : NULL;
}

/* ipmitool gives every discrete sensor the status "ok", so its states must be read. */
static const char *judge_power(char *const columns[SENSOR_COLUMNS])
{
	static const char *const states[][2] = {
		{ "Failure detected", "a failed power supply" },
		{ "Predictive failure", "a power supply that is about to fail" },
		{ "AC lost", "a power supply without input" },
		{ "Redundancy Lost", "lost power redundancy" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(states); i++)
		if (strstr(columns[SENSOR_STATES], states[i][0]))
			return states[i][1];
	return NULL;
}

enum reading reading_of_temperature(const char *root, struct buf *fault)
{
	return read_sensors(root, "0x01", judge_temperature, fault);
}

/* IPMI 2.0, table 42-3: 08h is a power supply, and 09h a power unit. */
enum reading reading_of_power(const char *root, struct buf *fault)
{
	enum reading supplies = read_sensors(root, "0x08", judge_power, fault);

	return supplies == READING_GOOD ? read_sensors(root, "0x09", judge_power, fault) : supplies;
}
