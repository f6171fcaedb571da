/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/monitor.h"

#include <stdlib.h>
#include <string.h>

#include <libvirt/libvirt-qemu.h>

#include "base/cleanup.h"
#include "base/mem.h"

bool qemu_answers_with(virDomainPtr domain, const char *command, const char *text)
{
	_cleanup_(freep) char *order = mem_printf("{\"execute\":\"%s\"}", command), *reply = NULL;

	return virDomainQemuMonitorCommand(domain, order, &reply, 0) == 0 && strstr(reply, text);
}

bool qemu_status_is(virDomainPtr domain, const char *status)
{
	_cleanup_(freep) char *text = mem_printf("\"status\":\"%s\"", status);

	return qemu_answers_with(domain, "query-status", text);
}
