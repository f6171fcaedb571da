/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/lifecycle.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <libvirt/virterror.h>

#include "migrate/libvirt/connection.h"
#include "migrate/libvirt/domain_state.h"
#include "migrate/libvirt/late_write.h"
#include "migrate/libvirt/monitor.h"
#include "migrate/libvirt/qemu_process.h"
#include "migrate/libvirt/stale_arrival.h"
#include "migrate/libvirt/start_mark.h"
#include "process/clock.h"

/* A write that fails again does so within milliseconds, where nothing queues it. */
enum { RETRY_LOOKS = 20, RETRY_LOOK_MS = 50 };
enum { PANIC_LOOKS = 40, PANIC_LOOK_MS = 50 };
enum { WAKE_MS = 10000, WAKE_LOOK_MS = 20 };
/* Until a guest is fully awake it ignores its power button, and takes a reset for a wake-up. */
enum { WAKE_DRIVERS_MS = 5000 };

/* 0 and the domain; else the outcome is set. */
static int domain_look_up(virConnectPtr conn, const char *uuid, virDomainPtr *ret_domain,
			  struct outcome *outcome)
{
	int r = connection_domain(conn, uuid, ret_domain);

	if (r == -ENOENT)
		outcome_set(outcome, OUTCOME_ABSENT, "the domain does not exist in libvirt");
	else if (r < 0)
		outcome_set(outcome, OUTCOME_FAILED, "%s", connection_error());
	return r;
}

/* Turns the result of the call into an outcome. */
static void outcome_from_call(int r, struct outcome *outcome)
{
	if (r == 0)
		outcome_set(outcome, OUTCOME_OK, "%s", "");
	else if (connection_error_code() == VIR_ERR_NO_DOMAIN)
		outcome_set(outcome, OUTCOME_ABSENT, "the domain does not exist in libvirt");
	else
		outcome_set(outcome, OUTCOME_FAILED, "%s", connection_error());
}

/* Whether the domain was started under this right, here or elsewhere. -EIO: cannot be told. */
static int has_mark(virDomainPtr domain, uint64_t vm, uint64_t generation)
{
	struct domain_mark mark;
	int r = start_mark_of(domain, &mark);

	if (r == -EIO)
		return r;
	return r == 0 && mark.vm == vm && mark.generation == generation;
}

/* Whether no try on this node would go better; another one may have another libvirt or QEMU. */
static bool is_unfit(int error_code)
{
	return error_code == VIR_ERR_XML_ERROR || error_code == VIR_ERR_XML_DETAIL ||
	       error_code == VIR_ERR_XML_INVALID_SCHEMA ||
	       error_code == VIR_ERR_CONFIG_UNSUPPORTED || error_code == VIR_ERR_CPU_INCOMPATIBLE;
}

/* It was not started. Because it is there already: is that what we were asked for? */
static void judge_present(virConnectPtr conn, const char *uuid, uint64_t vm, uint64_t generation,
			  struct outcome *ret)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	int r;

	outcome_set(ret, is_unfit(connection_error_code()) ? OUTCOME_UNFIT : OUTCOME_FAILED, "%s",
		    connection_error());
	if (connection_domain(conn, uuid, &domain) < 0 || virDomainIsActive(domain) != 1)
		return;
	r = has_mark(domain, vm, generation);
	if (stale_arrival_is(virDomainGetName(domain)))
		outcome_set(ret, OUTCOME_FAILED, STALE_ARRIVAL_REMEDY, virDomainGetName(domain));
	else if (r < 0)
		outcome_set(ret, OUTCOME_FAILED,
			    "the domain already exists, but cannot be identified: %s",
			    connection_error());
	else if (r > 0)
		outcome_set(ret, OUTCOME_OK, "the VM was already running");
	else
		outcome_set(
			ret, OUTCOME_FAILED,
			"a domain with this UUID is already running here, but was not started by "
			"this request; it was left untouched");
}

void lifecycle_on(virConnectPtr conn, const char *uuid, const char *xml, uint64_t vm,
		  uint64_t generation, bool paused, struct outcome *ret)
{
	virDomainPtr domain = virDomainCreateXML(conn, xml, paused ? VIR_DOMAIN_START_PAUSED : 0);

	if (domain) {
		virDomainFree(domain);
		outcome_set(ret, OUTCOME_OK, "%s", "");
	} else {
		judge_present(conn, uuid, vm, generation, ret);
	}
}

static bool is_asleep(virDomainPtr domain)
{
	int state, reason;

	return virDomainGetState(domain, &state, &reason, 0) == 0 &&
	       (state == VIR_DOMAIN_PMSUSPENDED || (domain_state_may_have_slept(state, reason) &&
						    qemu_status_is(domain, "suspended")));
}

static bool wake_guest(virDomainPtr domain, struct outcome *ret)
{
	uint64_t until_ms = clock_ms() + WAKE_MS;

	if (!is_asleep(domain))
		return true;
	/* QEMU refuses if the guest has just woken by itself. */
	if (virDomainPMWakeup(domain, 0) < 0) {
		outcome_set(ret, OUTCOME_FAILED, "the guest is asleep, and cannot be woken: %s",
			    connection_error());
		return !is_asleep(domain);
	}
	while (is_asleep(domain)) {
		if (clock_ms() >= until_ms) {
			outcome_set(ret, OUTCOME_FAILED,
				    "the guest is asleep, and did not wake up");
			return false;
		}
		clock_sleep(WAKE_LOOK_MS);
	}
	return true;
}

bool lifecycle_wake(virDomainPtr domain, struct outcome *ret)
{
	if (!wake_guest(domain, ret))
		return false;
	if (domain_state_catch_up(domain) >= 0)
		return true;
	outcome_set(ret, OUTCOME_FAILED, "the guest has woken, but libvirt cannot resume it: %s",
		    connection_error());
	return false;
}

/* As domain_look_up(), of a guest that is awake afterwards. */
static int domain_awake(virConnectPtr conn, const char *uuid, virDomainPtr *ret_domain,
			struct outcome *outcome)
{
	int r = domain_look_up(conn, uuid, ret_domain, outcome);

	return r < 0 || lifecycle_wake(*ret_domain, outcome) ? r : -EIO;
}

int lifecycle_hears(virConnectPtr conn, const char *uuid, struct outcome *ret)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	int state, reason;

	if (domain_awake(conn, uuid, &domain, ret) < 0)
		return -1;
	if (virDomainGetState(domain, &state, &reason, 0) < 0) {
		outcome_from_call(-1, ret);
		return -1;
	}
	if (domain_state_has_crashed(state, reason)) {
		outcome_set(ret, OUTCOME_REFUSED,
			    "the guest has crashed and cannot respond to a shutdown request");
		return -1;
	}
	if (state == VIR_DOMAIN_PAUSED) {
		outcome_set(ret, OUTCOME_REFUSED,
			    "the VM is paused (%s) and cannot respond to a shutdown request",
			    domain_state_pause_reason(reason));
		return -1;
	}
	/* on_poweroff='restart' would boot it anew. Where this fails it does not say that. */
	virDomainSetLifecycleAction(domain, VIR_DOMAIN_LIFECYCLE_POWEROFF,
				    VIR_DOMAIN_LIFECYCLE_ACTION_DESTROY, VIR_DOMAIN_AFFECT_LIVE);
	outcome_set(ret, OUTCOME_OK, "%s", "");
	return (int)virDomainGetID(domain);
}

void lifecycle_button(virConnectPtr conn, const char *uuid, struct outcome *ret)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;

	if (domain_look_up(conn, uuid, &domain, ret) < 0)
		return;
	outcome_from_call(virDomainShutdownFlags(domain, VIR_DOMAIN_SHUTDOWN_ACPI_POWER_BTN), ret);
	/* It may be off by itself in the meantime. */
	if (ret->code == OUTCOME_FAILED && virDomainIsActive(domain) == 0)
		ret->code = OUTCOME_ABSENT;
}

void lifecycle_ask_agent(virConnectPtr conn, const char *uuid, int life)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;

	if (connection_domain(conn, uuid, &domain) == 0 && (int)virDomainGetID(domain) == life)
		virDomainShutdownFlags(domain, VIR_DOMAIN_SHUTDOWN_DEFAULT);
}

/* 0: libvirt has ended it or never had it. */
static int domain_destroy(virConnectPtr conn, const char *uuid, struct outcome *ret)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	int r = connection_domain(conn, uuid, &domain);

	if (r == -ENOENT)
		return 0;
	if (r == 0 && virDomainDestroy(domain) == 0)
		return 0;
	if (r == 0 && (connection_error_code() == VIR_ERR_NO_DOMAIN ||
		       connection_error_code() == VIR_ERR_OPERATION_INVALID))
		return 0;
	outcome_set(ret, OUTCOME_FAILED, "%s", connection_error());
	return -EIO;
}

/* Kills the process without libvirt. 0: no process is left. */
static int end_process(const char *uuid, uint64_t timeout_ms, const char *why, struct outcome *ret)
{
	int r = qemu_process_kill(uuid, timeout_ms);

	if (r == 0)
		outcome_set(ret, OUTCOME_OK, "%s", why);
	else if (r == -ETIMEDOUT)
		outcome_set(ret, OUTCOME_TIMEOUT,
			    "its QEMU process was killed but has not exited, and is probably "
			    "waiting for storage");
	else
		outcome_set(ret, OUTCOME_FAILED, "its QEMU process cannot be killed: %s (%.300s)",
			    strerror(-r), why);
	return r;
}

static void end_wholly(virConnectPtr conn, const char *uuid, enum lifecycle_off how,
		       uint64_t timeout_ms, struct outcome *ret)
{
	struct outcome why = { 0 };
	pid_t pid;

	outcome_set(&why, OUTCOME_OK, "%s; the QEMU process was killed directly",
		    conn ? "libvirt did not stop the VM" : "libvirtd is not responding");
	if (how == POWER_OFF_AT_ONCE && end_process(uuid, timeout_ms, "", ret) < 0)
		return;
	if (conn && domain_destroy(conn, uuid, &why) == 0 &&
	    qemu_process_find(uuid, &pid) == -ESRCH)
		outcome_set(ret, OUTCOME_OK, "%s", "");
	else
		end_process(uuid, timeout_ms, why.text, ret);
}

void lifecycle_off(virConnectPtr conn, const char *uuid, enum lifecycle_off how,
		   uint64_t timeout_ms, struct outcome *ret)
{
	pid_t pid;

	if (qemu_process_find(uuid, &pid) == 0)
		late_write_note(uuid, pid);
	end_wholly(conn, uuid, how, timeout_ms, ret);
	/* The daemon asks again for as long as it takes, so no worker is kept for a large guest. */
	if (ret->code == OUTCOME_OK ? late_write_wait(uuid, timeout_ms) < 0
				    : late_write_waits_for_memory(uuid))
		outcome_set(ret, OUTCOME_TIMEOUT, "%s", late_write_text(uuid));
}

void lifecycle_pause(virConnectPtr conn, const char *uuid, struct outcome *ret)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	int state, reason;

	if (domain_awake(conn, uuid, &domain, ret) < 0)
		return;
	if (virDomainGetState(domain, &state, &reason, 0) == 0 &&
	    (state == VIR_DOMAIN_PAUSED || state == VIR_DOMAIN_CRASHED))
		outcome_set(ret, OUTCOME_OK, "the VM was already paused (%s)",
			    state == VIR_DOMAIN_PAUSED ? domain_state_pause_reason(reason)
						       : "crashed");
	else
		outcome_from_call(virDomainSuspend(domain), ret);
}

void lifecycle_resume(virConnectPtr conn, const char *uuid, struct outcome *ret)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	_cleanup_(freep) char *error = NULL;
	int state = VIR_DOMAIN_NOSTATE, reason = 0;

	if (domain_awake(conn, uuid, &domain, ret) < 0)
		return;
	/* Resuming one that runs is no error to libvirt; success alone proves no life. */
	if (virDomainResume(domain) < 0)
		error = strdup(connection_error());
	if (virDomainGetState(domain, &state, &reason, 0) < 0)
		outcome_from_call(-1, ret);
	else if (state == VIR_DOMAIN_RUNNING || state == VIR_DOMAIN_BLOCKED)
		outcome_set(ret, OUTCOME_OK, "%s", "");
	else if (state == VIR_DOMAIN_SHUTOFF)
		outcome_set(ret, OUTCOME_ABSENT, "%s",
			    error ? error : "the VM stopped when it was resumed");
	else
		outcome_set(ret, OUTCOME_FAILED, "%s",
			    error ? error : "libvirt resumed the VM, but it is not running");
}

void lifecycle_retry(virConnectPtr conn, const char *uuid, struct outcome *ret)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	int state = VIR_DOMAIN_NOSTATE, reason = 0;

	if (domain_look_up(conn, uuid, &domain, ret) < 0)
		return;
	if (virDomainGetState(domain, &state, &reason, 0) == 0 && state == VIR_DOMAIN_PAUSED &&
	    reason != VIR_DOMAIN_PAUSED_IOERROR) {
		outcome_set(ret, OUTCOME_REFUSED, "the VM is paused for another reason (%s)",
			    domain_state_pause_reason(reason));
		return;
	}
	lifecycle_resume(conn, uuid, ret);
	for (int i = 0; i < RETRY_LOOKS && ret->code == OUTCOME_OK; i++) {
		clock_sleep(RETRY_LOOK_MS);
		if (virDomainGetState(domain, &state, &reason, 0) < 0)
			outcome_from_call(-1, ret);
		else if (state == VIR_DOMAIN_PAUSED)
			outcome_set(ret, OUTCOME_FAILED, "a disk error paused the VM again");
	}
}

static bool wake_fully(virDomainPtr domain, struct outcome *ret)
{
	if (!is_asleep(domain))
		return true;
	if (!lifecycle_wake(domain, ret))
		return false;
	clock_sleep(WAKE_DRIVERS_MS);
	return true;
}

/* libvirt's state stays as it is. */
static bool stop_if_crashed(virDomainPtr domain)
{
	int state, reason;

	return virDomainGetState(domain, &state, &reason, 0) == 0 && state == VIR_DOMAIN_CRASHED &&
	       virDomainSuspend(domain) == 0;
}

void lifecycle_keep_crashed(virConnectPtr conn, const char *uuid)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	_cleanup_(freep) char *xml = NULL;

	if (connection_domain(conn, uuid, &domain) < 0)
		return;
	for (int i = 0; !stop_if_crashed(domain); i++) {
		if (i == PANIC_LOOKS || virDomainIsActive(domain) != 1)
			return;
		clock_sleep(PANIC_LOOK_MS);
	}
	/* libvirt may have reset the guest already, and still calls it crashed until a resume. */
	xml = virDomainGetXMLDesc(domain, 0);
	if (xml && strstr(xml, "<on_crash>restart<"))
		virDomainResume(domain);
}

/* A reset leaves the processors of a sleeping or crashed guest stopped. */
void lifecycle_reset(virConnectPtr conn, const char *uuid, struct outcome *ret)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	int state, reason;

	if (domain_look_up(conn, uuid, &domain, ret) < 0 || !wake_fully(domain, ret))
		return;
	/* libvirt notices a resume only of processors that were stopped. */
	stop_if_crashed(domain);
	outcome_from_call(virDomainReset(domain, 0), ret);
	if (ret->code == OUTCOME_OK && virDomainGetState(domain, &state, &reason, 0) == 0 &&
	    domain_state_has_crashed(state, reason))
		outcome_from_call(virDomainResume(domain), ret);
}

static void reboot_by(virConnectPtr conn, const char *uuid, unsigned flags, struct outcome *ret)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;

	if (domain_look_up(conn, uuid, &domain, ret) == 0 && wake_fully(domain, ret))
		outcome_from_call(virDomainReboot(domain, flags), ret);
}

void lifecycle_reboot(virConnectPtr conn, const char *uuid, struct outcome *ret)
{
	reboot_by(conn, uuid, VIR_DOMAIN_REBOOT_DEFAULT, ret);
}

void lifecycle_reboot_button(virConnectPtr conn, const char *uuid, struct outcome *ret)
{
	reboot_by(conn, uuid, VIR_DOMAIN_REBOOT_ACPI_POWER_BTN, ret);
}
