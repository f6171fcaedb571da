/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the PCIe ports that a boot adds, and the count of those that a running guest has free. */
#include "domain/device/ports.h"

#include <string.h>

#include "domain/definition.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

#define DISK WIRE__DOM_CHANGE__KIND__DISK
#define NIC WIRE__DOM_CHANGE__KIND__NIC

#define GUEST(machine, devices)                                                                    \
	"<domain><os><type machine='" machine "'>hvm</type></os><devices>"                         \
	"<controller type='pci' index='0' model='pcie-root'/>"                                     \
	"<controller type='usb' model='none'/><memballoon model='none'/>" devices                  \
	"</devices></domain>"
#define AT(bus, slot) "<address type='pci' bus='" bus "' slot='" slot "' function='0x0'/>"
#define PCI(index, model, parts)                                                                   \
	"<controller type='pci' index='" index "' model='" model "'>" parts "</controller>"
#define PORT(index, slot) PCI(index, "pcie-root-port", AT("0x00", slot))
#define HARD_DISK(target, bus, parts)                                                              \
	"<disk><target dev='" target "' bus='" bus "'/>" parts "</disk>"
#define CARD(mac, model)                                                                           \
	"<interface type='bridge'><mac address='" mac "'/><model type='" model "'/></interface>"
#define ONE_FREE PORT("1", "0x02") PORT("2", "0x03") HARD_DISK("vda", "virtio", AT("0x01", "0x00"))
#define BRIDGE PCI("3", "pcie-to-pci-bridge", AT("0x01", "0x00"))

static struct hardware *read_hardware(const char *xml)
{
	struct hardware *hardware = NULL;
	char why[DOMAIN_WHY_SIZE];

	CU_ASSERT_EQUAL_FATAL(domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why)), 0);
	return hardware;
}

/* Returns the free ports after a boot; the definition then contains that text. */
static unsigned after_boot(const char *xml, const char *text)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = read_hardware(xml);
	_cleanup_(wire_freep) Wire__GuestPorts *ports = NULL;
	_cleanup_(buf_free) struct buf out = { 0 };

	domain_ports_top_up(hardware);
	CU_ASSERT_FALSE(domain_ports_top_up(hardware));
	domain_edit_write(hardware, &out);
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&out), text));
	ports = domain_ports_read(buf_str(&out));
	return ports ? ports->free : 0;
}

static void test_top_up(void)
{
	CU_ASSERT_EQUAL(after_boot(GUEST("q35", ONE_FREE), "index=\"7\""), PORTS_SPARE);
	/* Devices without an address take their ports first. */
	CU_ASSERT_EQUAL(after_boot(GUEST("q35", HARD_DISK("vda", "virtio", "")
					 HARD_DISK("sda", "sata", "") CARD("a", "virtio")), ""),
			PORTS_SPARE + 2);
	CU_ASSERT_EQUAL(after_boot(GUEST("pc-q35-6.1", PORT("12", "0x02")), ""), 3);
}

/* Otherwise the guest would count its buses anew, and rename its cards. */
static void test_new_ports_come_last(void)
{
	after_boot(GUEST("q35", ONE_FREE), "bus=\"0\" slot=\"16\" function=\"0\"");
	after_boot(GUEST("q35", PORT("1", "0x17")), "slot=\"23\" function=\"5\"");
	after_boot(GUEST("q35", PCI("1", "dmi-to-pci-bridge", AT("0x00", "0x1e"))),
		   "slot=\"30\" function=\"6\"");
	after_boot(GUEST("q35", "<sound>" AT("0x00", "0x10") "</sound>"),
		   "slot=\"17\" function=\"5\"");
}

static void test_left_alone(void)
{
	static const char *const guests[] = {
		GUEST("pc", ""),
		GUEST("q35", PCI("1", "pcie-root-port", "<target hotplug='off'/>")),
		GUEST("q35", PCI("1", "pcie-expander-bus", "")),
		GUEST("q35", PCI("1", "dmi-to-pci-bridge", "")),
	};

	for (size_t i = 0; i < ARRAY_SIZE(guests); i++) {
		_cleanup_(domain_edit_freep) struct hardware *hardware = read_hardware(guests[i]);

		CU_ASSERT_FALSE(domain_ports_top_up(hardware));
	}
}

static void test_count(void)
{
	_cleanup_(wire_freep) Wire__GuestPorts *ports = domain_ports_read(GUEST("q35", ONE_FREE));
	_cleanup_(domain_edit_freep) struct hardware *added = read_hardware(
		GUEST("q35", HARD_DISK("sda", "scsi", "") HARD_DISK("sdb", "scsi", "")
		      HARD_DISK("vdb", "virtio", "") CARD("a", "e1000")));

	CU_ASSERT_EQUAL_FATAL(ports->free, 1);
	CU_ASSERT(domain_ports_take(ports, added, DISK, "sda"));
	CU_ASSERT(domain_ports_take(ports, added, DISK, "sdb"));
	CU_ASSERT_FALSE(domain_ports_take(ports, added, DISK, "vdb"));
	CU_ASSERT_FALSE(domain_ports_take(ports, added, NIC, "a"));
	domain_ports_release(ports, added, DISK, "sda");
	CU_ASSERT_EQUAL(ports->free, 0);
	ports->has_bridge = true;
	CU_ASSERT(domain_ports_take(ports, added, NIC, "a"));
	domain_ports_release(ports, added, DISK, "vdb");
	CU_ASSERT_EQUAL(ports->free, 1);
}

static bool card_gets_port(const char *running, const char *card)
{
	_cleanup_(domain_edit_freep) struct hardware *live = read_hardware(running);
	_cleanup_(domain_edit_freep) struct hardware *added = read_hardware(card);
	_cleanup_(buf_free) struct buf xml = { 0 };

	domain_ports_place_card(added, "a", live);
	domain_edit_find(added, NIC, "a", &xml);
	return strstr(buf_str(&xml), "bus=\"2\" slot=\"0\"");
}

static void test_older_cards(void)
{
	CU_ASSERT(card_gets_port(GUEST("q35", ONE_FREE), GUEST("q35", CARD("a", "rtl8139"))));
	CU_ASSERT_FALSE(card_gets_port(GUEST("q35", ONE_FREE), GUEST("q35", CARD("a", "virtio"))));
	CU_ASSERT_FALSE(card_gets_port(GUEST("q35", ONE_FREE BRIDGE),
				       GUEST("q35", CARD("a", "rtl8139"))));
}

UNIT_MAIN("domain/ports", { "top_up", test_top_up },
	  { "new_ports_come_last", test_new_ports_come_last }, { "left_alone", test_left_alone },
	  { "count", test_count }, { "older_cards", test_older_cards })
