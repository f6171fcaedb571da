/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells whether the source of a migration stood still to the end of its process.
 *
 * When a live migration is complete libvirtd ends the source at once, but says so only 200 ms
 * later, in which the guest runs nowhere. The kernel's data about a process go with it, so its
 * virtual CPUs are looked at again and again from the moment at which the migration stopped them.
 */
#ifndef MIGRATE_LIBVIRT_SOURCE_STOPPED_H
#define MIGRATE_LIBVIRT_SOURCE_STOPPED_H

#include <stdbool.h>
#include <sys/types.h>

#include "migrate/libvirt/qemu_process.h"

/*
 * Looks every millisecond, for two seconds at most: libvirtd, cut off from the destination, lets
 * the guest go on after that. True: it is gone or ending, and stood still to then, by the count of
 * the kernel (vcpu_time.h) or because it was seen to at most STANDSTILL_UNSEEN_MS before. The work
 * of an idle guest within 0.5 ms of processor time goes unseen (qemu_process_vcpus_stood()), so the
 * caller has to watch libvirt's events as well. False: it ran, or it cannot be told, or is still
 * there, or goes_on() says that it is over.
 */
enum { STANDSTILL_UNSEEN_MS = 5 };
bool source_stopped_to_end(pid_t pid, const struct qemu_process_vcpus *since,
			   bool (*goes_on)(void *context), void *context);

#endif
