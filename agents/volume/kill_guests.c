/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/volume/kill_guests.h"

#include <errno.h>
#include <stdio.h>

#include "csv/status.h"
#include "csv/storage/mounts.h"
#include "messages/volume.h"
#include "migrate/libvirt/qemu_process.h"

enum { END_MS = 2000 };

struct eviction {
	const struct volume_driver *driver;
	const struct volume_spec *spec;
	char *why;
	bool is_over;
};

static bool is_used_by(const struct eviction *eviction, pid_t pid)
{
	const struct volume_driver *driver = eviction->driver;

	return driver->is_used_by ? driver->is_used_by(eviction->spec, pid)
				  : mounts_is_used_by(eviction->spec->path, pid);
}

static void guest_evict(void *context, const char *uuid, pid_t pid)
{
	struct eviction *eviction = context;
	int r;

	if (!is_used_by(eviction, pid))
		return;
	r = qemu_process_kill(uuid, END_MS);
	if (r == 0) {
		fprintf(stderr, "agent kind=volume path=%s evicted=%s\n", eviction->spec->path,
			uuid);
		return;
	}
	eviction->is_over = false;
	snprintf(eviction->why, VOLUME_WHY_SIZE, MSG_VOLUME_GUEST_LIVES, uuid);
}

int volume_evict(const struct volume_driver *driver, const struct volume_spec *spec, char *why)
{
	struct eviction eviction = {
		.driver = driver, .spec = spec, .why = why, .is_over = true
	};

	if (!qemu_process_each(guest_evict, &eviction)) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_VOLUME_NO_PROCESSES);
		return -EIO;
	}
	return eviction.is_over ? 0 : -EBUSY;
}
