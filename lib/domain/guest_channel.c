/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/guest_channel.h"

#include <string.h>

#include "base/cleanup.h"
#include "domain/xml_tree.h"

enum { LIVE_XML_MAX = 1024 * 1024 };

static const char channel_name[] = "org.qemu.guest_agent.0";

enum guest_channel domain_guest_channel(const char *live_xml)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	xmlNode *devices;

	if (!strstr(live_xml, channel_name))
		return GUEST_CHANNEL_NONE;
	if (dom_read(live_xml, strlen(live_xml), LIVE_XML_MAX, &doc, &why) < 0)
		return GUEST_CHANNEL_UNKNOWN;
	devices = dom_child(xmlDocGetRootElement(doc), "devices");
	for (xmlNode *at = dom_child(devices, "channel"); at; at = dom_next(at, "channel")) {
		const xmlNode *target = dom_child(at, "target");

		if (dom_attr_is(target, "name", channel_name))
			return dom_attr_is(target, "state", "connected") ? GUEST_CHANNEL_OPEN
									 : GUEST_CHANNEL_CLOSED;
	}
	return GUEST_CHANNEL_NONE;
}
