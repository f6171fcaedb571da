/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/monitor.h"

#include <stdlib.h>
#include <string.h>

#include <libvirt/libvirt-qemu.h>

#include "base/cleanup.h"
#include "base/mem.h"

static bool answer_has(virDomainPtr domain, const char *order, const char *text)
{
	_cleanup_(freep) char *reply = NULL;

	return virDomainQemuMonitorCommand(domain, order, &reply, 0) == 0 && strstr(reply, text);
}

bool qemu_answers_with(virDomainPtr domain, const char *command, const char *text)
{
	_cleanup_(freep) char *order = mem_printf("{\"execute\":\"%s\"}", command);

	return answer_has(domain, order, text);
}

bool qemu_limit_slowdown(virDomainPtr domain, uint32_t percent)
{
	/* QEMU refuses a limit below the first step, which libvirt sets only later. */
	_cleanup_(freep) char *order =
		mem_printf("{\"execute\":\"migrate-set-parameters\",\"arguments\":"
			   "{\"cpu-throttle-initial\":1,\"max-cpu-throttle\":%u}}", percent);

	return answer_has(domain, order, "\"return\"");
}

bool qemu_status_is(virDomainPtr domain, const char *status)
{
	_cleanup_(freep) char *text = mem_printf("\"status\":\"%s\"", status);

	return qemu_answers_with(domain, "query-status", text);
}
