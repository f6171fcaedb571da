/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Held switch: a library for LD_PRELOAD that holds QEMU's migration where it has stopped the guest
 * and released the big lock. A cancel that comes then is stuck (migrate/libvirt/stuck_cancel.h).
 * It holds while the file HOLD exists, and makes the directory HELD.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <pthread.h>
#include <stdbool.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#define HOLD "/run/switch-hold"
#define HELD "/run/switch-held"

/* QEMU's own; the shell that starts it has neither. */
bool runstate_is_running(void) __attribute__((weak));
bool qemu_mutex_iothread_locked(void) __attribute__((weak));

/* The migration's thread releases the lock earlier, too, but waits with it only at the switch. */
static __thread bool is_at_switch;

int pthread_cond_timedwait(pthread_cond_t *cond, pthread_mutex_t *mutex, const struct timespec *end)
{
	int (*next)(pthread_cond_t *, pthread_mutex_t *, const struct timespec *) =
		dlsym(RTLD_NEXT, "pthread_cond_timedwait");
	char thread[16] = "";

	prctl(PR_GET_NAME, thread);
	if (strcmp(thread, "live_migration") == 0)
		is_at_switch = !runstate_is_running() && qemu_mutex_iothread_locked();
	return next(cond, mutex, end);
}

int pthread_mutex_unlock(pthread_mutex_t *mutex)
{
	static int (*next)(pthread_mutex_t *);
	int result;

	if (!next)
		next = dlsym(RTLD_NEXT, "pthread_mutex_unlock");
	result = next(mutex);
	while (is_at_switch && !qemu_mutex_iothread_locked() && access(HOLD, F_OK) == 0) {
		mkdir(HELD, 0755);
		usleep(10000);
	}
	return result;
}
