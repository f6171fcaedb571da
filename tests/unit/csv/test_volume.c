/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the checks of a volume's description and of its disks. */
#include <errno.h>

#include "csv/volume.h"
#include "tests/unit/unit.h"

#define WWID "naa.60014051234567890abcdef012345678"

static void test_check(void)
{
	static const struct {
		struct volume_given given;
		int result;
	} cases[] = {
		{ { "data1", "dir", "/srv/data", true, "", "" }, 0 },
		{ { "data1", "dir", "/srv/data", false, "", "" }, -EINVAL },
		{ { "data 1", "dir", "/srv/data", true, "", "" }, -EINVAL },
		{ { "data/1", "gfs2", "/clusterstorage/data/1", false, "", WWID }, -EINVAL },
		{ { "data1", "ntfs", "/srv/data", true, "", "" }, -EINVAL },
		{ { "data1", "dir", "srv/data", true, "", "" }, -EINVAL },
		{ { "data1", "dir", "/srv/../data", true, "", "" }, -EINVAL },
		{ { "data1", "dir", "/srv//data", true, "", "" }, -EINVAL },
		{ { "data1", "dir", "/srv/data/", true, "", "" }, -EINVAL },
		{ { "data1", "dir", "/", true, "", "" }, -EINVAL },
		{ { "data1", "dir", "", true, "", "" }, -EINVAL },
		{ { "data1", "gfs2", "/clusterstorage/data1", false, "", WWID }, 0 },
		{ { "data1", "gfs2", "/clusterstorage/data2", false, "", WWID }, -EINVAL },
		{ { "data1", "gfs2", "/clusterstorage/data1", false, "", "" }, -EINVAL },
		{ { "data1", "gfs2", "/clusterstorage/data1", false, "", "naa./../../x" },
		  -EINVAL },
		{ { "..", "gfs2", "/clusterstorage/..", false, "", WWID }, -EINVAL },
		{ { "data1", "lvm", "/clusterstorage/data1", false, "", WWID }, 0 },
		{ { "data1", "lvm", "/clusterstorage/data1", false, "", "" }, -EINVAL },
		{ { "data1", "nfs", "/clusterstorage/data1", false, "nas:/vms", "" }, 0 },
		{ { "data1", "nfs", "/clusterstorage/data1", false, "[fd00::1]:/vms", "" }, 0 },
		{ { "data1", "nfs", "/clusterstorage/data1", false, "nas", "" }, -EINVAL },
		{ { "data1", "nfs", "/clusterstorage/data1", false, "-o:/vms", "" }, -EINVAL },
		{ { "data1", "nfs", "/clusterstorage/data1", false, "nas:/a,b", "" }, -EINVAL },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		char why[256] = "";

		CU_ASSERT_EQUAL(volume_check(&cases[i].given, why, sizeof(why)), cases[i].result);
		CU_ASSERT_EQUAL(why[0] != '\0', cases[i].result != 0);
	}
}

static void test_holds(void)
{
	CU_ASSERT(volume_holds("/srv/data", "/srv/data/a.raw"));
	CU_ASSERT(volume_holds("/srv/data", "/srv/data/x/a.raw"));
	CU_ASSERT_FALSE(volume_holds("/srv/data", "/srv/data"));
	CU_ASSERT_FALSE(volume_holds("/srv/data", "/srv/database/a.raw"));
	CU_ASSERT_FALSE(volume_holds("/srv/data", "/srv/data/../etc/passwd"));
	CU_ASSERT_FALSE(volume_holds("/srv/data", "srv/data/a.raw"));
}

static void test_check_disk(void)
{
	static const struct {
		const char *name;
		int result;
	} cases[] = {
		{ "web1/vda.raw", 0 },	 { "web1", -EINVAL },	  { "/vda.raw", -EINVAL },
		{ "web1/", -EINVAL },	 { "web1/a/b", -EINVAL }, { "../vda.raw", -EINVAL },
		{ "web1/..", -EINVAL },	 { "web1/-f", -EINVAL },  { "web1/a b", -EINVAL },
		{ "web1/a,b", -EINVAL }, { "", -EINVAL },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		char why[300] = "";

		CU_ASSERT_EQUAL(volume_check_disk(cases[i].name, why, sizeof(why)),
				cases[i].result);
		CU_ASSERT_EQUAL(why[0] != '\0', cases[i].result != 0);
	}
}

UNIT_MAIN("csv/volume", { "check", test_check }, { "holds", test_holds },
	  { "check_disk", test_check_disk })
