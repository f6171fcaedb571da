/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The CD drives of guests. A drive whose image was deleted from a working volume runs empty, and
 * the definition keeps the image's path (domain/device/medium.h).
 */
#ifndef AGENTS_VM_DEVICE_DRIVES_H
#define AGENTS_VM_DEVICE_DRIVES_H

#include <libvirt/libvirt.h>

#include "domain/prerequisites.h"
#include "migrate/libvirt/result.h"
#include "wire/schema.pb-c.h"

/* Whether it is a medium that is missing, so that its drive is to be empty. May block. */
bool drives_image_is_gone(const struct prerequisite *item, const Wire__AgentRequest *request);

/* The XML with such drives emptied, for free(); NULL: there are none. */
char *drives_without_gone(const char *xml, const Wire__AgentRequest *request);
/* The same for a restore. *xml: NULL for the definition in the image; it may be replaced. */
void drives_before_restore(virConnectPtr conn, const Wire__AgentRequest *request, char **xml);
/* Empties such drives of a running guest that is about to leave. False with the reason in ret. */
bool drives_eject_gone(virConnectPtr conn, const Wire__AgentRequest *request, struct outcome *ret);

/* virDomainGetXMLDesc(), with the images that the definition has in emptied drives. */
char *drives_xml_as_defined(virDomainPtr domain, unsigned flags);
/* Lists the emptied drives in news, whose live is of the XML as defined. xml: as libvirt has it. */
void drives_tell_emptied(virDomainPtr domain, const char *xml, Wire__DomainNews *news);

/* Gives a drive of the guest the medium that the change names, or none. False: it has no drive. */
bool drives_change(virConnectPtr conn, const Wire__AgentRequest *request, const Wire__Disk *wanted,
		   struct outcome *ret);

#endif
