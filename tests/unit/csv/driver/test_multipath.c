/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests multipath's configuration, and reading multipathd's replies. */
#include "csv/driver/multipath.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

static const char wwid[] = "360014056b6e6d1810000000000000000";

static void test_written(void)
{
	char root[FAKE_ROOT_SIZE], path[FAKE_ROOT_SIZE + 64], text[500] = "";
	FILE *file;

	fake_root_make(root);
	fake_root_put(root, "etc/hostname", "n1\n");
	CU_ASSERT(!multipath_says(root, "data1", wwid, 60));
	CU_ASSERT_EQUAL(multipath_write(root, "data1", wwid, 60, 7), 1);
	CU_ASSERT(multipath_says(root, "data1", wwid, 60));
	CU_ASSERT_EQUAL(multipath_write(root, "data1", wwid, 60, 7), 0);
	CU_ASSERT(!multipath_says(root, "data1", wwid, 6));
	CU_ASSERT(!multipath_says(root, "data1", "36", 60));
	CU_ASSERT(!multipath_says(root, "data2", wwid, 60));

	snprintf(path, sizeof(path), "%s/etc/multipath/conf.d/clusterd-data1.conf", root);
	file = fopen(path, "re");
	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	text[fread(text, 1, sizeof(text) - 1, file)] = '\0';
	fclose(file);
	/* Never less than was asked for. */
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "\t\tno_path_retry 9\n"));
	/* It registers our key by what comes up later only if it is to take one from its file. */
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "\t\treservation_key file\n"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "\t\twwid \"360014056b6e6d1810000000000000000\"\n"));
	fake_root_remove(root);
}

static void test_odd_names(void)
{
	char root[FAKE_ROOT_SIZE];

	fake_root_make(root);
	fake_root_put(root, "etc/hostname", "n1\n");
	CU_ASSERT_EQUAL(multipath_write(root, "data1", "", 60, 5), -EINVAL);
	CU_ASSERT_EQUAL(multipath_write(root, "data1", "a\"\n}", 60, 5), -EINVAL);
	CU_ASSERT(!multipath_says(root, "data1", "", 60));
	fake_root_remove(root);
}

static void test_interval(void)
{
	static const struct {
		const char *config;
		uint32_t seconds;
	} cases[] = {
		{ "", 5 },
		{ "defaults {\n\tpolling_interval 2\n\tmax_polling_interval 8\n}\n", 2 },
		{ "defaults {\n\tmax_polling_interval 8\n\tpolling_interval 3\n}\n", 3 },
		{ "defaults {\n\tmax_polling_interval 8\n}\n", 5 },
		{ "polling_interval 10", 10 },
		{ "polling_interval 0", 5 },
		{ "polling_interval", 5 },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		CU_ASSERT_EQUAL(multipath_interval(cases[i].config), cases[i].seconds);
}

/*
 * Our slice is a map above that of dm-multipath, and a logical volume one above that; a bare
 * partition stands on no map.
 */
static void test_below(void)
{
	char root[FAKE_ROOT_SIZE], map[DEVICE_NAME_SIZE] = "";

	fake_root_make(root);
	fake_root_put(root, "sys/block/dm-0/dm/uuid", "mpath-360014056b6e6d1810000000000000000\n");
	fake_root_put(root, "sys/block/dm-1/dm/uuid", "LVM-abc\n");
	fake_root_put(root, "sys/block/dm-1/slaves/dm-0", "");
	fake_root_put(root, "sys/block/dm-2/dm/uuid", "LVM-def\n");
	fake_root_put(root, "sys/block/dm-2/slaves/dm-1", "");
	fake_root_put(root, "sys/block/sda/sda1/partition", "1\n");
	fake_root_put(root, "sys/dev/block/.keep", "");
	fake_root_link(root, "sys/dev/block/254:0", "../../block/dm-0");
	fake_root_link(root, "sys/dev/block/254:1", "../../block/dm-1");
	fake_root_link(root, "sys/dev/block/254:2", "../../block/dm-2");
	fake_root_link(root, "sys/dev/block/8:1", "../../block/sda/sda1");
	CU_ASSERT(multipath_find_below(root, "254:1", map));
	CU_ASSERT_STRING_EQUAL(map, "dm-0");
	*map = '\0';
	CU_ASSERT(multipath_find_below(root, "254:2", map));
	CU_ASSERT_STRING_EQUAL(map, "dm-0");
	*map = '\0';
	CU_ASSERT(multipath_find_below(root, "254:0", map));
	CU_ASSERT_STRING_EQUAL(map, "dm-0");
	CU_ASSERT(!multipath_find_below(root, "8:1", map));
	CU_ASSERT(!multipath_find_below(root, "8:2", map));
	fake_root_remove(root);
}

/* multipathd registers no key again on a path that only the kernel has failed. */
static void test_given_up(void)
{
	static const char paths[] = "sda:active:ready\nsdb:failed:faulty\nsdba:failed:ready\n"
				    "sdc:failed:i/o timeout\nsdd:active:faulty\n";

	CU_ASSERT(!multipath_says_given_up(paths, "sda"));
	CU_ASSERT(multipath_says_given_up(paths, "sdb"));
	CU_ASSERT(!multipath_says_given_up(paths, "sdba"));
	CU_ASSERT(multipath_says_given_up(paths, "sdc"));
	CU_ASSERT(!multipath_says_given_up(paths, "sdd"));
	CU_ASSERT(!multipath_says_given_up(paths, "db"));
	CU_ASSERT(!multipath_says_given_up("", "sdb"));
}

static void test_name(void)
{
	char name[VOLUME_WWID_SIZE];

	multipath_name("naa.60014056b6e6d1810000000000000000", name);
	CU_ASSERT_STRING_EQUAL(name, wwid);
	multipath_name("eui.0123456789abcdef", name);
	CU_ASSERT_STRING_EQUAL(name, "20123456789abcdef");
	multipath_name("t10.ATA QEMU HARDDISK QM00001", name);
	CU_ASSERT_STRING_EQUAL(name, "");
}

static void test_ok(void)
{
	CU_ASSERT(multipath_says_ok("ok\n"));
	CU_ASSERT(!multipath_says_ok("fail\n"));
	CU_ASSERT(!multipath_says_ok("timeout\n"));
	CU_ASSERT(!multipath_says_ok(""));
}

/* Replies of 0.9.4 and 0.11.1; no reply does not mean that the key is missing. */
static void test_lacks_key(void)
{
	static const struct {
		const char *reply;
		bool lacks;
	} cases[] = {
		{ "0\n", true },	 { "1\n", false },   { "unset\n", true },
		{ "unknown\n", true }, { "set\n", false }, { "set", false },
		{ "0", true },	 { "fail\n", false }, { "timeout\n", false },
		{ "", false },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		if (multipath_says_no_key(cases[i].reply) != cases[i].lacks)
			CU_FAIL(cases[i].reply);
}

UNIT_MAIN("csv/driver/multipath", { "written", test_written }, { "odd names", test_odd_names },
	  { "interval", test_interval }, { "below", test_below },
	  { "given up", test_given_up }, { "name", test_name }, { "ok", test_ok },
	  { "lacks key", test_lacks_key })
