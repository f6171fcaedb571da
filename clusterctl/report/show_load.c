/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What nodes and VMs have used in the last minute. */
#include "api/json_field.h"
#include "base/text.h"
#include "clusterctl/report/show.h"

/* From thousandths of a processor. */
static double load_processors(const json_t *load, const char *field)
{
	return (double)field_number(load, field) / 1000.0;
}

static double load_percent(const json_t *load, const char *field)
{
	return (double)field_number(load, field) / 10.0;
}

static uint64_t load_bytes(const json_t *load, const char *kib_field)
{
	return (uint64_t)field_number(load, kib_field) * 1024;
}

static void show_network(struct table *table, const json_t *load)
{
	char in[TEXT_QUANTITY_SIZE], out[TEXT_QUANTITY_SIZE];

	show_linef(table, "network", "%s/s received, %s/s sent",
		   text_format_bytes(in, load_bytes(load, "received_kib_s")),
		   text_format_bytes(out, load_bytes(load, "sent_kib_s")));
}

void show_node_load(struct table *table, const json_t *node)
{
	const json_t *load = json_object_get(node, "load");
	char free_memory[TEXT_QUANTITY_SIZE];

	if (!json_is_object(load))
		return;
	show_linef(table, "load",
		   "%.1f of %" JSON_INTEGER_FORMAT " CPUs busy, peak %.1f; %s of memory free",
		   load_processors(load, "cpu"), field_number(load, "cpus"),
		   load_processors(load, "peak"),
		   text_format_mib(free_memory, (uint64_t)field_number(load, "free_mib")));
	show_linef(table, "waits",
		   "for a CPU %.1f %% of the time, for memory %.1f %%, for disks %.1f %%",
		   load_percent(load, "cpu_wait"), load_percent(load, "memory_wait"),
		   load_percent(load, "io_wait"));
	show_network(table, load);
}

void show_vm_load(struct table *table, const json_t *vm)
{
	const json_t *load = json_object_get(vm, "load");
	char memory[TEXT_QUANTITY_SIZE], in[TEXT_QUANTITY_SIZE], out[TEXT_QUANTITY_SIZE];

	if (!json_is_object(load))
		return;
	show_linef(table, "load",
		   "%.2f CPUs, peak %.2f; waits for a CPU %.1f %% of the time; uses %s of its "
		   "node's memory",
		   load_processors(load, "cpu"), load_processors(load, "peak"),
		   load_percent(load, "wait"),
		   text_format_mib(memory, (uint64_t)field_number(load, "resident_mib")));
	/* A node that cannot measure these reports 0, too. */
	if (field_number(load, "memory_wait"))
		show_linef(table, "memory wait", "waits for its node's memory %.1f %% of the time",
			   load_percent(load, "memory_wait"));
	if (field_number(load, "io_wait"))
		show_linef(table, "disk wait", "waits for its disks %.1f %% of the time",
			   load_percent(load, "io_wait"));
	if (field_number(load, "balloon_mib"))
		show_linef(table, "balloon", "leaves the guest %s of its memory",
			   text_format_mib(memory, (uint64_t)field_number(load, "balloon_mib")));
	show_linef(table, "disks", "%s/s read, %s/s written",
		   text_format_bytes(in, load_bytes(load, "read_kib_s")),
		   text_format_bytes(out, load_bytes(load, "written_kib_s")));
	show_network(table, load);
}
