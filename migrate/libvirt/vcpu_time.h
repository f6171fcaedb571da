/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Measures the processor time that a guest's virtual CPUs use from now on.
 *
 * The data of /proc about a thread go with it. A counter of the kernel's (perf_event_open(2)) can
 * be read after its end as well, so that no reading has to come in time.
 */
#ifndef MIGRATE_LIBVIRT_VCPU_TIME_H
#define MIGRATE_LIBVIRT_VCPU_TIME_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct vcpu_clock {
	int *fds;
	unsigned n;
};

/* -ESRCH: it has none; or -errno, then ret is empty. Close it in any case. */
int vcpu_time_open(pid_t pid, struct vcpu_clock *ret);
void vcpu_time_close(struct vcpu_clock *meter);

/* The time of all of them together; -errno. */
int vcpu_time_read(const struct vcpu_clock *meter, uint64_t *ret_ns);

/*
 * The kernel takes 10 ms or more to open a node's first counter, and a source may end meanwhile.
 * vcpu_time_open() is quick until the caller closes the returned descriptor; -1: there is none.
 */
int vcpu_time_prepare(void);

#endif
