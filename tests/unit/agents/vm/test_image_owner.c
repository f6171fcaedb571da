/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests finding QEMU's user, and the choice of an image's owner. */
#include "agents/vm/image_owner.h"

#include <stdio.h>

#include "base/mem.h"
#include "domain/metadata.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

/* As libvirt 9.0 has it on Debian, behind what AppArmor says of itself. */
static void test_user(void)
{
	static const char host[] =
		"<capabilities><host><secmodel><model>apparmor</model><doi>0</doi></secmodel>"
		"<secmodel><model>dac</model><doi>0</doi>"
		"<baselabel type='kvm'>+64055:+109</baselabel>"
		"<baselabel type='qemu'>+64055:+109</baselabel></secmodel></host></capabilities>";
	static const char *const others[] = {
		"", "<secmodel><model>dac</model></secmodel>",
		"<secmodel><model>dac</model></secmodel><baselabel>+1:+2</baselabel>",
		"<secmodel><model>selinux</model><baselabel>+1:+2</baselabel></secmodel>",
	};
	uid_t user = 1;
	gid_t group = 1;

	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
		CU_ASSERT(!image_owner_of_qemu(others[i], &user, &group));
	CU_ASSERT_EQUAL(user, 1);
	CU_ASSERT(image_owner_of_qemu(host, &user, &group));
	CU_ASSERT_EQUAL(user, 64055);
	CU_ASSERT_EQUAL(group, 109);
}

static void test_setting(void)
{
	CU_ASSERT(image_owner_is_dynamic(""));
	CU_ASSERT(image_owner_is_dynamic("#dynamic_ownership = 0\nuser = \"root\"\n"));
	CU_ASSERT(image_owner_is_dynamic("dynamic_ownership = 1"));
	CU_ASSERT(!image_owner_is_dynamic("user = \"root\"\n  dynamic_ownership=0\n"));
	CU_ASSERT(!image_owner_is_dynamic("dynamic_ownership = 0\n"));
}

#define DISK(target, label)                                                                        \
	"<disk><source file='x'>" label "</source><target dev='" target "'/></disk>"

/* On a volume, and written; what has an owner by its definition is left to libvirt. */
static void test_choice(void)
{
	static const char *const targets[] = { "vda", "vdb", "vdc" };
	_cleanup_(buf_free) struct buf xml = { 0 };
	Wire__Disk disks[3], *list[3];
	const Wire__Disk *chosen[3];
	char root[FAKE_ROOT_SIZE], file[100];
	const char *shared = root;

	fake_root_make(root);
	fake_root_put(root, "a", "");
	snprintf(file, sizeof(file), "%s/a", root);
	for (size_t i = 0; i < ARRAY_SIZE(disks); i++) {
		disks[i] = (Wire__Disk)WIRE__DISK__INIT;
		disks[i].kind = (char *)"file";
		disks[i].source = file;
		disks[i].target = (char *)targets[i];
		list[i] = &disks[i];
	}
	disks[2].readonly = true;
	buf_append_str(&xml, "<domain><devices>" DISK("vda", "<seclabel model='dac' relabel='no'/>")
			     DISK("vdb", "") DISK("vdc", "") "</devices></domain>");
	CU_ASSERT_EQUAL_FATAL(image_owner_choose(&xml, list, 3, &shared, 1, chosen), 1);
	CU_ASSERT_PTR_EQUAL(chosen[0], list[1]);
	CU_ASSERT_EQUAL(image_owner_choose(&xml, list, 3, NULL, 0, chosen), 0);
	/* A read-only disk is chosen if the original of an import lies below it. */
	disks[2].chain = (char *[]){ (char *)"/v/vdc.import.qcow2", (char *)"/old/a.vmdk" };
	disks[2].n_chain = 2;
	CU_ASSERT_EQUAL(image_owner_choose(&xml, list, 3, &shared, 1, chosen), 2);
	buf_reset(&xml);
	buf_append_str(&xml, "<domain><devices>" DISK("vda", "") DISK("vdb", "") "</devices>"
			     "<seclabel type='static' model='dac'><label>+1000:+1000</label>"
			     "</seclabel></domain>");
	CU_ASSERT_EQUAL(image_owner_choose(&xml, list, 3, &shared, 1, chosen), 0);
	fake_root_remove(root);
}

/* Before the first start they are not there yet. */
static void test_variables(void)
{
	_cleanup_(buf_free) struct buf xml = { 0 };
	Wire__Disk disk = WIRE__DISK__INIT, *list = &disk;
	const Wire__Disk *chosen;
	char root[FAKE_ROOT_SIZE], file[100];
	const char *shared = root;

	fake_root_make(root);
	snprintf(file, sizeof(file), "%s/nvram.raw", root);
	buf_printf(&xml, "<domain><os><nvram>%s</nvram></os></domain>", file);
	disk.kind = (char *)"file";
	disk.source = file;
	disk.target = (char *)"vda";
	CU_ASSERT_EQUAL(image_owner_choose(&xml, &list, 1, &shared, 1, &chosen), 0);
	disk.target = (char *)DOMAIN_VARIABLES_TARGET;
	CU_ASSERT_EQUAL(image_owner_choose(&xml, &list, 1, &shared, 1, &chosen), 1);
	fake_root_put(root, "nvram.raw", "");
	CU_ASSERT_EQUAL(image_owner_choose(&xml, &list, 1, &shared, 1, &chosen), 1);
	CU_ASSERT_EQUAL(image_owner_choose(&xml, &list, 1, NULL, 0, &chosen), 0);
	fake_root_remove(root);
}

UNIT_MAIN("agents/vm/image_owner", { "user", test_user }, { "setting", test_setting },
	  { "choice", test_choice }, { "variables", test_variables })
