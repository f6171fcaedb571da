/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/screen.h"

#include <string.h>

#include "base/cleanup.h"
#include "base/text.h"
#include "domain/xml_tree.h"
#include "wire/limits.h"

static bool is_open(const xmlNode *graphics)
{
	const xmlNode *listen = dom_child(graphics, "listen");

	return dom_attr_is(graphics, "type", "vnc") && !dom_attr(graphics, "passwd") &&
	       !dom_attr(graphics, "socket") && !dom_attr_is(listen, "type", "none") &&
	       !dom_attr_is(listen, "type", "socket");
}

static bool is_chosen(const xmlNode *graphics)
{
	const xmlNode *listen = dom_child(graphics, "listen");
	const char *address = dom_attr(listen, "address"), *port = dom_attr(graphics, "port");

	if (!address)
		address = dom_attr(graphics, "listen");
	if (address && strcmp(address, "localhost") != 0 && !text_is_loopback(address))
		return true;
	return dom_attr_is(listen, "type", "network") || dom_attr(graphics, "websocket") ||
	       (port && *port != '-' && strcmp(port, "0") != 0 &&
		!dom_attr_is(graphics, "autoport", "yes"));
}

void screen_close_ports(xmlNode *domain)
{
	for (xmlNode *at = dom_child(dom_child(domain, "devices"), "graphics"); at;
	     at = dom_next(at, "graphics")) {
		if (!is_open(at) || is_chosen(at))
			continue;
		while (dom_child(at, "listen"))
			dom_drop(dom_child(at, "listen"));
		dom_drop_attr(at, "listen");
		dom_drop_attr(at, "port");
		dom_drop_attr(at, "autoport");
		dom_set_attr(dom_add_first(at, "listen"), "type", "none");
	}
}

bool domain_has_open_screen(const char *xml)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(dom_freep) xmlDoc *doc = NULL;

	if (!strstr(xml, "<graphics") || dom_read(xml, strlen(xml), WIRE_XML_MAX, &doc, &why) < 0)
		return false;
	for (xmlNode *at = dom_child(dom_child(xmlDocGetRootElement(doc), "devices"), "graphics");
	     at; at = dom_next(at, "graphics"))
		if (is_open(at) && is_chosen(at))
			return true;
	return false;
}

int domain_find_vnc(const char *xml)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	int position = 0;

	if (dom_read(xml, strlen(xml), strlen(xml), &doc, &why) < 0)
		return -1;
	for (xmlNode *at = dom_child(dom_child(xmlDocGetRootElement(doc), "devices"), "graphics");
	     at; at = dom_next(at, "graphics"), position++)
		if (dom_attr_is(at, "type", "vnc"))
			return position;
	return -1;
}
