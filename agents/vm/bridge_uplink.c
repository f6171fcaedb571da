/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/bridge_uplink.h"

#include <dirent.h>
#include <glob.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/cleanup.h"
#include "base/mem.h"

static bool port_has(const char *net, const char *port, const char *pattern)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s/%s", net, port, pattern);
	glob_t found = { 0 };
	int r = glob(path, GLOB_BRACE | GLOB_NOSORT, NULL, &found);

	globfree(&found);
	return r == 0;
}

/* A tap that has just gone has no flags either, and must not count. */
static bool port_is_uplink(const char *net, const char *port)
{
	return *port != '.' && !port_has(net, port, "tun_flags") && port_has(net, port, "brport");
}

static bool port_is_card(const char *net, const char *port)
{
	return port_has(net, port, "{device,bonding,lower_*}");
}

/* The file of a port that is set down cannot be read. */
static bool has_carrier(const char *net, const char *port)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s/carrier", net, port);
	FILE *file = fopen(path, "re");
	bool has = file && getc(file) == '1';

	if (file)
		fclose(file);
	return has;
}

enum bridge_uplink bridge_uplink_read(const char *net, const char *bridge)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s/brif", net, bridge);
	enum bridge_uplink cards = UPLINK_NONE, others = UPLINK_NONE;
	DIR *ports = opendir(path);

	for (struct dirent *entry; ports && (entry = readdir(ports));) {
		const char *port = entry->d_name;
		enum bridge_uplink *best;

		if (!port_is_uplink(net, port))
			continue;
		best = port_is_card(net, port) ? &cards : &others;
		if (*best != UPLINK_UP)
			*best = has_carrier(net, port) ? UPLINK_UP : UPLINK_DOWN;
	}
	if (ports)
		closedir(ports);
	/* Beside a card, a bond or a VLAN, a veth is that of a container. */
	return cards ?: others;
}

static uint32_t interface_mtu(const char *net, const char *name)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s/mtu", net, name);
	FILE *file = fopen(path, "re");
	char line[16];
	bool has = file && fgets(line, sizeof(line), file);

	if (file)
		fclose(file);
	return has ? (uint32_t)strtoul(line, NULL, 10) : 0;
}

uint32_t bridge_uplink_mtu(const char *net, const char *bridge)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s/brif", net, bridge);
	uint32_t cards = 0, others = 0;
	DIR *ports = opendir(path);

	for (struct dirent *entry; ports && (entry = readdir(ports));) {
		const char *port = entry->d_name;
		uint32_t mtu = port_is_uplink(net, port) ? interface_mtu(net, port) : 0;
		uint32_t *least = mtu && port_is_card(net, port) ? &cards : &others;

		if (mtu && (!*least || mtu < *least))
			*least = mtu;
	}
	if (ports)
		closedir(ports);
	return cards ?: others;
}
