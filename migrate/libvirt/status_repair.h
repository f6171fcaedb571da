/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Repairs the status files that a dead libvirtd has left and that the next one cannot take up.
 *
 * - At the end of a merge or a copy, libvirt clears the type of the disk's mirror, and saves its
 *   status while the mirror is still there (qemuBlockJobEventProcess()). Its parser refuses
 *   job='', so the guest is forgotten while its QEMU lives. The file's list of jobs has the type.
 *   The mirrors of a migration are not in the definition, so they never have this fault.
 * - The file may name other images than the guest is on after such a job (status_jobs.h).
 * - A start or an arrival that has no process yet is never recovered (stale_arrival.h).
 *
 * It also carries out an order to change the CPUs of guests (status_cpu.h).
 *
 * Only guests of the cluster are repaired, and a file stays as it is in case of any doubt.
 */
#ifndef MIGRATE_LIBVIRT_STATUS_REPAIR_H
#define MIGRATE_LIBVIRT_STATUS_REPAIR_H

/*
 * Repairs the files in dir, and logs each to stderr. -EBUSY: a libvirtd runs, and nothing was
 * changed; any other error: one of the files could not be read or replaced.
 */
int status_repair(const char *dir);

#endif
