/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests resolving paths by the list of mounts. */
#include "migrate/libvirt/mount_list.h"

#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

static const char list[] = "/dev/sda2 / btrfs rw,subvol=/@ 0 0\n"
			   "proc /proc proc rw 0 0\n"
			   "/dev/sdb /srv/vms btrfs rw 0 0\n"
			   "/dev/sdc /srv/vms/a\\040b btrfs rw 0 0\n"
			   "nas:/vms /nowhere/nfs nfs4 rw,hard 0 0\n"
			   "/dev/sdd /srv btrfs rw 0 0\n"
			   "/dev/sde /srv btrfs rw 0 0\n";

static void test_source(void)
{
	static const char *const cases[][2] = {
		{ "/", "/dev/sda2" },		    { "/home/a", "/dev/sda2" },
		{ "/srv/vms/a.raw", "/dev/sdb" },   { "/srv/vms", "/dev/sdb" },
		{ "/srv/vmsa", "/dev/sde" },	    { "/srv/vms/a b/c", "/dev/sdc" },
		{ "/nowhere/nfs/x", "nas:/vms" },
	};
	_cleanup_(freep) char *file = NULL, *none = NULL;
	char root[FAKE_ROOT_SIZE];

	fake_root_make(root);
	fake_root_put(root, "mounts", list);
	file = mem_printf("%s/mounts", root);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *source = mount_list_source(file, cases[i][0]);

		CU_ASSERT_PTR_NOT_NULL_FATAL(source);
		CU_ASSERT_STRING_EQUAL(source, cases[i][1]);
	}
	fake_root_remove(root);
	none = mount_list_source(file, "/");
	CU_ASSERT_PTR_NULL(none);
}

/* /nowhere/nfs is not there at all: a lookup would find nothing. */
static void test_real(void)
{
	_cleanup_(freep) char *file = NULL, *link = NULL, *to = NULL, *real = NULL, *led = NULL;
	char root[FAKE_ROOT_SIZE];

	fake_root_make(root);
	fake_root_put(root, "mounts", list);
	fake_root_put(root, "to/a", "");
	fake_root_link(root, "link", "to");
	file = mem_printf("%s/mounts", root);
	link = mem_printf("%s/link", root);
	to = mem_printf("%s/to", root);
	real = mount_list_real(file, "/nowhere/nfs");
	CU_ASSERT_PTR_NOT_NULL_FATAL(real);
	CU_ASSERT_STRING_EQUAL(real, "/nowhere/nfs");
	CU_ASSERT_PTR_NULL(mount_list_real(file, "/nowhere/nfs/x"));
	led = mount_list_real(file, link);
	CU_ASSERT_PTR_NOT_NULL_FATAL(led);
	CU_ASSERT_STRING_EQUAL(led, to);
	fake_root_remove(root);
}

UNIT_MAIN("migrate/libvirt/mount_list", { "source", test_source }, { "real", test_real })
