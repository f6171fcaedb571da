/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the settings of network cards and disks in a definition, and how the hook reads VLANs. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "agents/hook/vlans.h"
#include "base/mem.h"
#include "domain/definition.h"
#include "domain/device/disk_limits.h"
#include "domain/device/nic.h"
#include "domain/device/vlans.h"
#include "tests/unit/unit.h"

#define MAC "52:54:00:aa:00:01"
#define OTHER "52:54:00:aa:00:02"
#define DOMAIN(metadata, devices)                                                                  \
	"<domain type='kvm'><name>a</name><uuid>24a2fa07-4b94-5348-8da7-519dd38d7895</uuid>"       \
	metadata "<memory>65536</memory><os><type>hvm</type></os><devices>" devices                \
	"</devices></domain>"
#define VLANS(cards)                                                                               \
	"<metadata><v:vlans xmlns:v=\"" VLANS_NAMESPACE "\" cards=\"" cards "\"/></metadata>"
#define CARD(mac, more)                                                                            \
	"<interface type='bridge'><mac address='" mac "'/><source bridge='br0'/>" more             \
	"</interface>"

static char why[DOMAIN_WHY_SIZE];

static struct hardware *open_definition(const char *xml)
{
	struct hardware *hardware = NULL;

	CU_ASSERT_EQUAL_FATAL(domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why)), 0);
	return hardware;
}

static bool definition_has(const struct hardware *hardware, const char *text)
{
	_cleanup_(buf_free) struct buf xml = { 0 };

	domain_edit_write(hardware, &xml);
	return strstr(buf_str(&xml), text);
}

static void test_rates(void)
{
	static const struct {
		const char *typed, *is;	/* NULL: refused */
	} cases[] = {
		{ "100Mbit", "100Mbit" }, { "100 mbit/s", "100Mbit" }, { "2.5Gbps", "2500Mbit" },
		{ "1Gb/s", "1Gbit" },	  { "10kbit", "8kbit" },       { "none", "none" },
		{ "25Gbit", "25Gbit" },	  { "26Gbit", NULL },	       { "1kbit", NULL },
		{ "100", NULL },	  { "100M", NULL },	       { "100MB/s", NULL },
		{ "Mbit", NULL },	  { "-1Mbit", NULL },	       { "99999999999Gbit", NULL },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct nic_settings nic = { 0 };
		char text[NIC_RATE_SIZE];
		int r = nic_settings_take(&nic, "rate", cases[i].typed, why, sizeof(why));

		CU_ASSERT_STRING_EQUAL(r ? "refused" : nic_rate_text(text, nic.rate_kbit),
				       cases[i].is ? cases[i].is : "refused");
	}
}

static void test_refused_settings(void)
{
	static const char *const cases[][2] = {
		{ "vlan", "4095" }, { "vlan", "10,20" }, { "vlan", "-1" }, { "link", "maybe" },
		{ "bridge", "" },   { "network", "two" }, { "speed", "9000" },
		{ "mtu", "575" },   { "mtu", "65521" },   { "queues", "0" }, { "queues", "65" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct nic_settings nic = { .kind = *cases[i][1] ? "bridge" : NULL };

		CU_ASSERT(nic_settings_take(&nic, cases[i][0], cases[i][1], why, sizeof(why)) < 0);
	}
}

static void change_card(struct hardware *hardware, const char *mac, const char *key,
			const char *value)
{
	struct nic_settings nic = { 0 };

	CU_ASSERT_EQUAL(nic_settings_take(&nic, key, value, why, sizeof(why)), 0);
	CU_ASSERT_EQUAL(domain_nic_change(hardware, mac, &nic, why, sizeof(why)), 0);
}

static void test_change_card(void)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware =
		open_definition(DOMAIN("", CARD(MAC, "") CARD(OTHER, "")));
	struct nic_settings nic;

	change_card(hardware, "52:54:00:AA:00:01", "vlan", "10");
	change_card(hardware, OTHER, "vlan", "20");
	change_card(hardware, MAC, "link", "down");
	change_card(hardware, MAC, "rate", "100Mbit");
	change_card(hardware, MAC, "bridge", "br1");
	CU_ASSERT_STRING_EQUAL(domain_nic_vlans(hardware), MAC "=10 " OTHER "=20");
	CU_ASSERT(definition_has(hardware, "<outbound average=\"12500\"/>"));
	CU_ASSERT_FATAL(domain_nic_read(hardware, MAC, &nic));
	CU_ASSERT_STRING_EQUAL(nic.source, "br1");
	CU_ASSERT(nic.vlan == 10 && nic.link == NIC_LINK_DOWN && nic.rate_kbit == 100000);

	change_card(hardware, MAC, "vlan", "none");
	domain_edit_remove(hardware, WIRE__DOM_CHANGE__KIND__NIC, OTHER);
	change_card(hardware, MAC, "link", "up");
	change_card(hardware, MAC, "rate", "none");
	change_card(hardware, MAC, "network", "default");
	CU_ASSERT(definition_has(hardware, "<source network=\"default\"/>"));
	CU_ASSERT_FALSE(definition_has(hardware, "metadata") || definition_has(hardware, "<link") ||
			definition_has(hardware, "bandwidth") || definition_has(hardware, "br1"));
}

static void test_tune_card(void)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = open_definition(
		DOMAIN("", CARD(MAC, "<model type='virtio'/><driver rx_queue_size='512'/>")
			   "<interface type='direct'><mac address='" OTHER "'/>"
			   "<model type='virtio'/></interface>"));
	const struct nic_settings jumbo = { .has_mtu = true, .mtu = 9000 };

	change_card(hardware, MAC, "queues", "4");
	change_card(hardware, MAC, "mtu", "9000");
	change_card(hardware, OTHER, "queues", "2");
	CU_ASSERT(definition_has(hardware, "<driver rx_queue_size=\"512\" queues=\"4\"/>"));
	CU_ASSERT(definition_has(hardware, "<mtu size=\"9000\"/>"));
	CU_ASSERT(domain_nic_change(hardware, OTHER, &jumbo, why, sizeof(why)) < 0);
	change_card(hardware, MAC, "queues", "1");
	change_card(hardware, MAC, "mtu", "none");
	change_card(hardware, OTHER, "queues", "1");
	CU_ASSERT(definition_has(hardware, "<driver rx_queue_size=\"512\"/>"));
	CU_ASSERT_FALSE(definition_has(hardware, "<mtu") || definition_has(hardware, "<driver/>"));
}

static void test_default_queues(void)
{
	static const struct {
		const char *kind, *model;
		bool is_windows, has_queues;
		uint32_t queues;
	} cases[] = {
		{ "bridge", "virtio", .queues = 4 }, { "network", "virtio" }, { "bridge", "e1000" },
		{ "bridge", "virtio", .is_windows = true },
		{ "bridge", "virtio", .has_queues = true },
	};
	_cleanup_(domain_edit_freep) struct hardware *hardware =
		open_definition(DOMAIN("<vcpu>96</vcpu>", ""));

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct nic_settings nic = { cases[i].kind, .has_queues = cases[i].has_queues };

		nic_settings_default(&nic, hardware, cases[i].model, cases[i].is_windows);
		CU_ASSERT_EQUAL(nic.queues, cases[i].queues);
	}
}

/* The VLAN of the first card as the cluster takes the definition; -1: it is refused. */
static int vlan_on_record(const char *xml, struct buf *ret_canonical)
{
	_cleanup_(domain_freep) struct domain *domain = NULL;

	if (domain_read(xml, strlen(xml), NULL, &domain, why, sizeof(why)) < 0)
		return -1;
	if (ret_canonical)
		domain_canonical(domain, ret_canonical);
	return (int)domain_essence(domain)->nics[0]->vlan;
}

static void test_vlans_on_record(void)
{
	_cleanup_(buf_free) struct buf once = { 0 }, twice = { 0 };

	CU_ASSERT_EQUAL(
		vlan_on_record(DOMAIN(VLANS(" 52:54:00:AA:00:01=7"), CARD(MAC, "")),
			       &once),
		7);
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&once), "cards=\"" MAC "=7\""));
	CU_ASSERT_EQUAL(vlan_on_record(buf_str(&once), &twice), 7);
	CU_ASSERT_STRING_EQUAL(buf_str(&once), buf_str(&twice));
	CU_ASSERT_EQUAL(vlan_on_record(DOMAIN(VLANS(MAC "=5000"), CARD(MAC, "")), NULL), -1);
	CU_ASSERT_EQUAL(vlan_on_record(DOMAIN(VLANS(OTHER "=5"), CARD(MAC, "")), NULL), -1);
	CU_ASSERT_EQUAL(vlan_on_record(DOMAIN(VLANS("eth0=5"), CARD(MAC, "")), NULL), -1);
	CU_ASSERT_EQUAL(vlan_on_record(DOMAIN(VLANS(MAC "=5"), CARD(MAC, "<vlan/>")), NULL), -1);
	CU_ASSERT_EQUAL(
		vlan_on_record(DOMAIN(VLANS(MAC "=5"), "<interface type='user'><mac address='" MAC
						       "'/></interface>"),
			       NULL),
		-1);
}

static bool first_is_used(const void *first, const char *mac)
{
	return strcmp(first, mac) == 0;
}

static void test_mac_of_another(void)
{
	static const char xml[] = DOMAIN("", "<interface type='user'/>");
	_cleanup_(domain_freep) struct domain *first = NULL, *second = NULL;
	struct domain_rules rules = { .mac_is_used = first_is_used };

	CU_ASSERT_EQUAL_FATAL(domain_read(xml, strlen(xml), NULL, &first, why, sizeof(why)), 0);
	rules.context = domain_essence(first)->nics[0]->mac;
	CU_ASSERT_EQUAL_FATAL(domain_read(xml, strlen(xml), &rules, &second, why, sizeof(why)), 0);
	CU_ASSERT_STRING_NOT_EQUAL(domain_essence(second)->nics[0]->mac, rules.context);
}

static char entered[100];

static bool enter(const char *tap, uint32_t vlan, char *ret_why, size_t why_size)
{
	snprintf(entered + strlen(entered), sizeof(entered) - strlen(entered), "%s=%" PRIu32 " ",
		 tap, vlan);
	return vlan != 13;
}

static void test_hook(void)
{
#define TAPS CARD(MAC, "<target dev='vnet3'/>") CARD(OTHER, "<target dev='vnet4'/>")
	static const struct {
		const char *xml, *entered;
		bool starts;
	} cases[] = {
		{ DOMAIN("", TAPS), "", true },
		{ DOMAIN(VLANS(OTHER "=20 " MAC "=10"), TAPS), "vnet4=20 vnet3=10 ", true },
		{ DOMAIN(VLANS("52:54:00:aa:00:03=20"), TAPS), "", true },
		{ DOMAIN(VLANS(MAC "=13"), TAPS), "vnet3=13 ", false },
		{ DOMAIN(VLANS(MAC), TAPS), "", false },
		/* The tap of the next card is not this one's. */
		{ DOMAIN(VLANS(MAC "=10"), CARD(MAC, "") CARD(OTHER, "<target dev='vnet4'/>")), "",
		  false },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		*entered = '\0';
		CU_ASSERT_EQUAL(hook_enter_vlans(cases[i].xml, enter, why, sizeof(why)),
				cases[i].starts);
		CU_ASSERT_STRING_EQUAL(entered, cases[i].entered);
	}
}

static int limit_disk(struct hardware *hardware, const char *key, const char *value)
{
	struct disk_limits limits = { 0 };
	int r = disk_limits_take(&limits, key, value, why, sizeof(why));

	if (r == 0)
		domain_disk_limits_change(hardware, "vda", &limits);
	return r;
}

#define IN_GROUP(target)                                                                           \
	"<disk><target dev='" target "'/><iotune><group_name>g</group_name></iotune></disk>"

static void test_disk_limits(void)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = open_definition(DOMAIN("",
		"<disk><target dev='vda'/><iotune><read_bytes_sec>5</read_bytes_sec>"
		"<write_iops_sec>7</write_iops_sec><group_name>g</group_name></iotune></disk>"));
	_cleanup_(domain_edit_freep) struct hardware *group =
		open_definition(DOMAIN("", IN_GROUP("vda") IN_GROUP("vdb")));
	struct disk_limits limits;

	CU_ASSERT_FALSE(domain_disk_limits_are_shared(hardware, "vda"));
	CU_ASSERT(domain_disk_limits_are_shared(group, "vda"));
	CU_ASSERT_EQUAL(limit_disk(hardware, "rate", "100 MB/s"), 0);
	CU_ASSERT_FALSE(definition_has(hardware, "read_bytes_sec"));
	CU_ASSERT(definition_has(hardware, "write_iops_sec"));
	CU_ASSERT_EQUAL(limit_disk(hardware, "iops", "500"), 0);
	CU_ASSERT_FATAL(domain_disk_limits_read(hardware, "vda", &limits));
	CU_ASSERT(limits.bytes_s == 100 << 20 && limits.iops == 500);
	CU_ASSERT(limit_disk(hardware, "rate", "100Mb/s") < 0);
	CU_ASSERT(limit_disk(hardware, "rate", "100") < 0);
	CU_ASSERT(limit_disk(hardware, "iops", "1") < 0);
	CU_ASSERT_EQUAL(limit_disk(hardware, "rate", "none"), 0);
	CU_ASSERT_EQUAL(limit_disk(hardware, "iops", "none"), 0);
	CU_ASSERT_FALSE(definition_has(hardware, "iotune"));
}

UNIT_MAIN("domain/device", { "rates", test_rates }, { "refused settings", test_refused_settings },
	  { "change card", test_change_card }, { "vlans on record", test_vlans_on_record },
	  { "mac of another", test_mac_of_another }, { "hook", test_hook },
	  { "tune card", test_tune_card }, { "default queues", test_default_queues },
	  { "disk limits", test_disk_limits })
