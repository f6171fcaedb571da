/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/fixed_ports.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool text_starts(const char *text, const char *with)
{
	return strncmp(text, with, strlen(with)) == 0;
}

/* The value of an attribute of the tag that begins there, up to its quote; "" if it has none. */
static const char *tag_value(const char *tag, const char *name)
{
	const char *end = tag + strcspn(tag, ">");
	size_t len = strlen(name);

	for (const char *at = tag; at < end; at++)
		if (*at == ' ' && strncmp(at + 1, name, len) == 0 && at[1 + len] == '=' &&
		    at[2 + len])
			return at + 3 + len;
	return "";
}

static bool tag_has(const char *tag, const char *name, const char *value)
{
	const char *found = tag_value(tag, name);

	return text_starts(found, value) && strchr("'\"", found[strlen(value)]);
}

/* The length of the address in a port's name. It is 0 for all addresses, and for the usual one. */
static int address_length(const char *address)
{
	static const char *const usual[] = { "0.0.0.0", "::", "127.0.0.1", "localhost" };
	size_t len = strcspn(address, "'\",");

	for (size_t i = 0; i < sizeof(usual) / sizeof(*usual); i++)
		if (len == strlen(usual[i]) && text_starts(address, usual[i]))
			return 0;
	return (int)len;
}

/* -1 and 0 leave the choice to libvirt. */
static void port_add(struct fixed_ports *ports, bool udp, const char *digits, const char *address)
{
	long port = strtol(digits, NULL, 10);
	int len = address_length(address);
	char name[FIXED_PORT_SIZE];

	if (port < 1 || port > 65535 || ports->n == FIXED_PORTS_MAX ||
	    snprintf(name, sizeof(name), "%s%u%s%.*s", udp ? "udp " : "", (uint16_t)port,
		     len ? " on " : "", len, address) >= (int)sizeof(name))
		return;
	for (size_t i = 0; i < ports->n; i++)
		if (strcmp(ports->names[i], name) == 0)
			return;
	memcpy(ports->names[ports->n++], name, sizeof(name));
}

static void ports_of_screen(const char *tag, struct fixed_ports *ports)
{
	const char *next = strchr(tag + 1, '<');

	/* libvirt ignores the ports of a screen that is not on the network. */
	if (*tag_value(tag, "socket") ||
	    (next && text_starts(next, "<listen ") &&
	     (tag_has(next, "type", "none") || tag_has(next, "type", "socket"))))
		return;
	if (!tag_has(tag, "autoport", "yes")) {
		port_add(ports, false, tag_value(tag, "port"), "");
		port_add(ports, false, tag_value(tag, "tlsPort"), "");
	}
	port_add(ports, false, tag_value(tag, "websocket"), "");
}

/*
 * device: the last tag with a type, which says what its source is. Character devices can share a
 * UDP port, as each is connected to its peer; network cards would get each other's packets.
 */
static void ports_of_source(const char *tag, const char *device, struct fixed_ports *ports)
{
	bool udp = tag_has(device, "type", "udp");

	if (text_starts(tag, "<local ") ? udp : tag_has(device, "type", "server"))
		port_add(ports, udp, tag_value(tag, "port"), tag_value(tag, "address"));
	else if (tag_has(tag, "mode", "bind") && tag_has(device, "type", "tcp"))
		port_add(ports, false, tag_value(tag, "service"), tag_value(tag, "host"));
}

static void ports_of_devices(const char *xml, struct fixed_ports *ports)
{
	const char *tag = strstr(xml, "<devices>"), *device = "";

	while (tag && (tag = strchr(tag + 1, '<'))) {
		if (text_starts(tag, "<graphics "))
			ports_of_screen(tag, ports);
		else if (text_starts(tag, "<source ") || text_starts(tag, "<local "))
			ports_of_source(tag, device, ports);
		else if (!text_starts(tag, "<target ") && !text_starts(tag, "<protocol ") &&
			 !text_starts(tag, "<mac ") && !text_starts(tag, "<model ") &&
			 !text_starts(tag, "<address ") && *tag_value(tag, "type"))
			device = tag;
	}
}

/* Most guests have at most a screen, and that needs no walk through all of their devices. */
static bool may_have_sockets(const Wire__Essence *essence)
{
	for (size_t i = 0; i < essence->n_devices; i++)
		if (strstr(essence->devices[i], " tcp") || strstr(essence->devices[i], " egd"))
			return true;
	for (size_t i = 0; i < essence->n_nics; i++)
		if (strcmp(essence->nics[i]->kind, "server") == 0 ||
		    strcmp(essence->nics[i]->kind, "udp") == 0)
			return true;
	return false;
}

static bool has_screen_line(const Wire__Essence *essence)
{
	for (size_t i = 0; i < essence->n_devices; i++)
		if (text_starts(essence->devices[i], "graphics "))
			return true;
	return false;
}

void fixed_ports_find(const char *xml, const Wire__Essence *defined, const Wire__Essence *running,
		      struct fixed_ports *ret)
{
	ret->n = 0;
	if (defined && may_have_sockets(defined))
		ports_of_devices(xml, ret);
	else if (defined && has_screen_line(defined))
		for (const char *tag = xml; (tag = strstr(tag, "<graphics ")); tag++)
			ports_of_screen(tag, ret);
	/* The lines of other devices do not say whether they listen or connect. */
	for (size_t i = 0; running && i < running->n_devices; i++) {
		const char *port = strstr(running->devices[i], " port ");

		if (port && text_starts(running->devices[i], "graphics "))
			port_add(ret, false, port + strlen(" port "), "");
	}
}
