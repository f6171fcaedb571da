/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/hardware/readings.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "agents/vm/hardware/judge.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "file/file.h"
#include "process/run.h"

enum { TOOL_MS = 60000, OUTPUT_MAX = 4 << 20, STACK_DEPTH_MAX = 16, NO_PROGRAM = -2 };
enum { PRINTED_MAX = 32 << 10 };

/* The program's output, for the caller to free; NULL: it has hung, or the status is NO_PROGRAM. */
static char *run_tool(const char *root, const char *const *words, struct buf *printed,
		      int *ret_status)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv argv = { 0 };
	const struct run run = { .argv = &argv, .output_max = OUTPUT_MAX };
	int r;

	argv_addf(&argv, "%s%s%s", root, *root ? "/bin/" : "", words[0]);
	buf_printf(printed, "$ %s", words[0]);
	for (words++; *words; words++) {
		argv_add(&argv, *words);
		buf_printf(printed, " %s", *words);
	}
	r = run_program(&run, NULL, 0, TOOL_MS, &result);
	buf_printf(printed, "\n%.*s\n", PRINTED_MAX,
		   r < 0 ? strerror(-r) : buf_str(&result.output));
	if (r == -ENOENT)
		*ret_status = NO_PROGRAM;
	if (r < 0 || !result.exited)
		return NULL;
	*ret_status = result.status;
	return buf_steal_str(&result.output);
}

/* smartctl reports its findings in the exit status, too, so only the output counts. */
static json_t *run_json_tool(const char *root, const char *const *words, struct buf *printed,
			     int *ret_status)
{
	_cleanup_(freep) char *output = run_tool(root, words, printed, ret_status);

	return output ? json_loads(output, 0, NULL) : NULL;
}

static bool read_text(const char *path, size_t max, struct buf *text)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	bool is_read = fd >= 0 && file_read(fd, max, text) == 0;

	if (fd >= 0)
		close(fd);
	return is_read;
}

/* Adds up the numbers in the files that match. False: there is none, or one is unreadable. */
static bool sum_counters(const char *root, const char *pattern, uint64_t *sum)
{
	_cleanup_(freep) char *path = mem_printf("%s%s", root, pattern);
	_cleanup_(globfree) glob_t found = { 0 };
	bool is_read = glob(path, 0, NULL, &found) == 0;

	for (size_t i = 0; is_read && i < found.gl_pathc; i++) {
		_cleanup_(buf_free) struct buf text = { 0 };

		is_read = read_text(found.gl_pathv[i], 4096, &text);
		*sum += strtoull(buf_str(&text), NULL, 10);
	}
	return is_read;
}

void hardware_findings_free(struct hardware_findings *findings)
{
	buf_free(&findings->faults);
	buf_free(&findings->sources);
	buf_free(&findings->gaps);
	buf_free(&findings->printed);
}

/* ---------------------------------------------------------------- the BMC */

enum sensors { SENSORS_READ, SENSORS_NONE, SENSORS_SILENT, SENSORS_NO_TOOL, SENSORS_NO_BMC };

static enum sensors read_sensors(const char *root, enum sensor_type type,
				 Wire__HardwareNotes *notes, struct hardware_findings *findings)
{
	_cleanup_(freep) char *device = mem_printf("%s/dev/ipmi0", root), *output = NULL;
	_cleanup_(freep) char *number = mem_printf("0x%02x", type);
	int status = -1;

	if (access(device, F_OK) != 0)
		return SENSORS_NO_BMC;
	output = run_tool(root, (const char *const[]){ "ipmitool", "sdr", "type", number, NULL },
			  &findings->printed, &status);
	if (!output)
		return status == NO_PROGRAM ? SENSORS_NO_TOOL : SENSORS_SILENT;
	if (hardware_judge_sensors(type, output, notes, &findings->faults) && status == 0)
		return SENSORS_READ;
	return status == 0 ? SENSORS_NONE : SENSORS_SILENT;
}

/* is_needed: nothing else watches what these sensors would. */
static void note_sensors(enum sensors sensors, const char *kind, bool is_needed,
			 struct hardware_findings *findings)
{
	static const char *const gaps[] = {
		[SENSORS_SILENT] = "the BMC does not answer ipmitool",
		[SENSORS_NO_TOOL] = "ipmitool is not installed",
		[SENSORS_NO_BMC] = "no BMC is found at /dev/ipmi0",
	};

	if (sensors == SENSORS_READ)
		hardware_list_add(&findings->sources, "the BMC's %s sensors", kind);
	else if (is_needed && sensors == SENSORS_NONE)
		hardware_list_add(&findings->gaps, "the BMC has no %s sensors", kind);
	else if (is_needed)
		hardware_list_add(&findings->gaps, "%s", gaps[sensors]);
}

/* A fault that the BMC has reported does not end while it is silent. */
static enum reading conclude(const struct hardware_findings *findings, enum sensors sensors)
{
	if (findings->faults.len)
		return READING_BAD;
	return findings->sources.len && sensors != SENSORS_SILENT ? READING_GOOD : READING_UNKNOWN;
}

/* ---------------------------------------------------------------- memory */

/* False: the kernel has no EDAC driver for this memory. */
static bool count_errors(const char *root, uint64_t hour, Wire__HardwareNotes *notes,
			 struct buf *fault)
{
	uint64_t corrected = 0, uncorrected = 0, recent = 0;

	if (!sum_counters(root, "/sys/devices/system/edac/mc/mc*/ce_count", &corrected) ||
	    !sum_counters(root, "/sys/devices/system/edac/mc/mc*/ue_count", &uncorrected))
		return false;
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
	return true;
}

/* The RAS_CEC collector of Linux takes most corrected errors before EDAC can count them. */
static bool has_collector(const char *root)
{
	_cleanup_(freep) char *config = NULL, *options = mem_printf("%s/proc/cmdline", root);
	_cleanup_(buf_free) struct buf text = { 0 };
	struct utsname system;

	if (uname(&system) < 0)
		return false;
	config = mem_printf("%s/boot/config-%s", root, system.release);
	read_text(config, OUTPUT_MAX, &text);
	if (!strstr(buf_str(&text), "CONFIG_RAS_CEC=y"))
		return false;
	buf_free(&text);
	read_text(options, OUTPUT_MAX, &text);
	return !strstr(buf_str(&text), "ras=cec_disable");
}

enum reading reading_of_memory(const char *root, uint64_t hour, Wire__HardwareNotes *notes,
			       struct hardware_findings *findings)
{
	bool has_edac = count_errors(root, hour, notes, &findings->faults);
	enum sensors sensors = read_sensors(root, SENSOR_MEMORY, notes, findings);

	if (has_edac)
		hardware_list_add(&findings->sources, "the kernel's error counters");
	if (sensors != SENSORS_READ && !has_edac)
		hardware_list_add(&findings->gaps, "the kernel has no EDAC driver for the memory");
	else if (sensors != SENSORS_READ && has_collector(root))
		hardware_list_add(&findings->gaps, "the kernel counts few corrected errors unless "
						   "it is booted with ras=cec_disable");
	note_sensors(sensors, "memory", !has_edac, findings);
	return conclude(findings, sensors);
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

/* unread: gets the reason if the disk has not told its health. */
static void check_smart(const char *root, const char *name, struct hardware_findings *findings,
			struct buf *unread)
{
	_cleanup_(freep) char *path = mem_printf("/dev/%s", name);
	int status = 0;
	json_auto_t *report = run_json_tool(root,
					    (const char *const[]){ "smartctl", "--json", "--health",
								   "--attributes", "--log=error",
								   path, NULL },
					    &findings->printed, &status);

	if (hardware_judge_disk(name, report, &findings->faults))
		hardware_list_add(&findings->sources, "SMART of %s", name);
	else if (status != NO_PROGRAM)
		hardware_list_add(unread, "smartctl gets no verdict on %s", name);
	else if (!unread->len)
		hardware_list_add(unread, "smartmontools is not installed");
}

static void check_raid(const char *root, const char *name, struct hardware_findings *findings)
{
	_cleanup_(freep) char *path = mem_printf("/sys/block/%s/md/degraded", name);
	uint64_t missing = 0;

	if (sum_counters(root, path, &missing))
		hardware_list_add(&findings->sources, "the state of %s", name);
	if (missing)
		hardware_list_add(&findings->faults, "system RAID %s lacks a disk", name);
}

/* Behind a RAID controller only the BMC sees the drives. */
enum reading reading_of_disks(const char *root, uint64_t hour, Wire__HardwareNotes *notes,
			      struct hardware_findings *findings)
{
	int status;
	json_auto_t *tree = run_json_tool(root,
					  (const char *const[]){ "lsblk", "--json", "--output",
								 "NAME,KNAME,TYPE,MOUNTPOINTS",
								 NULL },
					  &findings->printed, &status);
	json_auto_t *found = json_object();
	_cleanup_(buf_free) struct buf unread = { 0 };
	enum sensors sensors;
	const char *name;
	json_t *type;

	(void)hour;
	if (!find_system_devices(json_object_get(tree, "blockdevices"), 0, found))
		hardware_list_add(&unread, "lsblk shows no disk below the system");
	json_object_foreach(found, name, type) {
		if (strcmp(json_string_value(type), "disk") == 0)
			check_smart(root, name, findings, &unread);
		else if (strncmp(json_string_value(type), "raid", strlen("raid")) == 0)
			check_raid(root, name, findings);
	}
	sensors = read_sensors(root, SENSOR_DRIVE, notes, findings);
	if (unread.len && sensors != SENSORS_READ)
		hardware_list_add(&findings->gaps, "%s", buf_str(&unread));
	note_sensors(sensors, "drive", unread.len != 0, findings);
	return conclude(findings, sensors);
}

/* ---------------------------------------------------------------- cooling and power */

enum reading reading_of_temperature(const char *root, uint64_t hour, Wire__HardwareNotes *notes,
				    struct hardware_findings *findings)
{
	enum sensors sensors = read_sensors(root, SENSOR_TEMPERATURE, notes, findings);

	(void)hour;
	note_sensors(sensors, "temperature", true, findings);
	if (sensors > SENSORS_NONE)
		return conclude(findings, sensors);
	/* The fans of a blade are those of its enclosure. */
	sensors = read_sensors(root, SENSOR_FAN, notes, findings);
	note_sensors(sensors, "fan", false, findings);
	return conclude(findings, sensors);
}

enum reading reading_of_power(const char *root, uint64_t hour, Wire__HardwareNotes *notes,
			      struct hardware_findings *findings)
{
	enum sensors sensors = read_sensors(root, SENSOR_POWER_SUPPLY, notes, findings);

	(void)hour;
	if (sensors <= SENSORS_NONE) {
		enum sensors units = read_sensors(root, SENSOR_POWER_UNIT, notes, findings);

		sensors = units == SENSORS_NONE ? sensors : units;
	}
	note_sensors(sensors, "power", true, findings);
	return conclude(findings, sensors);
}
