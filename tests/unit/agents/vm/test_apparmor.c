/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rules have the form of libvirt 9.0. The lab's case backup_to_nfs has them enforced. */
#include "agents/vm/snapshot/apparmor.h"

#include <stdio.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

#define UUID "00000000-0000-4000-8000-000000000001"
#define RULES "/etc/apparmor.d/libvirt/libvirt-" UUID ".files"
#define READS "  \"/dev/null\" rk,\n"
#define OTHER "  \"/dev/null2\" rk,\n  deny \"/dev/null2\" w,\n"

/* A disk of an lvm volume is a link, and the rules name its device. */
static void test_denial(void)
{
	char root[FAKE_ROOT_SIZE], rules[200] = "";
	_cleanup_(freep) char *image = NULL, *path = NULL;
	FILE *file;

	fake_root_make(root);
	image = mem_printf("%s/vda.raw", root);
	path = mem_printf("%s" RULES, root);
	fake_root_link(root, "/vda.raw", "/dev/null");
	CU_ASSERT_EQUAL(apparmor_drop_denial(root, UUID, image), 0);
	fake_root_put(root, RULES, READS "  deny \"/dev/null\" w,\n" OTHER);
	for (int i = 0; i < 2; i++)
		CU_ASSERT_EQUAL(apparmor_drop_denial(root, UUID, image), 0);
	file = fopen(path, "re");
	CU_ASSERT_FATAL(file && fread(rules, 1, sizeof(rules) - 1, file) > 0);
	fclose(file);
	CU_ASSERT_STRING_EQUAL(rules, READS OTHER);
	fake_root_remove(root);
}

UNIT_MAIN("agents/vm/apparmor", { "denial", test_denial })
