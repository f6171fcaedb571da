/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds disks by the names that libvirt has for them, "POOL/VOLUME". */
#ifndef MIGRATE_LIBVIRT_STORAGE_POOL_H
#define MIGRATE_LIBVIRT_STORAGE_POOL_H

#include <stdbool.h>

#include <libvirt/libvirt.h>

/*
 * Where that disk is on this node, for free(). NULL: libvirt does not tell, or, with *ret_unknown,
 * it could start no guest with it. conn may be NULL.
 */
char *storage_pool_path(virConnectPtr conn, const char *name, bool *ret_unknown);

#endif
