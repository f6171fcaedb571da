/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_HOST_SPECIFIC_H
#define DOMAIN_HOST_SPECIFIC_H

/*
 * Removes from a definition what only another host knows by that name: filters, directories, sound
 * servers, machine types of a distribution. With it no node would start the guest. For use inside
 * of domain/ only.
 */

#include <libxml/tree.h>

#include "base/buf.h"
#include "domain/import.h"

/* Takes it out, or makes it general; a line in said for each. */
void host_specific_leave(xmlNode *domain, const struct import_target *home, struct buf *said);

/* The alias of that machine type in every QEMU version: pc, q35; NULL: it is another one. */
const char *host_specific_machine(const char *machine);

#endif
