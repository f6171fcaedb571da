/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/guest_waits.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "migrate/libvirt/qemu_process.h"

enum {
	TEXT_SIZE = 8192,
	/* The seek of a slow disk. A few faults must not be charged with all stalls of the node. */
	FAULT_MAX_US = 10000,
};

static uint64_t growth(uint64_t before, uint64_t now)
{
	return now > before ? now - before : 0;
}

static char *read_below(const char *directory, const char *name, char text[TEXT_SIZE])
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", directory, name);

	text[qemu_process_read_file(path, text, TEXT_SIZE - 1)] = '\0';
	return text;
}

void node_waits_read(struct node_waits *node, const char *root, uint64_t stalled_us,
		     uint64_t now_ms)
{
	char text[TEXT_SIZE];
	uint64_t faults = usage_number_after(read_below(root, "proc/vmstat", text), "pgmajfault ");

	node->root = root;
	node->before_ms = node->at_ms;
	node->new_stalled_us = growth(node->stalled_us, stalled_us);
	node->new_faults = growth(node->faults, faults);
	node->at_ms = now_ms;
	node->stalled_us = stalled_us;
	node->faults = faults;
	storage_times_read(&node->storage, root);
}

/*
 * libvirt names a guest's cgroup in one way with systemd, and in another without. The process is
 * in a group below it that lacks the vCPUs. Any other group may hold other guests, too.
 */
static char *find_own_group(const char *root, pid_t pid)
{
	static const char *const mounts[] = { "/sys/fs/cgroup", "/sys/fs/cgroup/unified" };
	_cleanup_(freep) char *file = mem_printf("proc/%d/cgroup", (int)pid);
	char text[TEXT_SIZE], *rest = read_below(root, file, text), *line, *name;

	do
		line = strsep(&rest, "\n");
	while (line && strncmp(line, "0::", 3) != 0);
	name = line ? strstr(line, "/machine-qemu") ?: strstr(line, ".libvirt-qemu") : NULL;
	if (!name)
		return NULL;
	*strchrnul(name + 1, '/') = '\0';
	for (size_t i = 0; i < ARRAY_SIZE(mounts); i++) {
		char *group = mem_printf("%s%s%s", root, mounts[i], line + 3);

		if (access(group, F_OK) == 0)
			return group;
		free(group);
	}
	return NULL;
}

static void read_own_group(const char *group, struct guest_waits_reading *reading)
{
	_cleanup_(freep) char *memory = mem_printf("%s/memory.pressure", group);
	_cleanup_(freep) char *io = mem_printf("%s/io.pressure", group);
	char text[TEXT_SIZE];

	reading->has_group = true;
	reading->memory_us = usage_pressure_us(memory);
	reading->io_us = usage_pressure_us(io);
	read_below(group, "memory.events", text);
	reading->limit_hits = usage_number_after(text, "high ") + usage_number_after(text, "max ");
	/* Unlike the count of the process, this one has the faults that KVM's workers complete. */
	if (*read_below(group, "memory.stat", text))
		reading->faults = usage_number_after(text, "pgmajfault ");
}

static uint64_t memory_waited_us(const struct node_waits *node,
				 const struct guest_waits_reading *last,
				 const struct guest_waits_reading *now)
{
	uint64_t faults = MIN(growth(last->faults, now->faults), node->new_faults);
	uint64_t share_us = faults ? node->new_stalled_us * faults / node->new_faults : 0;

	/* Its own limit would follow it to any node. */
	if (now->limit_hits > last->limit_hits)
		return 0;
	return MAX(growth(last->memory_us, now->memory_us), MIN(share_us, faults * FAULT_MAX_US));
}

static uint64_t disks_waited_us(const struct node_waits *node,
				const struct guest_waits_reading *last,
				const struct guest_waits_reading *now)
{
	bool is_fast;
	uint64_t share_us = storage_times_share_us(&node->storage, node->root, now->pid,
						   growth(last->bytes, now->bytes), &is_fast);
	/* A read from swap is in both pressure files. */
	uint64_t own_us = growth(growth(last->memory_us, now->memory_us),
				 growth(last->io_us, now->io_us));

	return is_fast ? 0 : MAX(own_us, share_us);
}

void guest_waits_count(struct guest_waits *waits, const struct node_waits *node, pid_t pid,
		       struct usage *usage)
{
	_cleanup_(freep) char *group = find_own_group(node->root, pid);
	const struct guest_waits_reading *last = &waits->last;
	struct guest_waits_reading now = { .pid = pid,
					   .at_ms = node->at_ms,
					   .faults = usage->major_faults,
					   .bytes = usage->read_bytes + usage->written_bytes };

	if (group)
		read_own_group(group, &now);
	if (last->pid != pid) {
		*waits = (struct guest_waits){ 0 };
	} else if (last->at_ms == node->before_ms && last->has_group == now.has_group) {
		uint64_t passed_us = (now.at_ms - last->at_ms) * 1000;
		uint64_t memory_us = memory_waited_us(node, last, &now);
		uint64_t io_us = disks_waited_us(node, last, &now);

		waits->memory_us += MIN(memory_us, passed_us);
		waits->io_us += MIN(io_us, passed_us);
	}
	waits->last = now;
	usage->memory_wait_us = waits->memory_us;
	usage->io_wait_us = waits->io_us;
}
