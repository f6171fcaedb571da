/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/stuck_cancel.h"

#include <stdio.h>
#include <string.h>

#include <libvirt/libvirt-qemu.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "migrate/libvirt/connection.h"
#include "migrate/libvirt/monitor.h"
#include "process/clock.h"

enum {
	LOOK_MS = 1000,
	MISSED_MS = 3000,    /* of aborts without effect */
	UNRELATED_MS = 5000, /* after so long, an abort is for another migration */
	STOP_MS = 200,
	STOP_LOOK_MS = 10,
};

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

/* ---------------------------------------------------------------- a missed cancel */

static bool qemu_has_cancelled(virDomainPtr domain)
{
	return qemu_answers_with(domain, "query-migrate", "\"status\":\"cancelled\"");
}

static bool domain_has_state(virDomainPtr domain, int wanted)
{
	int state, reason;

	return virDomainGetState(domain, &state, &reason, 0) == 0 && state == wanted;
}

static bool has_outgoing_job(virDomainPtr domain)
{
	virTypedParameterPtr params = NULL;
	int n = 0, type, operation = 0;

	if (virDomainGetJobStats(domain, &type, &params, &n, 0) < 0)
		return false;
	virTypedParamsGetInt(params, n, VIR_DOMAIN_JOB_OPERATION, &operation);
	virTypedParamsFree(params, n);
	return operation == VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT;
}

/*
 * libvirt resumes the guest when it ends the job. But that may take long, if it waits for the
 * destination, and it refuses virDomainResume() meanwhile. No copy of a cancelled migration can
 * run, so QEMU itself may be told to go on.
 */
static void stop_briefly(virDomainPtr domain, const char *uuid)
{
	if (!qemu_answers_with(domain, "stop", "\"return\""))
		return;
	fprintf(stderr, "migration of=%s has missed its cancel; pausing the guest\n", uuid);
	for (unsigned ms = 0; ms < STOP_MS && domain_has_state(domain, VIR_DOMAIN_PAUSED);
	     ms += STOP_LOOK_MS)
		clock_sleep(STOP_LOOK_MS);
	/* After a panic or a disk error, QEMU's status has another name. */
	if (qemu_status_is(domain, "paused") &&
	    qemu_has_cancelled(domain) && !qemu_answers_with(domain, "cont", "\"return\""))
		fprintf(stderr, "migration of=%s could not resume its guest\n", uuid);
}

void missed_cancel_watch(struct missed_cancel *watch, virConnectPtr conn, const char *uuid)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	uint64_t now_ms = clock_ms();

	if (!watch->aborted_ms || now_ms > watch->aborted_ms + UNRELATED_MS) {
		watch->wait_ms = MISSED_MS;
		watch->due_ms = now_ms + MISSED_MS;
	}
	watch->aborted_ms = now_ms;
	if (now_ms < watch->due_ms)
		return;
	if (connection_domain(conn, uuid, &domain) == 0 &&
	    domain_has_state(domain, VIR_DOMAIN_RUNNING) && has_outgoing_job(domain) &&
	    qemu_has_cancelled(domain)) {
		stop_briefly(domain, uuid);
		/* A job that is slow for another reason must not cost its guest many pauses. */
		watch->wait_ms *= 2;
	}
	watch->due_ms = now_ms + watch->wait_ms;
}
