/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_HOST_FILES_H
#define DOMAIN_HOST_FILES_H

/*
 * Host files: what a definition has read or locked on the host that it was written for, besides its
 * disks: tables for ACPI, ROMs, sockets, leases. Where they are missing the guest does not start.
 * For use inside of domain/ only.
 */

#include <libxml/tree.h>

#include "base/buf.h"
#include "domain/import.h"

/* Leaves them out, but for what lies on a volume; a line in said for each. */
void host_files_leave(xmlNode *domain, const struct import_target *home, struct buf *said);

#endif
