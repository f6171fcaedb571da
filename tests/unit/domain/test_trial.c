/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that a trial shows libvirt nothing of the host, the check of pins, and the way back. */
#include "domain/trial.h"

#include <string.h>

#include "base/mem.h"
#include "domain/definition.h"
#include "domain/way_back.h"
#include "tests/unit/unit.h"

static struct hardware *read_with(const char *top, const char *devices)
{
	_cleanup_(freep) char *xml = mem_printf("<domain type='kvm'>%s<os><type>hvm</type></os>"
						"<devices>%s</devices></domain>", top, devices);
	struct hardware *definition = NULL;
	char why[DOMAIN_WHY_SIZE];

	CU_ASSERT_FATAL(domain_edit_read(xml, strlen(xml), &definition, why, sizeof(why)) == 0);
	return definition;
}

static bool has(const struct buf *xml, const char *text)
{
	return strstr(buf_str(xml), text);
}

static void test_nothing_of_the_host(void)
{
	_cleanup_(domain_edit_freep) struct hardware *definition = read_with(
		"<name>a</name>",
		"<disk type='block' device='lun'><source dev='/dev/HOST'/>"
		"<target dev='sda'/></disk>"
		"<disk type='network'><auth username='HOST'/><source protocol='rbd' name='HOST'/>"
		"<backingStore><source file='/HOST'/></backingStore><target dev='vda'/></disk>"
		"<interface type='bridge'><source bridge='HOST'/><boot order='7'/>"
		"<address type='pci' slot='0x09'/></interface>"
		"<hostdev type='mdev'><source><address uuid='HOST'/></source></hostdev>"
		"<tpm><backend type='passthrough'><device path='/dev/HOST'/></backend></tpm>"
		"<serial type='dev'><source path='/dev/HOST'/><log file='/HOST'/></serial>"
		"<input type='evdev'><source dev='/dev/HOST'/></input><input type='tablet'/>"
		"<graphics type='vnc'><listen type='network' network='HOST'/></graphics>"
		"<filesystem><source dir='/HOST'/></filesystem><invented path='/HOST'/>");
	_cleanup_(buf_free) struct buf harmless = { 0 }, whole = { 0 };

	domain_trial_harmless(definition, false, &harmless);
	CU_ASSERT(!has(&harmless, "HOST"));
	CU_ASSERT(!has(&harmless, "<interface") && !has(&harmless, "<tpm"));
	CU_ASSERT(has(&harmless, "dev=\"sda\"") && has(&harmless, "<serial"));
	CU_ASSERT(has(&harmless, "tablet"));
	CU_ASSERT(has(&harmless, "order=\"7\"") && has(&harmless, "slot=\"0x09\""));
	domain_trial_whole(definition, &whole);
	CU_ASSERT(has(&whole, "<interface") && has(&whole, "<tpm"));
}

/* The test driver must refuse neither what QEMU's takes, nor what a start leaves out. */
static void test_for_the_parser(void)
{
	_cleanup_(domain_edit_freep) struct hardware *bare = read_with(
		"<name>test</name><os firmware='efi'><firmware>"
		"<feature enabled='no' name='secure-boot'/></firmware>"
		"<loader readonly='yes' type='pflash'>/fw.fd</loader></os>", "<redirdev/>");
	_cleanup_(domain_edit_freep) struct hardware *no_usb =
		read_with("", "<controller type='scsi'/><controller type='usb' model='none'/>");
	_cleanup_(buf_free) struct buf trial = { 0 }, real = { 0 }, without = { 0 };

	domain_trial_whole(bare, &trial);
	CU_ASSERT(!has(&trial, "<name>test<") && has(&trial, "<controller type=\"usb\"/>"));
	CU_ASSERT(!has(&trial, "firmware") && has(&trial, ">/fw.fd</loader>"));
	domain_edit_write(bare, &real);
	CU_ASSERT(has(&real, "<name>test<") && !has(&real, "controller"));
	domain_trial_whole(no_usb, &without);
	CU_ASSERT(!has(&without, "<controller type=\"usb\"/>"));
}

static void test_pins(void)
{
	static const struct trial_host host = { "0-7", "0-3", "0" }, unknown = { "", "", "" };
	static const struct {
		const char *pins, *lacks;
	} cases[] = {
		{ "<vcpu cpuset='0-3'>1</vcpu>", "" },
		{ "<vcpu cpuset='3-7'>1</vcpu>", "" },
		{ "<vcpu cpuset='0-8,^8'>1</vcpu>", "" },
		{ "<vcpu placement='auto' cpuset='9'>1</vcpu>", "" },
		{ "<vcpu cpuset='5,6'>1</vcpu>", "CPU 5," },
		{ "<vcpu cpuset='0,70'>1</vcpu>", "CPU 70," },
		{ "<cputune><shares>5</shares><emulatorpin cpuset='8'/></cputune>", "CPU 8," },
		{ "<numatune><memory nodeset='0'/></numatune>", "" },
		{ "<numatune><memnode cellid='0' nodeset='0-1'/></numatune>", "NUMA node 1," },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(domain_edit_freep) struct hardware *pinned = read_with(cases[i].pins, "");
		_cleanup_(buf_free) struct buf why = { 0 };

		CU_ASSERT_EQUAL(domain_trial_host_lacks(pinned, &host, &why), *cases[i].lacks != 0);
		CU_ASSERT(has(&why, cases[i].lacks));
		CU_ASSERT(!domain_trial_host_lacks(pinned, &unknown, &why));
	}
}

#define DISK(file, format, target, more)                                                           \
	"<disk type='file'><driver type='" format "'/><source file='/" file "'/>"                  \
	"<target dev='" target "'/>" more "</disk>"

static bool disk_has(const struct hardware *definition, const char *target, const char *text)
{
	_cleanup_(buf_free) struct buf xml = { 0 };

	return domain_edit_find(definition, WIRE__DOM_CHANGE__KIND__DISK, target, &xml) &&
	       has(&xml, text);
}

static void test_way_back(void)
{
	_cleanup_(domain_edit_freep) struct hardware *former = read_with(
		"<name>old</name><memory>64</memory>",
		DISK("base", "raw", "vda", "<address slot='5'/>") DISK("data", "raw", "vdb", "")
		DISK("removed", "raw", "vdc", ""));
	_cleanup_(domain_edit_freep) struct hardware *present = read_with(
		"<name>new</name><memory>80</memory>",
		DISK("overlay", "qcow2", "vda", "<address slot='9'/>")
		DISK("data", "raw", "sda", "<readonly/>")
		DISK("later", "raw", "vdb", "<boot order='1'/>"));
	_cleanup_(buf_free) struct buf xml = { 0 };

	domain_way_back(former, present);
	domain_edit_write(former, &xml);
	CU_ASSERT(has(&xml, "<name>new<") && has(&xml, "<memory>64<"));
	CU_ASSERT(!has(&xml, "/base") && !has(&xml, "/removed") && !has(&xml, "<boot"));
	CU_ASSERT(disk_has(former, "vda", "/overlay") && disk_has(former, "vda", "qcow2"));
	CU_ASSERT(disk_has(former, "vda", "slot=\"5\""));
	CU_ASSERT(disk_has(former, "vdb", "/data") && disk_has(former, "vdb", "<readonly"));
	CU_ASSERT(disk_has(former, "vdc", "/later"));
}

static void test_way_back_of_boot_disk(void)
{
	_cleanup_(domain_edit_freep) struct hardware *former =
		read_with("", DISK("base", "raw", "vda", "<boot order='1'/><transient/>"));
	_cleanup_(domain_edit_freep) struct hardware *present =
		read_with("", DISK("overlay", "qcow2", "sda", "<boot order='1'/>"));

	domain_way_back(former, present);
	CU_ASSERT(disk_has(former, "vda", "/overlay") && disk_has(former, "vda", "<boot"));
	CU_ASSERT(!disk_has(former, "vda", "<transient"));
}

UNIT_MAIN("domain/trial", { "nothing of the host", test_nothing_of_the_host },
	  { "for the parser", test_for_the_parser }, { "pins", test_pins },
	  { "way back", test_way_back }, { "way back of a boot disk", test_way_back_of_boot_disk })
