/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A library for LD_PRELOAD that holds libvirtd's migration where it has learnt that QEMU is at the
 * switch, and has unlocked the domain to ask for statistics. libvirt misses a cancel that comes
 * then (migrate/libvirt/stuck_cancel.h). The files are those of held_switch.c.
 */
#include <dlfcn.h>
#include <sys/stat.h>
#include <unistd.h>

#include <libvirt/libvirt.h>

#define HOLD "/run/switch-hold"
#define HELD "/run/switch-held"

/* These are private to libvirt, and the programs that libvirtd starts do not have them. */
int virDomainObjGetState(void *domain, int *ret_reason) __attribute__((weak));
void virObjectLock(void *object) __attribute__((weak));
void virObjectUnlock(void *object) __attribute__((weak));
int virDomainObjBeginNestedJob(void *domain, int job);

int virDomainObjBeginNestedJob(void *domain, int job)
{
	int (*next)(void *, int) = dlsym(RTLD_NEXT, "virDomainObjBeginNestedJob");
	int reason;

	if (virDomainObjGetState(domain, &reason) == VIR_DOMAIN_PAUSED &&
	    reason == VIR_DOMAIN_PAUSED_MIGRATION) {
		virObjectUnlock(domain);
		while (access(HOLD, F_OK) == 0) {
			mkdir(HELD, 0755);
			usleep(10000);
		}
		virObjectLock(domain);
	}
	return next(domain, job);
}
