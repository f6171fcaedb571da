/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/hook/vlans.h"

#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"

/* As in domain/device/vlans.h; the hook has no XML library. */
#define NAMESPACE "\"https://clusterd.example/xmlns/vlans/1\""

/* A copy of the text between two marks; NULL: text is NULL, or lacks one of them. */
static char *text_between(const char *text, const char *before, const char *behind)
{
	const char *from = text ? strstr(text, before) : NULL;
	const char *to = from ? strstr(from + strlen(before), behind) : NULL;

	return to ? mem_strndup(from + strlen(before), (size_t)(to - from) - strlen(before)) : NULL;
}

/* The metadata of others may have elements of any name, <devices> and <metadata> among them. */
static const char *behind_metadata(const char *xml)
{
	const char *end = xml;

	while ((xml = strstr(xml, "</metadata>")) != NULL)
		end = ++xml;
	return end;
}

static bool card_enter_vlan(const char *devices, char *card, hook_vlan_fn *set, char *ret_why,
			    size_t why_size)
{
	const char *mac = strsep(&card, "=");
	_cleanup_(freep) char *mark = mem_printf("<mac address='%s'", mac);
	_cleanup_(freep) char *interface = text_between(devices, mark, "</interface>");
	_cleanup_(freep) char *tap = text_between(interface, "<target dev='", "'");
	uint64_t vlan;

	/* The card was removed while the guest ran. */
	if (!interface)
		return true;
	if (tap && card && text_parse_uint(card, 1, 4094, &vlan) == 0)
		return set(tap, (uint32_t)vlan, ret_why, why_size);
	snprintf(ret_why, why_size,
		 "the network card %.17s has no tap device, or its VLAN cannot be read",
		 mac);
	return false;
}

bool hook_enter_vlans(const char *xml, hook_vlan_fn *set, char *ret_why, size_t why_size)
{
	const char *devices = behind_metadata(xml), *metadata = strstr(xml, "<metadata>");
	const char *ours = metadata ? strstr(metadata, "=" NAMESPACE) : NULL;
	_cleanup_(freep) char *element = NULL, *cards = NULL;
	char *rest, *card;

	if (!ours || ours > devices)
		return true;
	element = text_between(ours, NAMESPACE, ">");
	rest = cards = text_between(element, " cards=\"", "\"");
	if (!cards) {
		snprintf(ret_why, why_size, "the VLAN list in the VM's metadata cannot be read");
		return false;
	}
	while ((card = strsep(&rest, " ")) != NULL)
		if (*card && !card_enter_vlan(devices, card, set, ret_why, why_size))
			return false;
	return true;
}
