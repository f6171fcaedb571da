/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/handover.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/pidfd.h>
#include <unistd.h>

#include "base/mem.h"
#include "migrate/libvirt/connection.h"
#include "migrate/libvirt/qemu_process.h"
#include "migrate/libvirt/write_lock.h"
#include "process/clock.h"

enum {
	ANSWER_MS = 150, /* for libvirt to say what it thinks */
	LOOK_MS = 5,	 /* between two looks at the process meanwhile */
	ENDING_MS = 50,	 /* for one that ends: a large one takes seconds; the caller may know */
	FREEZE_MS = 500,
};

/* ---------------------------------------------------------------- what libvirt thinks */

/*
 * libvirtd keeps the domain locked, sometimes for 200 ms, while it ends the very process we look
 * at. So it is asked in a thread, and the process watched meanwhile.
 */
struct question {
	virConnectPtr conn;
	char uuid[VIR_UUID_STRING_BUFLEN];
	bool paused_before;
	int wakeup; /* eventfd; the answer, which is never 0 */
};

enum answer { ANSWER_NONE = 1, ANSWER_NO, ANSWER_YES, ANSWER_GONE };

/*
 * Does libvirt take it for stopped by the move? A libvirtd that ends cuts the question off, and may
 * end the move, and the source with it, after that.
 */
static enum answer hear_libvirt(const struct question *q)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	int state, reason;

	if (connection_domain(q->conn, q->uuid, &domain) < 0 ||
	    virDomainGetState(domain, &state, &reason, 0) < 0)
		return connection_error_is_loss() ? ANSWER_NONE : ANSWER_NO;
	return state == VIR_DOMAIN_PAUSED &&
			       (reason == VIR_DOMAIN_PAUSED_MIGRATION || q->paused_before)
		       ? ANSWER_YES
		       : ANSWER_NO;
}

static void *ask_libvirt(void *context)
{
	struct question *q = context;

	eventfd_write(q->wakeup, hear_libvirt(q));
	close(q->wakeup);
	virConnectClose(q->conn);
	free(q);
	return NULL;
}

/* Takes bell. */
static int start_asking(virConnectPtr conn, const struct handover *h, int wakeup)
{
	struct question *q = mem_new(struct question);
	pthread_t thread;
	int r;

	*q = (struct question){ .conn = conn, .paused_before = h->paused_before, .wakeup = wakeup };
	snprintf(q->uuid, sizeof(q->uuid), "%s", h->uuid);
	virConnectRef(conn);
	r = pthread_create(&thread, NULL, ask_libvirt, q);
	if (r == 0) {
		pthread_detach(thread);
		return 0;
	}
	virConnectClose(conn);
	close(wakeup);
	free(q);
	return -r;
}

/* It has no virtual CPUs any more, or not for long. To free a large memory takes seconds. */
static bool is_ending(pid_t pid)
{
	struct qemu_process_vcpus vcpus;
	int r = qemu_process_vcpus_read(pid, &vcpus);

	return r == -ESRCH || (r == 0 && vcpus.ending > 0);
}

static enum answer await_answer(int pidfd, pid_t pid, int wakeup)
{
	uint64_t end_ms = clock_ms() + ANSWER_MS, now_ms;

	while ((now_ms = clock_ms()) <= end_ms) {
		struct pollfd fds[2] = {
			{ .fd = pidfd, .events = POLLIN },
			{ .fd = wakeup, .events = POLLIN },
		};
		eventfd_t said;

		if (poll(fds, 2, LOOK_MS) < 0 && errno != EINTR)
			break;
		if (fds[0].revents || is_ending(pid))
			return ANSWER_GONE;
		if (fds[1].revents && eventfd_read(wakeup, &said) == 0)
			return (enum answer)said;
	}
	return ANSWER_NONE;
}

/* Before anything is touched. GONE: the process ended while libvirt was asked, or is about to. */
static enum answer consult_libvirt(virConnectPtr conn, const struct handover *h, int pidfd,
				   pid_t pid)
{
	int wakeup = eventfd(0, EFD_CLOEXEC), theirs = fcntl(wakeup, F_DUPFD_CLOEXEC, 3);
	enum answer answer = ANSWER_NONE;

	if (theirs >= 0 && start_asking(conn, h, theirs) == 0)
		answer = await_answer(pidfd, pid, wakeup);
	/* "No" may be because it was gone by then. */
	if (answer != ANSWER_YES && qemu_process_wait(pidfd, 0) == 0)
		answer = ANSWER_GONE;
	if (wakeup >= 0)
		close(wakeup);
	return answer;
}

/* ---------------------------------------------------------------- what the kernel knows */

/* The move took its disks, and it still lacks them: nothing has resumed it, not even libvirt. */
static bool has_stood(const struct handover *h, pid_t pid)
{
	return pid == h->pid && h->could_write && write_lock_is_held(pid) == 0;
}

/* It stands still. What speaks against its having stood still all the time? NULL: nothing. */
static const char *find_doubt(const struct handover *h, pid_t pid)
{
	struct qemu_process_vcpus vcpus;

	if (pid != h->pid)
		return "its QEMU process has changed since the migration started";
	if (qemu_process_vcpus_read(pid, &vcpus) < 0)
		return "the activity of its vCPUs cannot be read";
	if (!qemu_process_vcpus_stood(&h->vcpus, &vcpus))
		return "its vCPUs have run since they were paused";
	if (h->ran_on(h->context, false))
		return "libvirt resumed it, or was unreachable in the meantime";
	return NULL;
}

static void await_end(int pidfd, struct outcome *ret)
{
	if (qemu_process_wait(pidfd, ENDING_MS) == 0)
		outcome_set(ret, OUTCOME_ABSENT, "the source QEMU process had already exited");
	else
		outcome_set(ret, OUTCOME_TIMEOUT, "the source QEMU process is still exiting");
}

/*
 * QEMU has given up its disks before its memory was complete at the destination, so that nothing of
 * it can write any more once its threads end; the guest need not stand still until its memory is
 * freed.
 */
static void handover_end_source(int pidfd, pid_t pid, const struct handover *h, struct outcome *ret)
{
	int r = qemu_process_end(pidfd, pid, h->timeout_ms);

	if (r == 0) {
		outcome_set(ret, OUTCOME_OK, "%s", "");
	} else if (r == -ETIMEDOUT) {
		outcome_set(ret, OUTCOME_TIMEOUT,
			    "the source QEMU process was killed but has not exited yet");
	} else {
		outcome_set(ret, OUTCOME_RAN_ON,
			    "the source QEMU process cannot be killed: %s", strerror(-r));
	}
}

/*
 * libvirtd may be about to resume it. But a long pause may have been allowed: then it is about to
 * end it, as a rule, and would do so after we have called it the guest. So it gets a moment.
 */
static bool handover_is_late(const struct handover *h, struct outcome *ret)
{
	uint64_t now_ms = clock_ms();

	if (h->paused_before || now_ms < h->suspended_ms + h->guard_ms)
		return false;
	if (now_ms < h->asked_ms + h->guard_ms)
		outcome_set(ret, OUTCOME_TIMEOUT, "libvirtd has not stopped the source VM yet");
	else
		outcome_set(ret, OUTCOME_RAN_ON,
			    "the source VM was left untouched: it was paused so long ago that "
			    "libvirtd may have resumed it");
	return true;
}

/* heard: libvirt takes the source for stopped by the move. */
static void end_source(int pidfd, pid_t pid, const struct handover *h, bool heard,
		       struct outcome *ret)
{
	const char *doubt;
	int r = qemu_process_freeze(pidfd, pid, FREEZE_MS);

	if (r == -ESRCH) {
		await_end(pidfd, ret);
		return;
	}
	if (r < 0) {
		/* It may be ending: whether it runs on is seen when we are asked again. */
		outcome_set(ret, r == -ETIMEDOUT || !heard ? OUTCOME_TIMEOUT : OUTCOME_RAN_ON,
			    "the source QEMU process cannot be stopped: %s", strerror(-r));
		return;
	}
	if (has_stood(h, pid) && !h->ran_on(h->context, true)) {
		handover_end_source(pidfd, pid, h, ret);
		return;
	}
	if (!heard)
		outcome_set(ret, OUTCOME_TIMEOUT,
			    "libvirt did not report the state of the source VM");
	if (!heard || handover_is_late(h, ret))
		return;
	doubt = find_doubt(h, pid);
	if (doubt)
		outcome_set(ret, OUTCOME_RAN_ON, "the source VM was left untouched: %s", doubt);
	else
		handover_end_source(pidfd, pid, h, ret);
}

void handover_run(virConnectPtr conn, const struct handover *h, struct outcome *ret)
{
	enum answer answer;
	pid_t pid;
	int pidfd, r = qemu_process_open(h->uuid, &pidfd, &pid);

	if (r == -ESRCH) {
		outcome_set(ret, OUTCOME_ABSENT, "the source QEMU process had already exited");
		return;
	}
	if (r < 0) {
		outcome_set(ret, OUTCOME_RAN_ON,
			    "the VM's QEMU process cannot be identified: %s", strerror(-r));
		return;
	}
	answer = conn ? consult_libvirt(conn, h, pidfd, pid) : ANSWER_NONE;
	if (answer == ANSWER_GONE || (answer != ANSWER_YES && is_ending(pid)))
		await_end(pidfd, ret);
	else if (answer == ANSWER_NONE)
		end_source(pidfd, pid, h, false, ret);
	else if (!h->suspended && !h->paused_before)
		outcome_set(ret, OUTCOME_RAN_ON, "the migration has not paused the source VM");
	else if (answer == ANSWER_NO)
		outcome_set(ret, OUTCOME_RAN_ON,
			    "libvirt does not report the source VM as paused by the migration");
	else
		end_source(pidfd, pid, h, true, ret);
	qemu_process_thaw(pidfd);
	close(pidfd);
}

bool handover_clear(const char *uuid, pid_t pid, uint32_t timeout_ms)
{
	pid_t found;
	bool clear;
	int pidfd, r = qemu_process_open(uuid, &pidfd, &found);

	if (r < 0)
		return r == -ESRCH;
	clear = found == pid && qemu_process_end(pidfd, pid, timeout_ms) == 0;
	close(pidfd);
	return clear;
}
