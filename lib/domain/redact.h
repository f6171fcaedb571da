/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_REDACT_H
#define DOMAIN_REDACT_H

/*
 * A definition without its secrets, for those who may read it and not use the guest: the passwords
 * of its screens, and the cookies and signed queries with which its images are fetched, at any
 * depth. Free text for the guest goes, too: the command lines of its kernel and of QEMU, entries of
 * fw_cfg, OEM strings, and entries of SMBIOS with a URL. Ansible's modules hide the same
 * (frontends/ansible/plugins/module_utils/redact.py).
 */

#include <stddef.h>

#include "base/buf.h"

/* Appends it. -EBADMSG: not a definition; -EMSGSIZE: too large; nothing is appended then. */
int domain_blank(const char *xml, size_t size, struct buf *out);
/* The same for strangers: without description and metadata, and with base/secret_text.h applied. */
int domain_blank_for_report(const char *xml, size_t size, struct buf *out);

#endif
