/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The vm agent of a node that has processors of its own, for the lab, whose nodes are one machine.
 * It reports libvirt's facts, but the host-model from /etc/lab/cpu.xml if that exists, and only the
 * load of the node's own guests. While /etc/lab/endless exists, it gives no migration up.
 * While /etc/lab/idle exists, no guest seems to use or to wait for a CPU.
 * tests/lab/lib/load.sh explains /etc/lab/cpus, /etc/lab/crowded and /run/lab/cgroup.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <libvirt/libvirt.h>

#include "agents/vm/proc_usage.h"
#include "base/buf.h"
#include "migrate/libvirt/qemu_process.h"
#include "migrate/migration_forecast.h"

static const char *const planted_path = "/etc/lab/cpu.xml";

char *__real_virConnectGetDomainCapabilities(virConnectPtr conn, const char *emulator,
					     const char *arch, const char *machine,
					     const char *virt_type, unsigned int flags);
char *__wrap_virConnectGetDomainCapabilities(virConnectPtr conn, const char *emulator,
					     const char *arch, const char *machine,
					     const char *virt_type, unsigned int flags);

static void read_planted(struct buf *out)
{
	FILE *file = fopen(planted_path, "re");
	char line[500];

	while (file && fgets(line, sizeof(line), file))
		buf_append_str(out, line);
	if (file)
		fclose(file);
}

char *__wrap_virConnectGetDomainCapabilities(virConnectPtr conn, const char *emulator,
					     const char *arch, const char *machine,
					     const char *virt_type, unsigned int flags)
{
	char *xml = __real_virConnectGetDomainCapabilities(conn, emulator, arch, machine, virt_type,
							   flags);
	char *from = xml ? strstr(xml, "<mode name='host-model'") : NULL;
	char *to = from ? strstr(from, "</mode>") : NULL;
	struct buf planted = { 0 };

	if (!to || access(planted_path, F_OK) < 0)
		return xml;
	buf_append(&planted, xml, (size_t)(from - xml));
	read_planted(&planted);
	buf_append_str(&planted, to + strlen("</mode>"));
	free(xml);
	return buf_steal_str(&planted);
}

/* 0: the node has those of the machine. */
static unsigned planted_cpus(void)
{
	char text[16] = "";

	qemu_process_read_file("/etc/lab/cpus", text, sizeof(text) - 1);
	return (unsigned)strtoul(text, NULL, 10);
}

__typeof__(usage_of_guest) __real_usage_of_guest, __wrap_usage_of_guest;

/* On CPUs of its own, a guest would have run while it waited for those of the machine. */
int __wrap_usage_of_guest(pid_t pid, bool whole, struct usage *ret)
{
	bool never_waits = planted_cpus() && access("/etc/lab/crowded", F_OK) < 0;
	int r = __real_usage_of_guest(pid, whole || never_waits, ret);

	if (r == 0 && never_waits) {
		ret->cpu_us += ret->cpu_wait_us;
		ret->cpu_wait_us = 0;
	}
	if (access("/etc/lab/idle", F_OK) == 0)
		ret->cpu_us = ret->cpu_wait_us = 0;
	return r;
}

int __real_usage_of_node(struct usage *ret);
int __wrap_usage_of_node(struct usage *ret);

static void add_guest(void *context, const char *uuid, pid_t pid)
{
	struct usage *node = context, guest;

	if (usage_of_guest(pid, false, &guest) == 0)
		node->cpu_us += guest.cpu_us;
}

int __wrap_usage_of_node(struct usage *ret)
{
	int r = __real_usage_of_node(ret);

	ret->cpu_us = 0;
	ret->cpus = planted_cpus() ?: ret->cpus;
	if (planted_cpus() && access("/etc/lab/crowded", F_OK) < 0)
		ret->cpu_wait_us = 0;
	ret->memory_wait_us = usage_pressure_us("/run/lab/cgroup/memory.pressure");
	ret->io_wait_us = usage_pressure_us("/run/lab/cgroup/io.pressure");
	qemu_process_each(add_guest, ret);
	return r;
}

__typeof__(migration_progress_pass) __real_migration_progress_pass, __wrap_migration_progress_pass;

enum progress_verdict __wrap_migration_progress_pass(struct migration_progress *progress,
						     uint64_t now_ms, uint64_t left,
						     uint64_t bandwidth, uint64_t blackout_ms,
						     uint64_t *ret_pause_ms)
{
	if (access("/etc/lab/endless", F_OK) == 0)
		return PROGRESS_GOES_ON;
	return __real_migration_progress_pass(progress, now_ms, left, bandwidth, blackout_ms,
					      ret_pause_ms);
}
