/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests finding one disk under two names. */
#include "agents/vm/same_disk.h"

#include <stdio.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

/* libvirt's own driver for tests has a pool in memory, which is at /default-pool. */
static void test_find(void)
{
	char root[FAKE_ROOT_SIZE], a[60], b[60], link[60], none[] = "/default-pool/none";
	char in_pool[] = "default-pool/none", *others[] = { none, b, in_pool, link };
	Wire__SameDisk request = WIRE__SAME_DISK__INIT;

	fake_root_make(root);
	fake_root_put(root, "a", "");
	fake_root_put(root, "b", "");
	fake_root_link(root, "link", "a");
	snprintf(a, sizeof(a), "%s/a", root);
	snprintf(b, sizeof(b), "%s/b", root);
	snprintf(link, sizeof(link), "%s/link", root);
	request.libvirt_uri = (char *)"test:///default";
	request.disk = a;
	request.others = others;
	request.n_others = 3;
	CU_ASSERT_EQUAL(same_disk_find(&request), 0);
	request.n_others = 4;
	CU_ASSERT_EQUAL(same_disk_find(&request), 4);
	/* One that libvirt does not know is that of the same name. */
	request.disk = in_pool;
	CU_ASSERT_EQUAL(same_disk_find(&request), 3);
	/* Without libvirt, too. */
	request.libvirt_uri = (char *)"qemu+unix:///system?socket=/nonexistent";
	CU_ASSERT_EQUAL(same_disk_find(&request), 3);
	fake_root_remove(root);
}

UNIT_MAIN("agents/vm/same_disk", { "find", test_find })
