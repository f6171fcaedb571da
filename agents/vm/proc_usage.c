/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/proc_usage.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "migrate/libvirt/qemu_process.h"

enum { FILE_SIZE = 4096, PATH_SIZE = 64, US = 1000000 };

/* The beginning of a small file, as text. */
static int proc_read_text(const char *path, char text[FILE_SIZE])
{
	size_t len = qemu_process_read_file(path, text, FILE_SIZE - 1);

	text[len] = '\0';
	return len ? 0 : -ESRCH;
}

uint64_t usage_number_after(const char *text, const char *word)
{
	size_t len = strlen(word);
	unsigned long long number = 0;

	for (const char *line = text; line; line = strchr(line, '\n')) {
		line += *line == '\n';
		if (strncmp(line, word, len) == 0)
			return sscanf(line + len, "%llu", &number) == 1 ? number : 0;
	}
	return 0;
}

static uint64_t ticks_us(uint64_t ticks)
{
	return ticks * US / (uint64_t)sysconf(_SC_CLK_TCK);
}

/* ---------------------------------------------------------------- a guest */

static int read_stat(pid_t pid, struct usage *ret)
{
	unsigned long long faults, user, system, pages;
	char path[PATH_SIZE], text[FILE_SIZE];
	const char *name_end;

	snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
	if (proc_read_text(path, text) < 0)
		return -ESRCH;
	name_end = strrchr(text, ')');
	if (!name_end ||
	    sscanf(name_end + 1,
		   " %*s %*s %*s %*s %*s %*s %*s %*s %*s %llu %*s %llu %llu %*s %*s %*s %*s %*s %*s"
		   " %*s %*s %llu", &faults, &user, &system, &pages) != 4)
		return -ESRCH;
	ret->cpu_us = ticks_us(user + system);
	ret->major_faults = faults;
	ret->memory_mib = pages * (uint64_t)sysconf(_SC_PAGESIZE) >> 20;
	return 0;
}

static void read_io(pid_t pid, struct usage *ret)
{
	char path[PATH_SIZE], text[FILE_SIZE];

	snprintf(path, sizeof(path), "/proc/%d/io", (int)pid);
	if (proc_read_text(path, text) < 0)
		return;
	ret->read_bytes = usage_number_after(text, "read_bytes:");
	ret->written_bytes = usage_number_after(text, "write_bytes:");
}

int usage_of_guest(pid_t pid, bool whole, struct usage *ret)
{
	struct usage usage = { 0 };
	struct qemu_process_vcpus vcpus;
	int r = read_stat(pid, &usage);

	if (r == 0 && whole)
		r = qemu_process_vcpus_read(pid, &vcpus);
	if (r < 0)
		return r;
	if (whole) {
		usage.cpus = vcpus.count;
		usage.cpu_wait_us = vcpus.waited_ns / 1000;
		read_io(pid, &usage);
	}
	*ret = usage;
	return 0;
}

/* ---------------------------------------------------------------- the node */

uint64_t usage_pressure_us(const char *path)
{
	char text[FILE_SIZE];
	const char *total;
	unsigned long long us = 0;

	total = proc_read_text(path, text) < 0 ? NULL : strstr(text, "total=");
	return total && sscanf(total, "total=%llu", &us) == 1 ? us : 0;
}

int usage_of_node(struct usage *ret)
{
	unsigned long long user, nice, system, idle, iowait, irq, softirq, steal;
	char stat[FILE_SIZE], memory[FILE_SIZE];

	if (proc_read_text("/proc/stat", stat) < 0 || proc_read_text("/proc/meminfo", memory) < 0)
		return -EIO;
	/* Time that the hypervisor below has stolen was not available, either. */
	if (sscanf(stat, "cpu %llu %llu %llu %llu %llu %llu %llu %llu", &user, &nice, &system,
		   &idle, &iowait, &irq, &softirq, &steal) != 8)
		return -EIO;
	*ret = (struct usage){
		.cpu_us = ticks_us(user + nice + system + irq + softirq + steal),
		.cpu_wait_us = usage_pressure_us("/proc/pressure/cpu"),
		.memory_wait_us = usage_pressure_us("/proc/pressure/memory"),
		.io_wait_us = usage_pressure_us("/proc/pressure/io"),
		.memory_mib = usage_number_after(memory, "MemAvailable:") / 1024,
		.cpus = (unsigned)sysconf(_SC_NPROCESSORS_ONLN),
	};
	return 0;
}
