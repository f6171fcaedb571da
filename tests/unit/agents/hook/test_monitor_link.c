/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the link through which an arriving QEMU creates its second monitor. */
#include "agents/hook/monitor_link.h"

#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/arrival_options.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

#define UUID "6a1b0000-0000-4000-8000-000000000001"
#define FOLDER "/var/lib/libvirt/qemu/domain-17-a-name-of-more-than-"

static const char plain[] = "<domain type='kvm' id='17'><name>a-name-of-more-than-twenty</name>"
			    "<uuid>" UUID "</uuid><devices></devices></domain>";

static void test_link(void)
{
	_cleanup_(freep) char *xml = domain_monitor_add(plain), *through = NULL;
	char root[FAKE_ROOT_SIZE], why[400];

	fake_root_make(root);
	through = mem_printf("%s" DOMAIN_MONITOR_SOCKET, root, UUID);
	fake_root_link(root, "/run/libvirt/clusterd-" UUID, "/the/folder/of/its/last/life");
	CU_ASSERT_TRUE(hook_monitor_link_make(root, plain, UUID, why, sizeof(why)));
	CU_ASSERT_FALSE(hook_monitor_link_make(root, xml, UUID, why, sizeof(why)));
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "No such file"));

	fake_root_link(root, "/run/libvirt/clusterd-" UUID, "/the/folder/of/its/last/life");
	fake_root_put(root, FOLDER "/postcopy.sock", "");
	CU_ASSERT_TRUE(hook_monitor_link_make(root, xml, UUID, why, sizeof(why)));
	CU_ASSERT_EQUAL(access(through, F_OK), 0);
	hook_monitor_link_remove(root, UUID);
	CU_ASSERT_NOT_EQUAL(access(through, F_OK), 0);
	fake_root_remove(root);
}

UNIT_MAIN("agents/hook/monitor_link", { "follows the life of the guest", test_link })
