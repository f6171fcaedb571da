/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the readings of EDAC and of the system's disks, and the write probe. */
#include <sys/stat.h>

#include "agents/vm/hardware/readings.h"
#include "agents/vm/write_probe.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

static char root[FAKE_ROOT_SIZE];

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

	fake_root_make(root);
	CU_ASSERT_EQUAL(reading_of_memory(root, 0, notes, NULL), READING_UNKNOWN);
	for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
		_cleanup_(buf_free) struct buf why = { 0 };

		fake_root_put(root, "sys/devices/system/edac/mc/mc1/ce_count", steps[i].corrected);
		fake_root_put(root, "sys/devices/system/edac/mc/mc1/ue_count",
			      steps[i].uncorrected);
		CU_ASSERT(reading_of_memory(root, steps[i].hour, notes, &why) == steps[i].reading);
	}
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
	_cleanup_(buf_free) struct buf fault = { 0 };

	fake_root_make(root);
	put_program("bin/lsblk",
		    "{'blockdevices':[{'kname':'sda','type':'disk','mountpoints':[null],"
		    "'children':[{'kname':'md0','type':'raid1','mountpoints':['/']}]},"
		    "{'kname':'sdx','type':'disk','mountpoints':['/clusterstorage/data1']}]}");
	CU_ASSERT_EQUAL(reading_of_disks(root, &fault), READING_UNKNOWN);
	put_program("bin/smartctl", "{'smart_status':{'passed':true}}");
	CU_ASSERT_EQUAL(reading_of_disks(root, &fault), READING_GOOD);
	put_program("bin/smartctl", "{'smart_status':{'passed':false}}");
	fake_root_put(root, "sys/block/md0/md/degraded", "1\n");
	CU_ASSERT_EQUAL(reading_of_disks(root, &fault), READING_BAD);
	CU_ASSERT_STRING_EQUAL(buf_str(&fault), "system RAID md0 lacks a disk, system disk sda "
						"fails its SMART health check");
	fake_root_remove(root);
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
	  { "probe-needs-another-writer", test_probe_needs_another_writer })
