/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_DEVICE_GENID_H
#define DOMAIN_DEVICE_GENID_H

/*
 * The VM generation ID. A guest that sees another one takes itself for a copy, or for set back in
 * time: a domain controller then discards its pool of identifiers.
 *
 * libvirt makes a new one at each start of a definition with an empty <genid/>, and at each restore
 * from a file, whatever the definition says (qemuProcessGenID). QEMU takes it only at its start. So
 * the record names it, and a restore pins it by a <qemu:override> of the device. From then on the
 * pin is what the guest has, and <genid> of the running domain is not.
 */

#include "domain/xml_tree.h"

/* Gives an empty <genid/> this uuid. */
void genid_fill(xmlNode *domain, const char *uuid);
/* Gives a definition that has a generation ID this one, also in its pin. */
void genid_renew(xmlNode *domain, const char *uuid);
/* Moves the value of a pin into <genid>. */
void genid_unpin(xmlNode *domain);

/*
 * The definition in a file of saved memory, with a pin, for the caller to free. NULL: it can be
 * restored as it is.
 */
char *genid_pinned(const char *xml);
/* The same with the ID of another definition, after a revert; libvirt takes no other <genid>. */
char *genid_pinned_as(const char *xml, const char *definition);

#endif
