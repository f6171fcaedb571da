/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The node's own disks. Any of these calls may hang for ever with the disk that they ask. */
#include "validate/probe/probe.h"

#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "process/clock.h"

enum { WRITES = 9, WRITE_SIZE = 4096 };

/* Never freed: a thread that hangs may still want it, and the process ends soon. */
struct disk {
	char *dir;
	struct findings findings;
};

static void find_space(const char *dir, struct findings *findings)
{
	struct statvfs about;

	if (statvfs(dir, &about) == 0)
		findings_add(findings, "space", dir, "%" PRIu64,
			     (uint64_t)about.f_bavail * about.f_frsize / (1024 * 1024));
}

static int write_times_compare(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return x < y ? -1 : x > y;
}

/* The median: a single slow write is no fault. */
static void find_write(const char *dir, struct findings *findings)
{
	static const char data[WRITE_SIZE];
	int fd = open(dir, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
	uint64_t took[WRITES];

	for (off_t i = 0; fd >= 0 && i < WRITES; i++) {
		uint64_t begun = clock_ms();

		if (pwrite(fd, data, sizeof(data), i * WRITE_SIZE) != WRITE_SIZE ||
		    fdatasync(fd) < 0) {
			close(fd);
			return;
		}
		took[i] = clock_ms() - begun;
	}
	if (fd < 0)
		return;
	close(fd);
	qsort(took, WRITES, sizeof(*took), write_times_compare);
	findings_add(findings, "write", "", "%" PRIu64, took[WRITES / 2]);
}

static void *disk_probe_run(void *context)
{
	struct disk *disk = context;

	find_space(disk->dir, &disk->findings);
	find_space("/var/log", &disk->findings);
	find_write(disk->dir, &disk->findings);
	return NULL;
}

void probe_disk(const struct probe_place *place, struct findings *findings)
{
	struct disk *disk = mem_new(struct disk);
	struct timespec until = clock_deadline(PROBE_DISK_MS);
	pthread_t thread;

	disk->dir = mem_strdup(place->state_dir);
	if (pthread_create(&thread, NULL, disk_probe_run, disk) != 0)
		return;
	if (pthread_clockjoin_np(thread, NULL, CLOCK_MONOTONIC, &until) != 0) {
		findings_add(findings, "write", "", "%d", PROBE_DISK_MS);
		return;
	}
	for (size_t i = 0; i < disk->findings.n; i++)
		findings_add(findings, disk->findings.items[i].name, disk->findings.items[i].of,
			     "%s", disk->findings.items[i].value);
	findings_free(&disk->findings);
	free(disk->dir);
	free(disk);
}
