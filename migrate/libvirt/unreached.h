/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A destination that takes no connection, as behind a firewall. If that drops the packets, libvirtd
 * and QEMU wait for more than two minutes. libvirtd keeps the domain locked meanwhile, so the job
 * can be neither watched nor aborted. Only a limit on their sockets ends the wait.
 */
#ifndef MIGRATE_LIBVIRT_UNREACHED_H
#define MIGRATE_LIBVIRT_UNREACHED_H

#include <stdbool.h>

/* Limits the connections that libvirtd, or that guest's QEMU, is opening. It never blocks. */
void unreached_limit_wait(const char *uuid);
/* Whether libvirt's error of a migration says that a port of the destination was not reached. */
bool unreached_is_error(const char *error);

#endif
