/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests choosing the newest version of a machine type. */
#include "migrate/machine_type.h"

#include <stdlib.h>
#include <string.h>

#include "tests/unit/unit.h"

static const char set[] = "isapc microvm pc pc-i440fx-10.0 pc-i440fx-2.12 pc-i440fx-9.2 pc-q35-7.2 "
			  "pc-q35-8.0 pc-q35-noble pc-q35-rhel9.4.0 q35 virt virt-7.2 x-virt-9.0";

static void newest(const char *defined, const char *expected)
{
	char *found = machine_newest(set, defined);

	CU_ASSERT_STRING_EQUAL(found ? found : "none", expected);
	free(found);
}

static void test_newest(void)
{
	newest("", "pc-i440fx-10.0");
	newest("pc", "pc-i440fx-10.0");
	newest("q35", "pc-q35-8.0");
	newest("virt", "virt-7.2");
	/* Types that have no versions, or are one. */
	newest("microvm", "none");
	newest("pc-q35-7.2", "none");
	newest("s390-ccw-virtio", "none");
	CU_ASSERT_PTR_NULL(machine_newest("", "q35"));
}

UNIT_MAIN("migrate/machine_type", { "newest", test_newest })
