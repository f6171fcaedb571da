/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fence/ipmi_agent.h"

#include "base/text.h"

bool ipmi_agent_is(const char *agent)
{
	return text_words_have("fence_ipmilan fence_idrac fence_imm", agent) ||
	       ipmi_agent_has_lanplus(agent);
}

bool ipmi_agent_has_lanplus(const char *agent)
{
	return text_words_have("fence_ipmilanplus fence_ilo3 fence_ilo4 fence_ilo5", agent);
}
