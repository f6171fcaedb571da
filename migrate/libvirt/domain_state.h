/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The true state of one guest on this node, from libvirt and the kernel.
 *
 * ABSENT is reported only when libvirt answered that it has no such domain running and no process
 * of it exists. The guest is then started elsewhere, so everything that could not be told is
 * UNKNOWN.
 *
 * A destination in libvirt 9.0 (tried out): while memory still arrives it is paused and
 * virDomainGetJobInfo() fails with "only on the source host"; when complete (VIR_MIGRATE_PAUSED) it
 * is paused (user), without a job, the last completed job is an incoming migration, and its virtual
 * CPUs have run less than a millisecond since they exist (setting themselves up).
 */
#ifndef MIGRATE_LIBVIRT_DOMAIN_STATE_H
#define MIGRATE_LIBVIRT_DOMAIN_STATE_H

#include <stdbool.h>
#include <string.h>

#include <libvirt/libvirt.h>

enum domain_state_kind {
	DOMAIN_STATE_ABSENT,
	DOMAIN_STATE_RUNNING,
	DOMAIN_STATE_PAUSED,
	DOMAIN_STATE_INCOMING,
	DOMAIN_STATE_COMPLETE,
	DOMAIN_STATE_SHUTTING,
	DOMAIN_STATE_UNKNOWN,
};

struct domain_state {
	enum domain_state_kind state;
	const char *reason; /* static: of PAUSED; "forgotten" of UNKNOWN if only QEMU has it */
	bool job;           /* a libvirt job is on it */
	bool follows_crash; /* of RUNNING: libvirt has reset it after a panic */
	int libvirt_id;     /* differs between two lives of a guest; -1 if not active */
	char text[300];     /* of UNKNOWN: why; of ioerror, nospace: disks, "vda vdb"; else "" */
};

/* Facts that the caller has already; they save calls that may block. */
struct domain_state_hint {
	int arrived_id; /* libvirt_id that was INCOMING and has not run since; -1: none */
	bool job;       /* we have a job on it: do not ask QEMU, it may be busy */
	int unresponsive_id; /* libvirt_id whose QEMU does not respond; 0: none */
};

/* conn NULL: libvirt does not answer, why tells more. */
void domain_state_take(virConnectPtr conn, const char *why, const char *uuid,
		       const struct domain_state_hint *hint, struct domain_state *ret);

/* Its memory is on two nodes. The source is PAUSED, the destination RUNNING with a reason. */
static inline bool domain_state_is_postcopy(const struct domain_state *state)
{
	return strncmp(state->reason, "postcopy", strlen("postcopy")) == 0;
}

/* It is RUNNING then, because it can wake at any time. */
static inline bool domain_state_is_asleep(const struct domain_state *state)
{
	return strcmp(state->reason, "asleep") == 0;
}

/* It is RUNNING then, because its virtual CPUs may be. */
static inline bool domain_state_is_unresponsive(const struct domain_state *state)
{
	return strcmp(state->reason, "unresponsive") == 0;
}

/* A libvirtd that was away when the guest went to sleep calls it paused, also once it has woken. */
static inline bool domain_state_may_have_slept(int state, int reason)
{
	return state == VIR_DOMAIN_PAUSED && reason == VIR_DOMAIN_PAUSED_UNKNOWN;
}

/* Tells libvirt that such a guest has woken. 1: it has; 0: there is nothing to tell; or -EIO. */
int domain_state_catch_up(virDomainPtr domain);

/* By libvirt's state and reason. A reset turns the first form into the second. */
static inline bool domain_state_has_crashed(int state, int reason)
{
	return state == VIR_DOMAIN_CRASHED ||
	       (state == VIR_DOMAIN_PAUSED && reason == VIR_DOMAIN_PAUSED_CRASHED);
}

/* The word for a pause's reason of libvirt, "user", "ioerror", ... */
const char *domain_state_pause_reason(int reason);

#endif
