/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/vcpu_time.h"

#include <errno.h>
#include <linux/perf_event.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "migrate/libvirt/qemu_process.h"

enum { THREADS_MAX = 1024 }; /* more virtual CPUs than QEMU takes */

/* The C library has no function for it. */
static int open_counter(pid_t thread)
{
	struct perf_event_attr what = {
		.type = PERF_TYPE_SOFTWARE,
		.size = sizeof(what),
		.config = PERF_COUNT_SW_TASK_CLOCK,
	};

	return (int)syscall(SYS_perf_event_open, &what, thread, -1, -1, PERF_FLAG_FD_CLOEXEC);
}

int vcpu_time_prepare(void)
{
	return open_counter(0);
}

int vcpu_time_open(pid_t pid, struct vcpu_clock *ret)
{
	_cleanup_(freep) pid_t *threads = mem_array(THREADS_MAX, sizeof(*threads));
	int n = qemu_process_vcpu_threads(pid, threads, THREADS_MAX), r = n < 0 ? n : 0;

	*ret = (struct vcpu_clock){ 0 };
	if (n == 0)
		return -ESRCH;
	if (n > 0)
		ret->fds = mem_array((size_t)n, sizeof(*ret->fds));
	for (int i = 0; i < n && r == 0; i++) {
		int fd = open_counter(threads[i]);

		if (fd >= 0)
			ret->fds[ret->n++] = fd;
		else
			r = -errno;
	}
	if (r < 0)
		vcpu_time_close(ret);
	return r;
}

void vcpu_time_close(struct vcpu_clock *meter)
{
	for (unsigned i = 0; i < meter->n; i++)
		close(meter->fds[i]);
	free(meter->fds);
	*meter = (struct vcpu_clock){ 0 };
}

int vcpu_time_read(const struct vcpu_clock *meter, uint64_t *ret_ns)
{
	uint64_t ns, sum = 0;

	for (unsigned i = 0; i < meter->n; i++) {
		if (read(meter->fds[i], &ns, sizeof(ns)) != sizeof(ns))
			return -EIO;
		sum += ns;
	}
	*ret_ns = sum;
	return 0;
}
