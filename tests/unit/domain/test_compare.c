/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests naming what a definition has lost, and giving back what could not travel. */
#include "domain/compare.h"

#include <string.h>

#include "base/mem.h"
#include "domain/device/vlans.h"
#include "domain/homecoming.h"
#include "tests/unit/unit.h"

#define DOMAIN(head, devices) "<domain type='kvm'>" head "<devices>" devices "</devices></domain>"
#define DISK(target, path, more)                                                                   \
	"<disk type='file'><source file='" path "'/><target dev='" target "'/>" more "</disk>"
#define CD(source) "<disk type='file' device='cdrom'>" source "<target dev='sda'/></disk>"
#define CARD(mac, more) "<interface type='bridge'><mac address='" mac "'/>" more "</interface>"
#define MAC1 "52:54:00:00:00:01"
#define MAC2 "52:54:00:00:00:02"
#define VLANS(cards)                                                                               \
	"<metadata><v:vlans xmlns:v='" VLANS_NAMESPACE "' cards='" cards "'/></metadata>"
#define SLOT(n) "<address type='pci' slot='" n "'/>"

static void test_losses(void)
{
	static const struct {
		const char *before, *after, *lines;
	} cases[] = {
		{ DOMAIN("<name>a</name><uuid>1</uuid>",
			 DISK("vda", "/a", "<backingStore><source file='/b'/></backingStore>")
			 CARD(MAC1, "<target dev='vnet3'/>")),
		  DOMAIN("<name>b</name>", CARD(MAC2, "") DISK("vda", "/c", "<serial>s</serial>")),
		  "" },
		{ DOMAIN("<never-heard-of a='1'/><vcpu cpuset='1'>2</vcpu>", ""),
		  DOMAIN("<vcpu>3</vcpu>", ""),
		  "<never-heard-of a='1'/> is left out\ncpuset='1' of <vcpu> is left out\n"
		  "'2' in <vcpu> is now '3'\n" },
		{ DOMAIN("", DISK("vda", "/a", "<driver cache='unsafe'/>") DISK("vdb", "/b", "")),
		  DOMAIN("", DISK("vda", "/c", "<driver cache='none'/>") DISK("vdc", "/b", "")),
		  "cache='unsafe' of <driver> of <disk> vda is now 'none'\n"
		  DISK("vdb", "/b", "") " is left out\n" },
		{ DOMAIN("", CARD(MAC1, "") CARD(MAC2, "<mtu size='9000'/>")),
		  DOMAIN("", CARD(MAC2, "")),
		  CARD(MAC1, "") " is left out\n<mtu size='9000'/> of <interface> " MAC2
		  " is left out\n" },
		{ DOMAIN("", CARD(MAC1, "<vlan><tag id='7'/></vlan>")),
		  DOMAIN(VLANS(MAC1 "=7"), CARD(MAC1, "")), "" },
		{ DOMAIN(VLANS(MAC1 "=7"), CARD(MAC1, "")), DOMAIN("", CARD(MAC2, "")),
		  "VLAN 7 of <interface> " MAC1 " is left out\n" },
		{ DOMAIN("", "<graphics type='vnc' passwd='secret'/>" CD("<source file='/i'/>")),
		  DOMAIN("", "<graphics type='vnc'/>" CD("")),
		  "passwd='...' of <graphics> is left out\n"
		  "<source file='/i'/> of <disk> sda is left out\n" },
		{ DOMAIN("", "<emulator>/said</emulator><emulator>/sai</emulator>"), DOMAIN("", ""),
		  "<emulator>/sai</emulator> is left out\n" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(buf_free) struct buf lines = { 0 };

		domain_compare(cases[i].before, cases[i].after, COMPARE_ALL, "its /said is gone\n",
			       &lines);
		if (strcmp(buf_str(&lines), cases[i].lines) != 0)
			printf("\n%s", buf_str(&lines));
		CU_ASSERT_STRING_EQUAL(buf_str(&lines), cases[i].lines);
	}
}

static bool is_not_gone(const char *path)
{
	return !strstr(path, "gone");
}

static void test_homecoming(void)
{
	static const char *const volumes[] = { "/v" };
	static const struct import_target home = { volumes, 1 };
	static const struct {
		const char *own, *back, *merged;
	} cases[] = {
		/* Images and parts of the host come from the record, all else from the peer. */
		{ DOMAIN("<vcpu cpuset='1'>2</vcpu>",
			 DISK("vda", "/v/old", "") DISK("vdz", "/v/ref", "<readonly/>")
			 CD("<source file='/v/i'/>") CARD(MAC1, "<downscript path='/p'/>")
			 "<filesystem><source dir='/v/d'/></filesystem>"
			 "<serial type='file'><source path='/log'/></serial>"
			 "<graphics type='vnc' passwd='secret' passwdValidTo='2099'/>"),
		  DOMAIN("<vcpu>4</vcpu>",
			 DISK("vda", "/v/new", "") CD("") CARD(MAC1, "<mtu size='9000'/>")
			 "<serial type='pty'/><graphics type='vnc'/>"),
		  DOMAIN("<vcpu cpuset='1'>4</vcpu>",
			 DISK("vda", "/v/new", "") DISK("vdz", "/v/ref", "<readonly/>")
			 CD("<source file='/v/i'/>")
			 CARD(MAC1, "<downscript path='/p'/><mtu size='9000'/>")
			 "<filesystem><source dir='/v/d'/></filesystem>"
			 "<serial type='file'><source path='/log'/></serial>"
			 "<graphics type='vnc' passwd='secret' passwdValidTo='2099'/>") },
		/* What was removed at the peer stays removed, and so does an image that is gone. */
		{ DOMAIN("", DISK("vdb", "/v/b", "") DISK("vdz", "/v/gone", "<readonly/>")
			     CARD(MAC1, "<script path='/p'/>")),
		  DOMAIN("", CARD(MAC2, "")), DOMAIN("", CARD(MAC2, "")) },
		/* The peer has given its target, and its slot, to other devices. */
		{ DOMAIN("", DISK("vdb", "/v/ref", "<readonly/>")
			     DISK("vdc", "/v/ref2", "<readonly/>" SLOT("7"))),
		  DOMAIN("", DISK("vdb", "/v/new", SLOT("0x07"))),
		  DOMAIN("", DISK("vdb", "/v/new", SLOT("0x07"))
			     DISK("vdc", "/v/ref2", "<readonly/>")) },
		/* What has stood in for a part goes again. */
		{ DOMAIN("<features><hyperv mode='passthrough'/></features>", ""),
		  DOMAIN("<features><hyperv><vapic state='on'/></hyperv></features>", ""),
		  DOMAIN("<features><hyperv mode='passthrough'/></features>", "") },
		/* The peer cannot get a shared image opened for writing. */
		{ DOMAIN("", CD("<source file='/v/i'/>")),
		  DOMAIN("", "<disk type='file' device='floppy'><target dev='sda'/></disk>"),
		  DOMAIN("", CD("<source file='/v/i'/>")) },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		const struct homecoming homecoming = { cases[i].own, &home, is_not_gone };
		_cleanup_(buf_free) struct buf out = { 0 }, lines = { 0 };

		CU_ASSERT(homecoming_merge(&homecoming, cases[i].back, &out));
		domain_compare(cases[i].merged, buf_str(&out), COMPARE_ALL, "", &lines);
		domain_compare(buf_str(&out), cases[i].merged, COMPARE_ALL, "", &lines);
		if (lines.len)
			printf("\n%s%s", buf_str(&lines), buf_str(&out));
		CU_ASSERT_STRING_EQUAL(buf_str(&lines), "");
		CU_ASSERT_PTR_NULL(strstr(buf_str(&out), "/v/old"));
	}
}

UNIT_MAIN("domain/compare", { "losses", test_losses }, { "homecoming", test_homecoming })
