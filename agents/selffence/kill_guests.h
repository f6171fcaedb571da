/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Kills the guests of this node when it has lost its lease. */
#ifndef AGENTS_SELFFENCE_KILL_GUESTS_H
#define AGENTS_SELFFENCE_KILL_GUESTS_H

#include <stdbool.h>
#include <stddef.h>

#define KILL_GUESTS_LIBVIRT_DIR "/run/libvirt/qemu"

/* How many of them run here; -errno: that cannot be told. */
int kill_guests_count(char *const *uuids, size_t n);

/*
 * Kills those that run and waits for none. True: none of them has a process here any more. While
 * any process of this machine is ending, or is to become a guest, that cannot be told, for it has
 * no name any more, or none yet. Nor are they gone while a write of theirs is under way
 * (migrate/libvirt/late_write.h).
 */
bool kill_guests_end(char *const *uuids, size_t n);

/*
 * Is a guest being started whose QEMU does not run yet? libvirt writes its process' number into
 * dir/NAME.pid, then waits for its disks' owner to be changed, which may hang with their storage.
 * True also when that cannot be told.
 */
bool kill_guests_any_starts(const char *dir);

/*
 * Does one of them run with a network disk (migrate/libvirt/network_disk.h), by libvirt's status
 * files in dir? True also when that cannot be told.
 */
bool kill_guests_have_network_disk(const char *dir, char *const *uuids, size_t n);

/*
 * Is there a file system, by such a file as /proc/self/mountinfo, whose server may be sent a write
 * after the process that wrote has ended? True also when that cannot be told.
 */
bool kill_guests_may_write_on(const char *mountinfo);

#endif
