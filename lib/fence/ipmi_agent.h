/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef FENCE_IPMI_AGENT_H
#define FENCE_IPMI_AGENT_H

/* The fence agents that are fence_ipmilan under one of its names, and so talk to a BMC. */

#include <stdbool.h>

bool ipmi_agent_is(const char *agent);
/* Whether that agent uses IPMI 2.0 without the parameter lanplus. */
bool ipmi_agent_has_lanplus(const char *agent);

#endif
