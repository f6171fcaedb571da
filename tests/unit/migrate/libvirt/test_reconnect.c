/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which guests and nodes forbid a restart of libvirtd. */
#include "migrate/libvirt/reconnect.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/mem.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

#define PCI(slot) \
	"<source><address domain='0x0000' bus='0x81' slot='" slot "' function='0x1'/></source>"

static void put_guest(const char *root, const char *home, const char *job, const char *devices)
{
	_cleanup_(freep) char *xml = mem_printf(
		"<domstatus pid='7'><monitor path='/home/monitor.sock'/><libDir path='%s'/>%s"
		"<domain><name>web</name><devices><emulator>/qemu</emulator>%s</devices></domain>"
		"</domstatus>",
		home, job, devices);

	fake_root_put(root, "run/libvirt/qemu/web.xml", xml);
}

static void make_node(char root[FAKE_ROOT_SIZE])
{
	fake_root_make(root);
	fake_root_put(root, "qemu", "");
	fake_root_put(root, "home/monitor.sock", "");
	fake_root_put(root, "home/master-key.aes", "");
	fake_root_put(root, "sys/bus/pci/devices/0000:81:1a.1/config", "");
	fake_root_put(root, "sys/bus/mdev/devices/here/mdev_type", "");
}

/* cause: NULL if the restart is safe. */
static void expect(const char *root, const char *cause)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	bool is_safe = reconnect_is_safe(root, &why);
	bool is_right = cause ? !is_safe && strstr(buf_str(&why), cause) : is_safe;

	if (!is_right)
		printf("expected %s, got %s\n", cause ?: "no risk", buf_str(&why));
	CU_ASSERT(is_right);
}

static void test_devices(void)
{
	static const struct {
		const char *devices, *cause;
	} cases[] = {
		{ "<disk type='file'><address type='pci' slot='0x05'/></disk>", NULL },
		{ "<disk type='volume'/>", "guest web there, which has a disk in a storage pool" },
		{ "<disk><source><reservations managed='no'/></source></disk>", NULL },
		{ "<disk><source><reservations managed='yes'/></source></disk>", "reservations" },
		{ "<hostdev>" PCI("0x1a") "</hostdev>", NULL },
		{ "<hostdev>" PCI("0x1b") "</hostdev>", "0000:81:1b.1 is missing" },
		{ "<interface><actual>" PCI("0x1b") "</actual></interface>", "0000:81:1b.1" },
		{ "<hostdev><source><address uuid='here'/></source></hostdev>", NULL },
		{ "<hostdev><source><address uuid='gone'/></source></hostdev>", "devices/gone" },
		/* libvirt only warns about a missing USB device. */
		{ "<hostdev><source><address bus='1' device='9'/></source></hostdev>", NULL },
		{ "<hostdev><source><adapter name='scsi_host0'/></source></hostdev>", "SCSI" },
		{ "<interface trustGuestRxFilters='no'/>", NULL },
		{ "<interface trustGuestRxFilters='yes'/>", "trustGuestRxFilters" },
		{ "<interface><actual trustGuestRxFilters='yes'/></interface>", "network card" },
		{ "<graphics type='dbus'/>", "D-Bus" },
		{ "<unclosed>", "web.xml cannot be read" },
	};
	char root[FAKE_ROOT_SIZE];

	make_node(root);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		put_guest(root, "/home", "", cases[i].devices);
		expect(root, cases[i].cause);
	}
	fake_root_remove(root);
}

static void test_files(void)
{
	char root[FAKE_ROOT_SIZE];

	make_node(root);
	expect(root, "status files are not in");
	put_guest(root, "/lost", "", "");
	expect(root, "/lost/master-key.aes is missing");
	put_guest(root, "/lost", "<job type='none' async='backup'/>", "");
	expect(root, "/lost/master-key.aes is missing");
	put_guest(root, "/lost", "<job type='none' async='migration out'/>", "");
	expect(root, NULL);
	fake_root_remove(root);
}

static void put_hook(const char *root, const char *name, mode_t mode)
{
	_cleanup_(freep) char *path = mem_printf("%s/etc/libvirt/hooks/%s", root, name);

	fake_root_put(root, path + strlen(root) + 1, "");
	CU_ASSERT_EQUAL(chmod(path, mode), 0);
}

static void test_hooks(void)
{
	char root[FAKE_ROOT_SIZE];

	make_node(root);
	put_guest(root, "/home", "", "");
	put_hook(root, "qemu.d/clusterd", 0755);
	put_hook(root, "qemu.d/site", 0644);
	put_hook(root, "network", 0755);
	expect(root, NULL);
	put_hook(root, "qemu.d/site", 0700);
	expect(root, "the hook /etc/libvirt/hooks/qemu.d/site fails");
	put_hook(root, "qemu", 0755);
	expect(root, "the hook /etc/libvirt/hooks/qemu fails");
	fake_root_remove(root);
}

UNIT_MAIN("migrate/libvirt/reconnect", { "devices", test_devices }, { "files", test_files },
	  { "hooks", test_hooks })
