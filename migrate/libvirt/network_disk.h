/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Does a QEMU process that is gone still write to a network disk, such as rbd, nbd or iscsi?
 *
 * A write is with the kernel as soon as it is in the socket. The socket outlives a killed process,
 * and the kernel repeats its data until the server answers or the retries end, some minutes later.
 * Such a socket has no owner any more, so it is recognized by the server's port. The ports are
 * noted in a file while the guest runs, for any process that asks after its end.
 */
#ifndef MIGRATE_LIBVIRT_NETWORK_DISK_H
#define MIGRATE_LIBVIRT_NETWORK_DISK_H

#include <stdbool.h>

/* The directory of libvirt's status files of storage pools. Only tests change it. */
extern const char *network_disk_pools;

/*
 * Whether a guest with that definition, live or from libvirt's status file, writes to a disk by way
 * of a socket. True also if the text cannot be read.
 */
bool network_disk_is_in(const char *xml);

/* Notes the ports of its servers. A definition without such a disk leaves an earlier note. */
void network_disk_note(const char *uuid, const char *xml);
/* Its writes are known to be complete. */
void network_disk_forget(const char *uuid);

/*
 * The process is gone: does the kernel still send data to a server that was noted for it? uuid
 * NULL: for any guest. True also when that cannot be told.
 */
bool network_disk_write_is_left(const char *uuid);

#endif
