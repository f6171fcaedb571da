/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the identity of a clone, and the drive for its seed. */
#include "domain/clone.h"

#include <string.h>

#include "base/mem.h"
#include "domain/device/vlans.h"
#include "domain/hardware.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

#define OLD "11111111-1111-4111-8111-111111111111"
#define NEW "22222222-2222-4222-8222-222222222222"
#define GENID "33333333-3333-4333-8333-333333333333"
#define MAC "52:54:00:aa:00:01"

static struct hardware *machine(const char *head, const char *devices)
{
	_cleanup_(freep) char *xml = mem_printf(
		"<domain type='kvm'><name>gold</name><uuid>" OLD "</uuid><memory>65536</memory>%s"
		"<devices>%s</devices></domain>", head, devices);
	struct hardware *hardware = NULL;
	char why[DOMAIN_WHY_SIZE];

	CU_ASSERT_EQUAL_FATAL(domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why)), 0);
	return hardware;
}

static Wire__Essence *essence_of(const struct hardware *hardware, struct buf *xml)
{
	Wire__Essence *essence = NULL;
	char why[DOMAIN_WHY_SIZE];

	domain_edit_write(hardware, xml);
	CU_ASSERT_EQUAL_FATAL(
		domain_essence_read(buf_str(xml), xml->len, NULL, &essence, why, sizeof(why)), 0);
	return essence;
}

static bool is_this_mac(const void *context, const char *mac)
{
	return strcmp(context, mac) == 0;
}

static void test_identity(void)
{
	static const char *const gone[] = { OLD, MAC, "gold", "tap7", "5901", "address=\"7\"" };
	_cleanup_(domain_edit_freep) struct hardware *hardware = machine(
		"<genid>" OLD "</genid><metadata><v:vlans xmlns:v='" VLANS_NAMESPACE "' cards='" MAC
		"=10'/></metadata><sysinfo type='smbios'><system><entry name='uuid'>" OLD
		"</entry></system></sysinfo><os firmware='efi'><type>hvm</type>"
		"<nvram template='/fw/vars'>/v/gold/nvram.raw</nvram></os>",
		"<interface type='bridge'><mac address='" MAC "'/><source bridge='br0'/>"
		"<target dev='tap7'/></interface><graphics type='vnc' port='5901'/>"
		"<vsock><cid auto='no' address='7'/></vsock>"
		"<serial type='file'><source path='/log/serial'/></serial>");
	_cleanup_(buf_free) struct buf xml = { 0 }, said = { 0 };
	_cleanup_(wire_freep) Wire__Essence *essence = NULL;
	char taken[DOMAIN_MAC_SIZE];
	const struct clone_identity identity = { "web", NEW, GENID, "/v/web/nvram.raw", is_this_mac,
						 taken };

	domain_mac(NEW, 0, taken);
	domain_clone_renew(hardware, &identity, &said);
	essence = essence_of(hardware, &xml);
	for (size_t i = 0; i < ARRAY_SIZE(gone); i++)
		CU_ASSERT_PTR_NULL(strstr(buf_str(&xml), gone[i]));
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&xml), "<genid>" GENID "<"));
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&xml), ">/v/web/nvram.raw</nvram>"));
	CU_ASSERT_STRING_EQUAL(essence->nvram_template, "/fw/vars");
	CU_ASSERT_STRING_NOT_EQUAL(essence->nics[0]->mac, taken);
	CU_ASSERT_EQUAL(essence->nics[0]->vlan, 10);
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&said), "/log/serial"));
}

static void test_nothing_is_added(void)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware =
		machine("<os><type>hvm</type></os>", "");
	const struct clone_identity identity = { "web", NEW, GENID, "/v/web/nvram.raw" };
	_cleanup_(buf_free) struct buf xml = { 0 }, said = { 0 };

	domain_clone_renew(hardware, &identity, &said);
	domain_edit_write(hardware, &xml);
	CU_ASSERT_PTR_NULL(strstr(buf_str(&xml), "genid"));
	CU_ASSERT_PTR_NULL(strstr(buf_str(&xml), "nvram"));
	CU_ASSERT_PTR_NULL(domain_clone_first_mac(hardware, MAC));
	CU_ASSERT_EQUAL(said.len, 0);
}

static void test_seed(void)
{
	static const struct {
		const char *target, *bus, *seed;
		bool cdrom;
		int room;
	} cases[] = {
		{ "vda", "virtio", "vdb", false, 30 },
		{ "sda", "sata", "sdb", true, 30 },
		{ "hda", "ide", "hdb", true, 3 },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *disk = mem_printf(
			"<disk><source file='/v/a'/><target dev='%s' bus='%s'/></disk>",
			cases[i].target, cases[i].bus);
		_cleanup_(domain_edit_freep) struct hardware *hardware = machine("", disk);
		_cleanup_(wire_freep) Wire__Essence *essence = NULL;
		_cleanup_(buf_free) struct buf xml = { 0 };
		int room = 1;

		CU_ASSERT_FATAL(domain_clone_add_seed(hardware, "/v/seed"));
		essence = essence_of(hardware, &xml);
		while (room < 30 && domain_clone_add_seed(hardware, "/v/seed"))
			room++;
		CU_ASSERT_EQUAL_FATAL(room, cases[i].room);
		CU_ASSERT_STRING_EQUAL(essence->disks[1]->target, cases[i].seed);
		CU_ASSERT(essence->disks[1]->readonly);
		CU_ASSERT_EQUAL(essence->disks[1]->cdrom, cases[i].cdrom);
	}
}

UNIT_MAIN("domain/clone", { "identity", test_identity },
	  { "nothing is added", test_nothing_is_added }, { "seed", test_seed })
