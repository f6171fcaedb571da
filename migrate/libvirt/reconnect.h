/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells whether the guests of a node would outlast a restart of libvirtd.
 *
 * A starting libvirtd kills each guest for which one step of qemuProcessReconnect() fails. The
 * steps that depend on the node, and not only on a QEMU that answers, are checked here beforehand.
 * They were taken from libvirt 9.0 and 11.3.
 */
#ifndef MIGRATE_LIBVIRT_RECONNECT_H
#define MIGRATE_LIBVIRT_RECONNECT_H

#include <stdbool.h>

#include "base/buf.h"

/* root: "" outside of tests. If the answer is no, a clause that names the cause is put into why. */
bool reconnect_is_safe(const char *root, struct buf *why);

#endif
