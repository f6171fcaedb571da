/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/device/tap_vlan.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "process/run.h"

enum { BRIDGE_MS = 10000, LAST_VLAN = 4094 };

/* 0 also if there is no such file. */
static uint32_t bridge_number(const char *bridge, const char *name)
{
	_cleanup_(freep) char *path = mem_printf("/sys/class/net/%s/bridge/%s", bridge, name);
	FILE *file = fopen(path, "re");
	char line[16] = "";
	uint64_t number = 0;

	if (file && fgets(line, sizeof(line), file))
		line[strcspn(line, "\n")] = '\0';
	if (file)
		fclose(file);
	text_parse_uint(line, 0, LAST_VLAN, &number);
	return (uint32_t)number;
}

bool tap_vlan_bridge_filters(const char *bridge)
{
	return bridge_number(bridge, "vlan_filtering") == 1;
}

static void add_removal(struct buf *orders, const char *tap, uint32_t first, uint32_t last)
{
	if (first == last)
		buf_printf(orders, "vlan del dev %s vid %" PRIu32 "\n", tap, first);
	else if (first < last)
		buf_printf(orders, "vlan del dev %s vid %" PRIu32 "-%" PRIu32 "\n", tap, first,
			   last);
}

static bool run_bridge(const struct buf *orders, const char *tap, char *ret_why, size_t why_size)
{
	_cleanup_(argv_free) struct argv argv = { 0 };
	_cleanup_(run_result_free) struct run_result result = { 0 };
	const struct run run = { .argv = &argv, .errors_max = 200 };
	const char *said;
	int r;

	argv_add_all(&argv, "bridge", "-batch", "-", NULL);
	r = run_program(&run, orders->data, orders->len, BRIDGE_MS, &result);
	if (r == 0 && result.exited && result.status == 0)
		return true;
	said = r < 0 ? strerror(-r) : result.timed_out ? "no answer" : buf_str(&result.errors);
	snprintf(ret_why, why_size,
		 "the VLAN of %s cannot be set with bridge(8) from iproute2: %.*s",
		 tap, (int)strcspn(said, "\n"), said);
	return false;
}

bool tap_vlan_set(const char *tap, uint32_t vlan, char *ret_why, size_t why_size)
{
	_cleanup_(freep) char *bridge = mem_printf("%s/master", tap);
	_cleanup_(buf_free) struct buf orders = { 0 };

	/* The name becomes a part of a path and of orders. */
	if (!text_valid_name(tap, 15)) {
		snprintf(ret_why, why_size,
			 "a network card in a VLAN needs a tap device whose name has only letters, "
			 "digits, '.', '_' and '-'");
		return false;
	}
	if (!tap_vlan_bridge_filters(bridge)) {
		snprintf(ret_why, why_size,
			 "the bridge of %s does not filter VLANs: make it VLAN-aware "
			 "(vlan_filtering 1)",
			 tap);
		return vlan == 0;
	}
	if (!vlan)
		vlan = bridge_number(bridge, "default_pvid");
	if (vlan) {
		buf_printf(&orders, "vlan add dev %s vid %" PRIu32 " pvid untagged\n", tap, vlan);
		add_removal(&orders, tap, 1, vlan - 1);
	}
	add_removal(&orders, tap, vlan + 1, LAST_VLAN);
	return run_bridge(&orders, tap, ret_why, why_size);
}
