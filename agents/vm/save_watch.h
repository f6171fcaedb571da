/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The watch over a save, whose guest is paused: it tells when QEMU has stopped writing. It reads
 * the counters of the process, because libvirt and the file may hang on the same storage.
 */
#ifndef AGENTS_VM_SAVE_WATCH_H
#define AGENTS_VM_SAVE_WATCH_H

#include <stdint.h>
#include <sys/types.h>

struct save_watch;

/*
 * Calls stalled() once, in another thread, if the process writes less than a MiB in stall_ms. A
 * process that has ended does not stall. NULL: there is no thread for the watch.
 */
struct save_watch *save_watch_begin(pid_t pid, uint64_t stall_ms, void (*stalled)(void *context),
				    void *context);
/* Waits for the thread, and frees the watch, which may be NULL. */
void save_watch_end(struct save_watch *watch);

#endif
