/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests giving disks their stable names in operators' requests. */
#include "clusterd/control/command/disk_name.h"

#include <string.h>

#include "tests/unit/control_fixture.h"
#include "tests/unit/unit.h"

#define XML(disk)                                                                                  \
	"\"xml\":\"<domain><devices><disk type='block'><source dev='" disk "'/></disk><disk "      \
	"type='file'><source file='/dev/sdc'/></disk></devices></domain>\""
#define POOLED(driver, volume)                                                                     \
	"\"xml\":\"<domain><devices><disk type='volume'>" driver "<source pool='p' "               \
	"volume='" volume "'/></disk></devices></domain>\""
#define RAW "<driver name='qemu' type='raw'/>"

static struct core *core_with_volume(void)
{
	struct core *core = control_fixture_core(0, 0);
	Wire__Volume volume = WIRE__VOLUME__INIT;

	volume.id = 1;
	volume.name = (char *)"data";
	volume.target = (char *)"/srv/vms";
	control_fixture_load(core, WIRE__TABLE__TABLE_VOLUME, 1, &volume.base);
	return core;
}

static void test_requests(void)
{
	static char shared[] = "/srv/vms/a", local[] = "/var/lib/b";
	static char wwn[] = "/dev/disk/by-id/wwn-0x6001", ata[] = "/dev/disk/by-id/ata-DISK_1";
	static const struct disk_name names[] = {
		{ "/dev/sdb", wwn }, { "/dev/sdc", ata }, { "p/a", shared }, { "p/b", local }
	};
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
		{ "{\"do\":\"vm-add\"," POOLED(RAW, "a") "}",
		  "<source file=\\\"/srv/vms/a\\\"/>", "volume" },
		{ "{\"do\":\"vm-add\"," POOLED(RAW, "b") "}", NULL, NULL },
		{ "{\"do\":\"vm-add\"," POOLED("", "a") "}", NULL, NULL },
	};
	struct core *core = core_with_volume();

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		json_t *request = json_loads(cases[i].request, 0, NULL);
		bool is_renamed[ARRAY_SIZE(names)] = { false };
		json_t *renamed = command_rename(request, core_state(core), names,
						 ARRAY_SIZE(names), is_renamed);
		char *text = renamed ? json_dumps(renamed, 0) : NULL;

		CU_ASSERT_PTR_NOT_NULL_FATAL(request);
		CU_ASSERT_EQUAL(renamed != NULL, cases[i].has != NULL);
		CU_ASSERT(!text || (strstr(text, cases[i].has) && !strstr(text, cases[i].has_not)));
		CU_ASSERT(!renamed || json_equal(json_object_get(request, "do"),
						 json_object_get(renamed, "do")));
		CU_ASSERT(!renamed || memchr(is_renamed, true, sizeof(is_renamed)));
		CU_ASSERT_FALSE(is_renamed[3]);
		free(text);
		json_decref(renamed);
		json_decref(request);
	}
	core_free(core);
}

UNIT_MAIN("clusterd/control/command_disk_name", { "requests", test_requests })
