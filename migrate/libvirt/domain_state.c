/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/domain_state.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <libvirt/virterror.h>

#include "base/cleanup.h"
#include "migrate/libvirt/block_inactive.h"
#include "migrate/libvirt/connection.h"
#include "migrate/libvirt/late_write.h"
#include "migrate/libvirt/monitor.h"
#include "migrate/libvirt/other_backup.h"
#include "migrate/libvirt/qemu_process.h"
#include "migrate/libvirt/stale_arrival.h"

enum { DISKS_NAMED = 8 };
/* VIR_DOMAIN_PAUSED_API_ERROR, since libvirt 9.2: it was paused for a call, and not let go on. */
enum { PAUSED_API_ERROR = 14 };

static const char *const pause_reasons[] = {
	[VIR_DOMAIN_PAUSED_UNKNOWN] = "unknown",
	[VIR_DOMAIN_PAUSED_USER] = "user",
	[VIR_DOMAIN_PAUSED_MIGRATION] = "migration",
	[VIR_DOMAIN_PAUSED_SAVE] = "save",
	[VIR_DOMAIN_PAUSED_DUMP] = "dump",
	[VIR_DOMAIN_PAUSED_IOERROR] = "ioerror",
	[VIR_DOMAIN_PAUSED_WATCHDOG] = "watchdog",
	[VIR_DOMAIN_PAUSED_FROM_SNAPSHOT] = "snapshot",
	[VIR_DOMAIN_PAUSED_SHUTTING_DOWN] = "shutdown",
	[VIR_DOMAIN_PAUSED_SNAPSHOT] = "snapshot",
	[VIR_DOMAIN_PAUSED_CRASHED] = "crashed",
	[VIR_DOMAIN_PAUSED_STARTING_UP] = "starting",
	[VIR_DOMAIN_PAUSED_POSTCOPY] = "postcopy",
	[VIR_DOMAIN_PAUSED_POSTCOPY_FAILED] = "postcopy-failed",
	[PAUSED_API_ERROR] = "api-error",
};

const char *domain_state_pause_reason(int reason)
{
	size_t n = sizeof(pause_reasons) / sizeof(pause_reasons[0]);

	return reason >= 0 && (size_t)reason < n && pause_reasons[reason] ? pause_reasons[reason]
									  : "unknown";
}

/* libvirt has no such domain running; what has the kernel? */
static void look_for_process(const char *uuid, struct domain_state *observed)
{
	pid_t pid;
	int r = qemu_process_find(uuid, &pid);

	if (r == -ESRCH && !late_write_is_left(uuid)) {
		observed->state = DOMAIN_STATE_ABSENT;
		return;
	}
	observed->state = DOMAIN_STATE_UNKNOWN;
	observed->reason = r == 0 ? "forgotten" : "";
	if (r == -ESRCH)
		snprintf(observed->text, sizeof(observed->text), "%s", late_write_text(uuid));
	else if (r == 0)
		snprintf(observed->text, sizeof(observed->text),
			 "libvirt does not list the domain as running, but its QEMU process %d "
			 "exists",
			 (int)pid);
	else
		snprintf(observed->text, sizeof(observed->text), "/proc cannot be read: %s",
			 strerror(-r));
}

static bool last_job_was_arrival(virDomainPtr domain)
{
	virTypedParameterPtr params = NULL;
	int n = 0, type = 0, operation = 0;

	if (virDomainGetJobStats(domain, &type, &params, &n,
				 VIR_DOMAIN_JOB_STATS_COMPLETED |
					 VIR_DOMAIN_JOB_STATS_KEEP_COMPLETED) < 0)
		return false;
	if (virTypedParamsGetInt(params, n, VIR_DOMAIN_JOB_OPERATION, &operation) != 1)
		operation = VIR_DOMAIN_JOB_OPERATION_UNKNOWN;
	virTypedParamsFree(params, n);
	return operation == VIR_DOMAIN_JOB_OPERATION_MIGRATION_IN;
}

/* libvirt has one reason for all errors; QEMU knows for each disk whether it lacked room. */
static void name_disks(virDomainPtr domain, struct domain_state *observed)
{
	virDomainDiskError errors[DISKS_NAMED];
	int n = virDomainGetDiskErrors(domain, errors, DISKS_NAMED, 0);
	size_t len = 0;

	for (int i = 0; i < n; i++) {
		if (errors[i].error == VIR_DOMAIN_DISK_ERROR_NO_SPACE)
			observed->reason = "nospace";
		if (len < sizeof(observed->text))
			len += (size_t)snprintf(observed->text + len, sizeof(observed->text) - len,
						"%s%.40s", len ? " " : "", errors[i].disk);
		free(errors[i].disk);
	}
}

/* The daemon aborts a job that it finds before a move, as the rest of an earlier one. */
static bool may_be_ours(virDomainPtr domain, const virDomainJobInfo *job)
{
	return job->type != VIR_DOMAIN_JOB_NONE && !other_backup_runs(domain);
}

static bool may_have_slept(virDomainPtr domain)
{
	int state, reason;

	return virDomainGetState(domain, &state, &reason, 0) == 0 &&
	       domain_state_may_have_slept(state, reason);
}

/*
 * libvirt calls a paused guest running only after QEMU's event, which needs a real pause first. It
 * is asked twice, because the event of an ordinary resume arrives before QEMU's answer.
 */
int domain_state_catch_up(virDomainPtr domain)
{
	if (!may_have_slept(domain) || !qemu_status_is(domain, "running") ||
	    !may_have_slept(domain))
		return 0;
	return qemu_answers_with(domain, "stop", "\"return\"") && virDomainResume(domain) == 0
		       ? 1
		       : -EIO;
}

static void judge_unexplained_pause(virDomainPtr domain, struct domain_state *observed)
{
	bool sleeps = qemu_status_is(domain, "suspended");

	if (!sleeps && domain_state_catch_up(domain) <= 0)
		return;
	observed->state = DOMAIN_STATE_RUNNING;
	observed->reason = sleeps ? "asleep" : "";
}

static void judge_paused(virDomainPtr domain, const char *uuid, int reason,
			 const struct domain_state_hint *hint, struct domain_state *observed)
{
	virDomainJobInfo job = { .type = VIR_DOMAIN_JOB_NONE };

	observed->state = DOMAIN_STATE_PAUSED;
	observed->reason = domain_state_pause_reason(reason);
	observed->job = hint->job;
	if (hint->job)
		return;
	if (virDomainGetJobInfo(domain, &job) < 0) {
		if (connection_error_code() == VIR_ERR_OPERATION_UNSUPPORTED)
			observed->state = DOMAIN_STATE_INCOMING;
		observed->job = true;
		return;
	}
	observed->job = may_be_ours(domain, &job);
	if (!observed->job && reason == VIR_DOMAIN_PAUSED_IOERROR)
		name_disks(domain, observed);
	/* Only its QEMU can say whether the guest sleeps, and one that hangs is not asked. */
	if (job.type == VIR_DOMAIN_JOB_NONE && reason == VIR_DOMAIN_PAUSED_UNKNOWN &&
	    observed->libvirt_id != hint->unresponsive_id)
		judge_unexplained_pause(domain, observed);
	if (observed->job || reason != VIR_DOMAIN_PAUSED_USER)
		return;
	if (hint->arrived_id >= 0 && hint->arrived_id == observed->libvirt_id)
		observed->state = DOMAIN_STATE_COMPLETE;
	else if (last_job_was_arrival(domain) && inactive_never_ran(domain, uuid))
		observed->state = DOMAIN_STATE_COMPLETE;
	if (observed->state == DOMAIN_STATE_COMPLETE)
		observed->reason = "";
}

static void judge_running(virDomainPtr domain, int reason, const struct domain_state_hint *hint,
			  struct domain_state *observed)
{
	virDomainJobInfo job = { .type = VIR_DOMAIN_JOB_NONE };

	observed->state = DOMAIN_STATE_RUNNING;
	observed->job = hint->job;
	/* QEMU is not asked then: it may be waiting for a page. */
	if (reason == VIR_DOMAIN_RUNNING_POSTCOPY || reason == VIR_DOMAIN_RUNNING_POSTCOPY_FAILED) {
		observed->reason = "postcopy";
		observed->job = true;
	}
	observed->follows_crash = reason == VIR_DOMAIN_RUNNING_CRASHED;
	if (!observed->job && observed->libvirt_id == hint->unresponsive_id)
		observed->reason = "unresponsive";
	else if (!observed->job && virDomainGetJobInfo(domain, &job) == 0)
		observed->job = may_be_ours(domain, &job);
	else if (!observed->job && connection_error_is_loss())
		observed->state = DOMAIN_STATE_UNKNOWN; /* A migration outlives the connection. */
}

/*
 * libvirt also calls a guest crashed while it ends or reboots it. One that is dumped first counts
 * as kept, because it stays if the dump fails.
 */
static void judge_crashed(virDomainPtr domain, struct domain_state *observed)
{
	_cleanup_(freep) char *xml = virDomainGetXMLDesc(domain, 0);

	if (xml ? strstr(xml, "<on_crash>destroy<") || strstr(xml, "<on_crash>restart<")
		: connection_error_code() == VIR_ERR_NO_DOMAIN) {
		observed->state = DOMAIN_STATE_SHUTTING;
		return;
	}
	observed->state = DOMAIN_STATE_PAUSED;
	observed->reason = "crashed";
}

static void domain_state_judge(virDomainPtr domain, const char *uuid,
			       const struct domain_state_hint *hint, struct domain_state *observed)
{
	int state, reason;
	unsigned id;

	if (virDomainGetState(domain, &state, &reason, 0) < 0) {
		if (connection_error_code() == VIR_ERR_NO_DOMAIN)
			look_for_process(uuid, observed);
		else
			snprintf(observed->text, sizeof(observed->text), "%.250s",
				 connection_error());
		return;
	}
	if (state == VIR_DOMAIN_PAUSED && reason == VIR_DOMAIN_PAUSED_STARTING_UP &&
	    stale_arrival_is(virDomainGetName(domain))) {
		look_for_process(uuid, observed);
		return;
	}
	id = virDomainGetID(domain);
	observed->libvirt_id = id == (unsigned)-1 ? -1 : (int)id;
	switch (state) {
	case VIR_DOMAIN_RUNNING:
	case VIR_DOMAIN_BLOCKED:
		judge_running(domain, reason, hint, observed);
		break;
	case VIR_DOMAIN_PMSUSPENDED: /* asleep by its own will; it can wake at any time */
		judge_running(domain, VIR_DOMAIN_RUNNING_UNKNOWN, hint, observed);
		observed->reason = "asleep";
		break;
	case VIR_DOMAIN_PAUSED:
		judge_paused(domain, uuid, reason, hint, observed);
		break;
	case VIR_DOMAIN_SHUTDOWN:
		observed->state = DOMAIN_STATE_SHUTTING;
		break;
	case VIR_DOMAIN_CRASHED:
		judge_crashed(domain, observed);
		break;
	case VIR_DOMAIN_SHUTOFF:
		look_for_process(uuid, observed);
		break;
	default:
		snprintf(observed->text, sizeof(observed->text), "libvirt reports the state %d",
			 state);
	}
}

void domain_state_take(virConnectPtr conn, const char *why, const char *uuid,
		       const struct domain_state_hint *hint, struct domain_state *ret)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	struct domain_state observed = { .state = DOMAIN_STATE_UNKNOWN,
					 .reason = "",
					 .libvirt_id = -1 };
	int r = conn ? connection_domain(conn, uuid, &domain) : -EIO;

	if (r == 0)
		domain_state_judge(domain, uuid, hint, &observed);
	else if (r == -ENOENT)
		look_for_process(uuid, &observed);
	else
		snprintf(observed.text, sizeof(observed.text), "%.250s",
			 conn ? connection_error() : why);
	*ret = observed;
}
