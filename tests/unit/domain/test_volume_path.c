/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests judging whether a path lies on a volume. */
#include "domain/volume_path.h"

#include <stdio.h>

#include "tests/unit/unit.h"

static const char *const volumes[] = {
	"/clusterstorage/data1",
	"/clusterstorage/data10/",
	"/clusterstorage/data1/inner",
	"relative",
	"/bad/../volume",
	"//clusterstorage/./data2//",
};

static void test_table(void)
{
	static const struct {
		const char *path;
		int volume;		/* -1: none */
	} cases[] = {
		{ "/clusterstorage/data1/a.raw", 0 },
		{ "/clusterstorage/data1/dir/a.raw", 0 },
		{ "//clusterstorage///data1/./a.raw", 0 },
		{ "/clusterstorage/data10/a.raw", 1 },
		{ "/clusterstorage/data1/inner/a.raw", 2 },
		{ "/clusterstorage/data1/innermost/a.raw", 0 },
		{ "/clusterstorage/data2/a.raw", 5 },
		{ "/clusterstorage/data1/...", 0 },
		{ "/clusterstorage/data1/.hidden", 0 },
		{ "/clusterstorage/data1/..hidden", 0 },
		{ "/clusterstorage/data1", -1 },
		{ "/clusterstorage/data1/", -1 },
		{ "/clusterstorage/data1/.", -1 },
		{ "/clusterstorage/data1x/a.raw", -1 },
		{ "/clusterstorage/data", -1 },
		{ "/clusterstorage/data1/../data1/a.raw", -1 },
		{ "/clusterstorage/data1/..", -1 },
		{ "/clusterstorage/data1/x/../../etc/passwd", -1 },
		{ "clusterstorage/data1/a.raw", -1 },
		{ "relative/a.raw", -1 },
		{ "/relative/a.raw", -1 },
		{ "/bad/../volume/a", -1 },
		{ "/volume/a", -1 },
		{ "/", -1 },
		{ "", -1 },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		size_t volume = 99;
		bool on = domain_path_on_volume(cases[i].path, volumes, ARRAY_SIZE(volumes),
						&volume);

		if (on != (cases[i].volume >= 0))
			printf("case %s\n", cases[i].path);
		CU_ASSERT_EQUAL(on, cases[i].volume >= 0);
		CU_ASSERT_EQUAL(volume, on ? (size_t)cases[i].volume : 99);
	}
}

static void test_none(void)
{
	CU_ASSERT_FALSE(domain_path_on_volume("/a", NULL, 0, NULL));
	CU_ASSERT_TRUE(domain_path_on_volume("/clusterstorage/data1/a", volumes, 1, NULL));
	/* The root directory is no volume. */
	CU_ASSERT_FALSE(domain_path_on_volume("/a", (const char *const[]){ "/" }, 1, NULL));
}

static void test_passing(void)
{
	static const char *const passing[] = {
		"/dev/sda", "/dev/sdaa12", "//dev/./sdb/", "/dev/vdc1", "/dev/nvme0n1",
		"/dev/nvme10n2p3", "/dev/dm-12", "/dev/mapper/mpatha", "/dev/mapper/mpathbc-part1",
		"/dev/mapper/mpatha1", "/dev/xvda",
	};
	static const char *const lasting[] = {
		"/dev/disk/by-id/wwn-0x6001", "/dev/disk/by-path/sda", "/dev/vg0/sda", "/dev/sd",
		"/dev/mapper/vg0-web1", "/dev/mapper/sda", "/dev/nvme0", "/dev/loop0", "/dev/sdb.a",
		"/srv/sda", "dev/sda", "/dev", "/dev/", "/", "", "default/sda", "/dev/mpatha",
		"/dev/mapper/mpath", "/dev/md0", "/dev/drbd0", "/dev/dm-", "/devel/sda",
	};

	for (size_t i = 0; i < ARRAY_SIZE(passing); i++)
		CU_ASSERT_TRUE(domain_path_is_passing(passing[i]));
	for (size_t i = 0; i < ARRAY_SIZE(lasting); i++)
		CU_ASSERT_FALSE(domain_path_is_passing(lasting[i]));
}

UNIT_MAIN("domain/volume_path", { "passing", test_passing }, { "table", test_table },
	  { "none", test_none })
