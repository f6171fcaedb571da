/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/source_stopped.h"

#include <errno.h>

#include "migrate/libvirt/vcpu_time.h"
#include "process/clock.h"

enum { WATCH_MS = 2000 };

/* It has ended. Whether the last look was in time or not, the kernel has counted. */
static bool source_stood_to_end(const struct vcpu_clock *meter, uint64_t seen_ms)
{
	uint64_t ns;

	return seen_ms > 0 && (clock_ms() <= seen_ms + STANDSTILL_UNSEEN_MS ||
			       (meter->n > 0 && vcpu_time_read(meter, &ns) == 0 &&
				ns <= (uint64_t)PROCESS_VCPU_SLACK_NS * meter->n));
}

static bool source_watch_vcpus(pid_t pid, const struct qemu_process_vcpus *since,
			       const struct vcpu_clock *meter, bool (*goes_on)(void *context),
			       void *context)
{
	uint64_t begun_ms = clock_ms(), seen_ms = 0, now_ms;

	while ((now_ms = clock_ms()) < begun_ms + WATCH_MS && goes_on(context)) {
		struct qemu_process_vcpus now;
		int r = qemu_process_vcpus_read(pid, &now);

		/* All its virtual CPUs end at the same time. */
		if (r == -ESRCH || (r == 0 && now.ending > 0))
			return source_stood_to_end(meter, seen_ms);
		if (r < 0 || !qemu_process_vcpus_stood(since, &now))
			return false;
		/* A virtual CPU that is about to run has not used any time yet. */
		if (!now.awake)
			seen_ms = now_ms;
		clock_sleep(1);
	}
	return false;
}

bool source_stopped_to_end(pid_t pid, const struct qemu_process_vcpus *since,
			   bool (*goes_on)(void *context), void *context)
{
	struct vcpu_clock meter;
	bool is_stood;

	/* Before the first look, which tells what was before. Without it looks have to do. */
	vcpu_time_open(pid, &meter);
	is_stood = source_watch_vcpus(pid, since, &meter, goes_on, context);
	vcpu_time_close(&meter);
	return is_stood;
}
