/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/trouble/silence.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agents/vm/proc_usage.h"
#include "migrate/libvirt/qemu_process.h"
#include "process/clock.h"

void silence_add(struct silence *silence, const struct silence_sample *sample)
{
	const struct silence_sample last = silence->last;
	uint64_t passed_ms = sample->at_ms - last.at_ms, lost_ms;

	silence->last = *sample;
	/* The average falls when a virtual CPU is added. */
	if (!last.at_ms || sample->waits_for_storage || sample->cpu_wait_ms < last.cpu_wait_ms)
		return;
	lost_ms = sample->cpu_wait_ms - last.cpu_wait_ms +
		  (sample->memory_wait_ms - last.memory_wait_ms);
	if (lost_ms >= passed_ms)
		return;
	passed_ms -= lost_ms;
	silence->counted_ms += passed_ms < SILENCE_STEP_MAX_MS ? passed_ms : SILENCE_STEP_MAX_MS;
}

static bool thread_is_in_disk_sleep(pid_t pid, int thread)
{
	char path[64], stat[128];
	const char *name_end;

	snprintf(path, sizeof(path), "/proc/%d/task/%d/stat", (int)pid, thread);
	stat[qemu_process_read_file(path, stat, sizeof(stat) - 1)] = '\0';
	name_end = strrchr(stat, ')');
	return name_end && strncmp(name_end, ") D", 3) == 0;
}

static bool any_thread_in_disk_sleep(pid_t pid)
{
	const struct dirent *entry;
	bool found = false;
	char path[64];
	DIR *threads;

	snprintf(path, sizeof(path), "/proc/%d/task", (int)pid);
	threads = opendir(path);
	if (!threads)
		return false;
	while (!found && (entry = readdir(threads)))
		found = entry->d_name[0] != '.' &&
			thread_is_in_disk_sleep(pid, (int)strtol(entry->d_name, NULL, 10));
	closedir(threads);
	return found;
}

int silence_sample_read(const char *uuid, struct silence_sample *ret)
{
	struct qemu_process_vcpus vcpus;
	struct usage node;
	pid_t pid;
	int r = qemu_process_find(uuid, &pid);

	if (r == 0)
		r = qemu_process_vcpus_read(pid, &vcpus);
	if (r == 0)
		r = usage_of_node(&node);
	if (r < 0)
		return r;
	*ret = (struct silence_sample){
		.at_ms = clock_ms(),
		.cpu_wait_ms = vcpus.waited_ns / 1000000 / (vcpus.count ? vcpus.count : 1),
		.memory_wait_ms = node.memory_wait_us / 1000,
		.waits_for_storage = any_thread_in_disk_sleep(pid),
	};
	return 0;
}
