/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the readings of EDAC, of the system's disks and of a BMC, and the write probe. */
#include <string.h>
#include <sys/stat.h>
#include <sys/utsname.h>

#include "agents/vm/hardware/judge.h"
#include "agents/vm/hardware/readings.h"
#include "agents/vm/write_probe.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

static char root[FAKE_ROOT_SIZE];
static struct hardware_findings found;

static enum reading read_with(reading_fn *read, uint64_t hour, Wire__HardwareNotes *notes)
{
	hardware_findings_free(&found);
	return read(root, hour, notes, &found);
}

static void test_memory(void)
{
	static const struct {
		uint64_t hour;
		const char *corrected, *uncorrected;
		enum reading reading;
	} steps[] = {
		{ 100, "9000", "2", READING_GOOD }, { 101, "9023", "2", READING_GOOD },
		{ 124, "9024", "2", READING_BAD },  { 125, "9024", "2", READING_GOOD },
		{ 126, "0", "0", READING_GOOD },    { 127, "0", "1", READING_BAD },
		{ 150, "0", "1", READING_BAD },	    { 151, "0", "1", READING_GOOD },
	};
	_cleanup_(wire_freep) Wire__HardwareNotes *notes =
		wire_new(&wire__hardware_notes__descriptor);
	_cleanup_(freep) char *config = NULL;
	struct utsname system;

	fake_root_make(root);
	CU_ASSERT_EQUAL(read_with(reading_of_memory, 0, notes), READING_UNKNOWN);
	CU_ASSERT_STRING_EQUAL(buf_str(&found.gaps), "the kernel has no EDAC driver for the "
						     "memory, no BMC is found at /dev/ipmi0");
	for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
		fake_root_put(root, "sys/devices/system/edac/mc/mc1/ce_count", steps[i].corrected);
		fake_root_put(root, "sys/devices/system/edac/mc/mc1/ue_count",
			      steps[i].uncorrected);
		CU_ASSERT(read_with(reading_of_memory, steps[i].hour, notes) == steps[i].reading);
		CU_ASSERT_STRING_EQUAL(buf_str(&found.gaps), "");
	}
	uname(&system);
	config = mem_printf("boot/config-%s", system.release);
	fake_root_put(root, config, "CONFIG_RAS=y\nCONFIG_RAS_CEC=y\n");
	read_with(reading_of_memory, 200, notes);
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&found.gaps), "ras=cec_disable"));
	fake_root_put(root, "proc/cmdline", "quiet ras=cec_disable\n");
	read_with(reading_of_memory, 200, notes);
	CU_ASSERT_STRING_EQUAL(buf_str(&found.gaps), "");
	fake_root_remove(root);
}

/* The program prints that text, with " in place of ', and fails as smartctl does for a bad disk. */
static void put_program(const char *name, const char *output)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", root, name);
	_cleanup_(freep) char *script =
		mem_printf("#!/bin/sh\necho \"%s\" | tr \\' '\"'\nexit 8\n", output);

	fake_root_put(root, name, script);
	CU_ASSERT_EQUAL(chmod(path, 0700), 0);
}

static void test_disks(void)
{
	fake_root_make(root);
	put_program("bin/lsblk",
		    "{'blockdevices':[{'kname':'sda','type':'disk','mountpoints':[null],"
		    "'children':[{'kname':'md0','type':'raid1','mountpoints':['/']}]},"
		    "{'kname':'sdx','type':'disk','mountpoints':['/clusterstorage/data1']}]}");
	CU_ASSERT_EQUAL(read_with(reading_of_disks, 0, NULL), READING_UNKNOWN);
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&found.gaps), "smartmontools is not installed"));
	put_program("bin/smartctl", "{'smart_status':{'passed':true}}");
	CU_ASSERT_EQUAL(read_with(reading_of_disks, 0, NULL), READING_GOOD);
	put_program("bin/smartctl", "{'smart_status':{'passed':false}}");
	fake_root_put(root, "sys/block/md0/md/degraded", "1\n");
	CU_ASSERT_EQUAL(read_with(reading_of_disks, 0, NULL), READING_BAD);
	CU_ASSERT_STRING_EQUAL(buf_str(&found.faults), "system RAID md0 lacks a disk, system disk "
						       "sda fails its SMART health check");
	fake_root_remove(root);
}

/* Only the BMC sees the drives behind a RAID controller. */
static void test_raid_controller(void)
{
	fake_root_make(root);
	put_program("bin/lsblk",
		    "{'blockdevices':[{'kname':'sda','type':'disk','mountpoints':['/']}]}");
	put_program("bin/smartctl", "{'smartctl':{'exit_status':2}}");
	fake_root_put(root, "dev/ipmi0", "");
	CU_ASSERT_EQUAL(read_with(reading_of_disks, 0, NULL), READING_UNKNOWN);
	CU_ASSERT_STRING_EQUAL(buf_str(&found.gaps),
			       "smartctl gets no verdict on sda, ipmitool is not installed");
	put_program("bin/ipmitool", "Could not open device");
	CU_ASSERT_EQUAL(read_with(reading_of_disks, 0, NULL), READING_UNKNOWN);
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&found.gaps), "the BMC does not answer"));
	fake_root_put(root, "bin/ipmitool",
		      "#!/bin/sh\necho 'Bay | 01h | ok | 4.1 | Drive Present'");
	CU_ASSERT_EQUAL(read_with(reading_of_disks, 0, NULL), READING_GOOD);
	CU_ASSERT_STRING_EQUAL(buf_str(&found.gaps), "");
	CU_ASSERT_STRING_EQUAL(buf_str(&found.sources), "the BMC's drive sensors");
	hardware_findings_free(&found);
	fake_root_remove(root);
}

static void test_sensors(void)
{
	static const struct {
		enum sensor_type type;
		const char *rest, *fault;	/* of the line after its number; "": it is good */
	} lines[] = {
		{ SENSOR_POWER_SUPPLY, "ok | 10.1 | 50 Watts, Presence detected", "" },
		{ SENSOR_POWER_SUPPLY, "ok | 10.1 | Presence detected, Power Supply Inactive", "" },
		{ SENSOR_POWER_SUPPLY, "ok | 10.1 | Predictive Failure Deasserted", "" },
		{ SENSOR_POWER_SUPPLY, "ok | 10.1 | Predictive Failure Asserted", "about to fail" },
		{ SENSOR_POWER_SUPPLY, "ok | 10.1 | AC out-of-range, but present", "wrong input" },
		{ SENSOR_POWER_SUPPLY, "ok | 10.1 | Presence detected, Config Error", "not match" },
		{ SENSOR_POWER_UNIT, "ok | 21.1 | Fully Redundant", "" },
		{ SENSOR_POWER_UNIT, "ok | 21.1 | Non-Redundant: Sufficient from Redundant",
		  "lost power redundancy" },
		{ SENSOR_MEMORY, "ok | 32.5 | Memory Device Disabled, Presence Detected", "" },
		{ SENSOR_MEMORY, "ok | 32.1 | Correctable ECC, Presence Detected", "" },
		{ SENSOR_MEMORY, "ok | 32.1 | Redundancy Lost", "" },
		{ SENSOR_MEMORY, "ok | 34.1 | Uncorrectable ECC", "" },
		{ SENSOR_MEMORY, "ok | 32.1 | Uncorrectable ECC", "an uncorrectable memory error" },
		{ SENSOR_DRIVE, "ok | 4.1 | Drive Present, Parity Check In Progress", "" },
		{ SENSOR_DRIVE, "ok | 4.1 | Drive Present, Drive Fault", "a failed drive" },
		{ SENSOR_DRIVE, "ns | 4.1 | Disabled", "" },
		{ SENSOR_TEMPERATURE, "unc | 3.1 | 80 degrees C", "" },
		{ SENSOR_TEMPERATURE, "ok | 3.1 | Transition to Non-critical from OK", "" },
		{ SENSOR_TEMPERATURE, "ucr | 3.1 | 95 degrees C", "overheating" },
		{ SENSOR_FAN, "lnr | 29.1 | 0 RPM", "" },
		{ SENSOR_FAN, "ok | 29.1 | 4200 RPM", "" },
		{ SENSOR_FAN, "lnr | 29.1 | 0 RPM", "a fan that has stopped" },
		{ SENSOR_FAN, "ok | 7.1 | Redundancy Lost", "lost fan redundancy" },
	};
	_cleanup_(wire_freep) Wire__HardwareNotes *notes =
		wire_new(&wire__hardware_notes__descriptor);

	for (size_t i = 0; i < ARRAY_SIZE(lines); i++) {
		_cleanup_(freep) char *line = mem_printf("S1  | 41h | %s\n", lines[i].rest);
		_cleanup_(buf_free) struct buf faults = { 0 };

		hardware_judge_sensors(lines[i].type, line, notes, &faults);
		if (!strstr(buf_str(&faults), lines[i].fault) || !faults.len != !*lines[i].fault)
			CU_FAIL(lines[i].rest);
	}
}

#define ATA(id, name, raw)                                                                         \
	"'ata_smart_attributes':{'table':[{'id':" id ",'name':'" name "',"                         \
	"'raw':{'value':8589934592,'string':'" raw "'}}]}"

static void test_counters_of_damage(void)
{
	static const char *const disks[][2] = {
		{ ATA("5", "Reallocated_Sector_Ct", "0 (2000 0)"), "" },
		{ ATA("5", "Reallocated_Sector_Ct", "99"), "" },
		{ ATA("5", "Reallocated_Sector_Ct", "100"), "100 or more bad sectors" },
		{ ATA("197", "Not_In_Use", "700"), "" },
		{ ATA("197", "Current_Pending_Sector", "8"), "uncorrectable errors" },
		{ "'scsi_grown_defect_list':260", "100 or more bad sectors" },
		{ "'scsi_error_counter_log':{'read':{'total_uncorrected_errors':1}}", "" },
		{ "'scsi_error_counter_log':{'write':{'total_uncorrected_errors':535}}", "errors" },
		{ "'nvme_smart_health_information_log':{'media_errors':7}", "errors" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(disks); i++) {
		_cleanup_(freep) char *text =
			mem_printf("{'smart_status':{'passed':true},%s}", disks[i][0]);
		_cleanup_(buf_free) struct buf faults = { 0 };
		json_auto_t *report = NULL;

		for (char *quote = text; (quote = strchr(quote, '\''));)
			*quote = '"';
		report = json_loads(text, 0, NULL);
		CU_ASSERT(hardware_judge_disk("sda", report, &faults));
		if (!strstr(buf_str(&faults), disks[i][1]) || !faults.len != !*disks[i][1])
			CU_FAIL(disks[i][0]);
	}
}

static void test_probe_needs_another_writer(void)
{
	fake_root_make(root);
	CU_ASSERT_FALSE(write_probe_passes(root, 1));
	CU_ASSERT_FALSE(write_probe_passes(root, 1));
	CU_ASSERT(write_probe_passes(root, 2) && write_probe_passes(root, 1));
	fake_root_remove(root);
	CU_ASSERT_FALSE(write_probe_passes(root, 1));
}

UNIT_MAIN("agents/vm/hardware",
	  { "memory", test_memory },
	  { "disks", test_disks },
	  { "raid-controller", test_raid_controller },
	  { "sensors", test_sensors },
	  { "counters-of-damage", test_counters_of_damage },
	  { "probe-needs-another-writer", test_probe_needs_another_writer })
