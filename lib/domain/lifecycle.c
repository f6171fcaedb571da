/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/lifecycle.h"

#include <string.h>

#include "domain/xml_tree.h"

static bool action_is(const xmlNode *element, const char *action)
{
	const char *text = dom_text(element);

	return text && strcmp(text, action) == 0;
}

void lifecycle_for_start(xmlNode *domain)
{
	xmlNode *reboot = dom_child(domain, "on_reboot");
	xmlNode *off = dom_child(domain, "on_poweroff"), *crash = dom_child(domain, "on_crash");

	if (reboot && !action_is(reboot, "restart"))
		dom_set_text(reboot, "restart");
	if (off && (action_is(off, "preserve") || action_is(off, "rename-restart")))
		dom_set_text(off, "destroy");
	if (crash && action_is(crash, "rename-restart"))
		dom_set_text(crash, "restart");
}
