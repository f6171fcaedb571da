/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The QEMU process of a guest, as the kernel knows it.
 *
 * libvirt may be hung, restarted or mistaken; what can write a disk is a process, and the kernel
 * tells the truth about those. A guest's process is one whose command line has "-uuid UUID" and
 * "-name", which libvirt gives to every QEMU it starts, and which is no stranger's
 * (process_origin.h). A process counts as there until its last thread is gone: a leader that is a
 * zombie can have threads that still finish a write.
 */
#ifndef MIGRATE_LIBVIRT_QEMU_PROCESS_H
#define MIGRATE_LIBVIRT_QEMU_PROCESS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* Whether a command line, arguments ended by zero bytes, is that of the guest's process. */
bool qemu_process_cmdline_matches(const char *cmdline, size_t len, const char *uuid);

/* Whether QEMU is told there to begin by waiting for a guest's memory. */
bool qemu_process_cmdline_waits(const char *cmdline, size_t len);

/* 0 and its pid; -ESRCH: there is none; anything else: could not be told. */
int qemu_process_find(const char *uuid, pid_t *ret_pid);

/*
 * Reports every guest's process, in one pass; uuid as its command line has it. One that is ending
 * may be left out. False: /proc could not be read to its end.
 */
bool qemu_process_each(void (*tell)(void *context, const char *uuid, pid_t pid), void *context);

/* The same, with a descriptor that can mean no other process, whatever becomes of the pid. */
int qemu_process_open(const char *uuid, int *ret_pidfd, pid_t *ret_pid);

/* Waits until the whole process is gone; -ETIMEDOUT. */
int qemu_process_wait(int pidfd, uint64_t timeout_ms);

/*
 * Kills it, and waits until it does nothing any more: no thread of it will come back from the
 * kernel, nor begin another call there, and qemu_process_find() finds it no more. It is not gone by
 * then: to free the memory of a large guest takes seconds. A write that was begun before may still
 * end, so this is for a guest whose disks are at rest. 0; -ETIMEDOUT: killed, but not known to have
 * ended; anything else: it cannot be killed, and runs on.
 */
int qemu_process_end(int pidfd, pid_t pid, uint64_t timeout_ms);

/*
 * Whether it has ended, and the kernel is at work on its memory: minutes for some TiB. Its images
 * stay open and locked until then (do_exit() of kernel/exit.c). One that waits for storage sleeps.
 */
bool qemu_process_frees_memory(pid_t pid);

/*
 * Kills every process of the guest and waits until they are gone. 0 also when there was none;
 * -ETIMEDOUT: killed, but something is still there.
 */
int qemu_process_kill(const char *uuid, uint64_t timeout_ms);

/* Its memory in huge pages, which is no part of its resident size; 0 also if it cannot be told. */
uint64_t qemu_process_huge_bytes(pid_t pid);

/* Whether its guest came from elsewhere, live or from a file; true when that cannot be told. */
bool qemu_process_is_arrival(pid_t pid);

/*
 * The time that its virtual CPUs have run since they exist, from the scheduler's statistics: in
 * total, and the one that ran most. -ESRCH: no process or no such threads; anything else: could not
 * be told.
 */
struct qemu_process_vcpus {
	uint64_t total_ns, most_ns;
	uint64_t waited_ns; /* all of them, while they had no processor to run on */
	unsigned count;
	bool ran;     /* one of them ran the guest for 10 ms or more; certain only under KVM */
	bool by_kvm;
	bool stopped; /* every one of them is stopped by a signal */
	bool awake;   /* one of them has a processor, or waits for one */
	unsigned ending; /* so many of them are on their way out, and run nothing any more */
};
int qemu_process_vcpus_read(pid_t pid, struct qemu_process_vcpus *ret);

/* The threads of its virtual CPUs. Returns how many there are, max at most; or -errno. */
int qemu_process_vcpu_threads(pid_t pid, pid_t *ret, size_t max);

/*
 * The time that each stopped virtual CPU may use: KVM has the thread itself read out its registers.
 * Seen under TCG: nothing at all, over 1.5 s; a guest that ran for 20 ms used more than 10.
 */
enum { PROCESS_VCPU_SLACK_NS = 500 * 1000 };
/* Have they stood still between two such readings, but for that slack? */
bool qemu_process_vcpus_stood(const struct qemu_process_vcpus *before,
			      const struct qemu_process_vcpus *now);

/* Stops all virtual CPUs by SIGSTOP and waits until they are; on failure it is continued. */
int qemu_process_freeze(int pidfd, pid_t pid, uint64_t timeout_ms);
int qemu_process_thaw(int pidfd);

/* Bytes read of a file in /proc; 0: it is empty, or not there. */
size_t qemu_process_read_file(const char *path, char *to, size_t size);

#endif
