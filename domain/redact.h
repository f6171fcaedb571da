/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_REDACT_H
#define DOMAIN_REDACT_H

/*
 * A definition without its secrets, for those who may read it and not use the guest: the passwords
 * of its screens, and the cookies with which its disks are fetched. libvirt leaves out the same
 * when it is not asked for them (VIR_DOMAIN_XML_SECURE). Free text for the guest goes, too: the
 * command lines of its kernel and of QEMU, entries of fw_cfg, and OEM strings.
 */

#include <stddef.h>

#include "base/buf.h"

/* Appends it. -EBADMSG: not a definition; -EMSGSIZE: too large; nothing is appended then. */
int domain_blank(const char *xml, size_t size, struct buf *out);

#endif
