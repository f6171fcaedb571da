/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/fixed_ports.h"

#include <string.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/hardware.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

static char *with_devices(const char *devices, Wire__Essence **ret_essence)
{
	char *xml = mem_printf("<domain type='kvm'><devices>%s</devices></domain>", devices);
	char why[200];

	CU_ASSERT_EQUAL_FATAL(
		domain_essence_read(xml, strlen(xml), NULL, ret_essence, why, sizeof(why)), 0);
	return xml;
}

static void test_devices(void)
{
	static const struct {
		const char *devices, *ports;
	} cases[] = {
		{ "<graphics type='vnc' port='5901'/>", "5901," },
		{ "<graphics type=\"vnc\" port=\"5901\" autoport=\"no\" websocket=\"5701\"/>",
		  "5901,5701," },
		{ "<graphics type='vnc' port='5900' autoport='yes' websocket='-1'/>", "" },
		{ "<graphics type='spice' port='-1' tlsPort='5903'/>", "5903," },
		{ "<serial type='tcp'><source mode='bind' host='::' service='4555'/></serial>"
		  "<console type='tcp'><source mode='bind' host='::' service='4555'/></console>",
		  "4555," },
		{ "<serial type='tcp'><source mode='connect' host='log' service='4555'/></serial>",
		  "" },
		{ "<channel type='tcp'><target type='virtio' name='a'/><source mode='bind' "
		  "service='7'/></channel><graphics type='vnc' port='5901'/>", "7,5901," },
		{ "<serial type='udp'><source mode='bind' service='9'/><source mode='connect' "
		  "service='10'/></serial>", "" },
		{ "<serial type='tcp'><source mode='bind' host='127.0.0.1' service='1'/></serial>"
		  "<serial type='tcp'><source mode='bind' host='127.0.0.12' service='1'/></serial>",
		  "1,1 on 127.0.0.12," },
		{ "<graphics type='vnc' port='5901'><listen type='none'/></graphics>", "" },
		{ "<graphics type='vnc' port='5901' socket='/run/a'/>", "" },
		{ "<graphics type='vnc' port='5901'><listen type='address' address='::1'/>"
		  "</graphics>", "5901," },
		{ "<redirdev bus='usb' type='tcp'><source mode='bind' service='4000'/></redirdev>",
		  "4000," },
		{ "<rng model='virtio'><backend model='egd' type='tcp'><source mode='bind' "
		  "service='11'/></backend></rng>", "11," },
		{ "<interface type='server'><source address='::' port='5558'/></interface>"
		  "<interface type='client'><source address='::1' port='5559'/></interface>",
		  "5558," },
		{ "<interface type='udp'><source address='::1' port='1'><local address='::1' "
		  "port='2'/></source></interface>", "udp 2 on ::1," },
		{ "<graphics type='vnc' port='65536'/>", "" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(wire_freep) Wire__Essence *essence = NULL;
		_cleanup_(freep) char *xml = with_devices(cases[i].devices, &essence);
		_cleanup_(buf_free) struct buf all = { 0 };
		struct fixed_ports ports;

		fixed_ports_find(xml, essence, NULL, &ports);
		for (size_t p = 0; p < ports.n; p++)
			buf_printf(&all, "%s,", ports.names[p]);
		CU_ASSERT_STRING_EQUAL(buf_str(&all), cases[i].ports);
	}
}

/* The guest keeps its port until the edit takes effect. */
static void test_pending_edit(void)
{
	_cleanup_(wire_freep) Wire__Essence *next = NULL, *running = NULL;
	_cleanup_(freep) char *old = with_devices("<graphics type='vnc' port='5901'/>", &running);
	_cleanup_(freep) char *xml = with_devices("<graphics type='vnc' autoport='yes'/>", &next);
	struct fixed_ports ports;

	CU_ASSERT_STRING_NOT_EQUAL(old, xml);
	fixed_ports_find(xml, next, running, &ports);
	CU_ASSERT_EQUAL_FATAL(ports.n, 1);
	CU_ASSERT_STRING_EQUAL(ports.names[0], "5901");
}

UNIT_MAIN("domain/fixed_ports", { "devices", test_devices }, { "pending edit", test_pending_edit })
