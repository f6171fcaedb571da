/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests giving disks their stable names in operators' requests. */
#include "clusterd/control/command_disk_name.h"

#include <string.h>

#include "tests/unit/control_fixture.h"
#include "tests/unit/unit.h"

#define XML(disk)                                                                                  \
	"\"xml\":\"<domain><devices><disk type='block'><source dev='" disk "'/></disk><disk "      \
	"type='file'><source file='/dev/sdc'/></disk></devices></domain>\""

static void test_requests(void)
{
	static char wwn[] = "/dev/disk/by-id/wwn-0x6001", ata[] = "/dev/disk/by-id/ata-DISK_1";
	static const struct disk_name names[] = { { "/dev/sdb", wwn }, { "/dev/sdc", ata } };
	static const struct {
		const char *request;
		const char *has, *has_not;	/* NULL: there is nothing to rename */
	} cases[] = {
		{ "{\"do\":\"vm-add\"," XML("/dev/sdb") "}", "dev=\\\"/dev/disk/by-id/wwn-0x6001",
		  "/dev/sdb" },
		{ "{\"do\":\"vm-edit\",\"name\":\"a\"," XML("/dev/sdbc") "}", "/dev/sdbc",
		  "/dev/sdc" },
		{ "{\"do\":\"vm-disk-add\",\"source\":\"/dev/sdc\"}", "by-id/ata-DISK_1",
		  "/dev/sdc" },
		{ "{\"do\":\"vm-disk-add\",\"source\":\"/dev/sdd\"}", NULL, NULL },
		{ "{\"do\":\"vm-add\",\"keep_names\":true," XML("/dev/sdb") "}", NULL, NULL },
		{ "{\"do\":\"vm-add\",\"xml\":\"no definition\"}", NULL, NULL },
		{ "{\"do\":\"vm-size\",\"name\":\"a\"}", NULL, NULL },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		json_t *request = json_loads(cases[i].request, 0, NULL);
		json_t *renamed = command_rename(request, names, ARRAY_SIZE(names));
		char *text = renamed ? json_dumps(renamed, 0) : NULL;

		CU_ASSERT_PTR_NOT_NULL_FATAL(request);
		CU_ASSERT_EQUAL(renamed != NULL, cases[i].has != NULL);
		CU_ASSERT(!text || (strstr(text, cases[i].has) && !strstr(text, cases[i].has_not)));
		CU_ASSERT(!renamed || json_equal(json_object_get(request, "do"),
						 json_object_get(renamed, "do")));
		free(text);
		json_decref(renamed);
		json_decref(request);
	}
}

UNIT_MAIN("clusterd/control/command_disk_name", { "requests", test_requests })
