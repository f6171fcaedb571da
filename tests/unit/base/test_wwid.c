/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests comparing WWIDs in their different spellings. */
#include "base/wwid.h"

#include "base/cleanup.h"
#include "tests/unit/unit.h"

static void test_same(void)
{
	static const struct {
		const char *a, *b;
		bool same;
	} cases[] = {
		{ "naa.5000c500a1b2c3d4", "0x5000C500A1B2C3D4", true },
		{ "naa.5000c500a1b2c3d4", "wwn-0x5000c500a1b2c3d4", true },
		{ "naa.5000c500a1b2c3d4", "scsi-35000c500a1b2c3d4", true },
		{ "naa.5000c500a1b2c3d4", "naa.5000c500a1b2c3d5", false },
		{ "naa.5000c500a1b2c3d4", "NAA.5000C500A1B2C3D4", true },
		{ "naa.5000c500a1b2c3d4", "dm-uuid-mpath-35000c500a1b2c3d4", true },
		{ "eui.0025385971b0c2d1", "eui.0025385971B0C2D1", true },
		{ "t10.A B", "t10.A B", true },
		{ "t10.A B", "t10.A C", false },
		{ "t10.A B", "t10.a B", false },
		{ "", "", false },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		CU_ASSERT_EQUAL(wwid_same(cases[i].a, cases[i].b), cases[i].same);
}

UNIT_MAIN("base/wwid", { "same", test_same })
