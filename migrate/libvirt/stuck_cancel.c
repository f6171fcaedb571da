/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/stuck_cancel.h"

#include <stdio.h>
#include <string.h>

#include <libvirt/libvirt-qemu.h>

#include "base/cleanup.h"
#include "migrate/libvirt/connection.h"
#include "process/clock.h"

enum { LOOK_MS = 1000 };

static bool may_be_stuck(const struct stuck_cancel *watch, virDomainPtr domain)
{
	int state, reason;

	return virDomainGetState(domain, &state, &reason, 0) == 0 && state == VIR_DOMAIN_PAUSED &&
	       (reason == VIR_DOMAIN_PAUSED_MIGRATION || watch->is_aborted);
}

static void end_wait(virDomainPtr domain, const char *uuid)
{
	static const char go_on[] =
		"{\"execute\":\"migrate-continue\",\"arguments\":{\"state\":\"cancelling\"}}";
	_cleanup_(freep) char *reply = NULL;

	if (virDomainQemuMonitorCommand(domain, go_on, &reply, 0) == 0 &&
	    strstr(reply, "\"return\""))
		fprintf(stderr, "migration of=%s hung while being cancelled; aborting it\n", uuid);
}

void stuck_cancel_watch(struct stuck_cancel *watch, virConnectPtr conn, const char *uuid)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	bool stood = watch->stood;

	if (!watch->looked_ms)
		watch->looked_ms = clock_ms();
	if (clock_ms() < watch->looked_ms + LOOK_MS)
		return;
	watch->stood = connection_domain(conn, uuid, &domain) == 0 && may_be_stuck(watch, domain);
	/* libvirt calls a guest tainted after any such command, so a usual pause gets none. */
	if (stood && watch->stood)
		end_wait(domain, uuid);
	watch->looked_ms = clock_ms();
}
