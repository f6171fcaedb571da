/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads from /proc what a guest's process, or the whole node, has used since it began. Two readings
 * and the time between them are a load.
 *
 * libvirt reports the same, but asks QEMU for some of it: 2 ms of its time for each guest, of which
 * this takes a twentieth.
 */
#ifndef AGENTS_VM_PROC_USAGE_H
#define AGENTS_VM_PROC_USAGE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct usage {
	uint64_t cpu_us;
	/*
	 * Time for which a virtual CPU was ready to run and had no processor, in all of them; of a
	 * node, time in which any process was in that state.
	 */
	uint64_t cpu_wait_us;
	uint64_t memory_wait_us, io_wait_us; /* the same for memory and disks; see guest_waits.h */
	uint64_t major_faults;               /* of a guest's own threads */
	uint64_t read_bytes, written_bytes;  /* of a guest: disks */
	uint64_t received_bytes,
		sent_bytes;  /* network cards, of which others know: net_counters.h */
	uint64_t memory_mib; /* that the process has; of a node: what could be given to guests */
	unsigned cpus;       /* virtual ones, or the node's */
};

/*
 * -ESRCH: it is gone. Processor time and memory cost least to learn; the rest is 0 unless it is
 * wanted whole.
 */
int usage_of_guest(pid_t pid, bool whole, struct usage *ret);
int usage_of_node(struct usage *ret);

/* Returns the number behind a word that begins a line, or 0 if there is none. */
uint64_t usage_number_after(const char *text, const char *word);
/* Reads from a pressure file how long any task was stalled; 0 where the kernel keeps none. */
uint64_t usage_pressure_us(const char *path);

#endif
