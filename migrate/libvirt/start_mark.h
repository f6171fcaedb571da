/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads the mark of a running guest: the right by which it was started, as libvirt keeps it.
 *
 * It is asked for alone, not with the whole definition: for that libvirt 11.0 to 11.4 waits for
 * QEMU, which does not answer while a guest arrives, for half a minute.
 */
#ifndef MIGRATE_LIBVIRT_START_MARK_H
#define MIGRATE_LIBVIRT_START_MARK_H

#include <libvirt/libvirt.h>

#include "domain/metadata.h"

/* -ENOENT: it has none; -EBADMSG: one that cannot be read; -EIO: see connection_error(). */
int start_mark_of(virDomainPtr domain, struct domain_mark *ret);

#endif
