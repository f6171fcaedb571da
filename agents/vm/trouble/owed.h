/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The cluster's debts to a guest, as an element in the <metadata> of its running definition:
 *
 *	<owed:owed xmlns:owed="https://clusterd.example/xmlns/owed/1" thaw="yes" clock="yes"/>
 *
 * libvirt keeps it through its own restarts, takes it along in a migration and in saved memory, and
 * drops it when the guest ends. So it lasts exactly as long as the debt, at every feature level.
 */
#ifndef AGENTS_VM_TROUBLE_OWED_H
#define AGENTS_VM_TROUBLE_OWED_H

#include <libvirt/libvirt.h>

enum { OWED_THAW = 1, OWED_CLOCK = 2 };

/* Both: -EIO with connection_error(). A write waits while the guest migrates or is saved. */
int owed_read(virDomainPtr domain, unsigned *ret_owed);
int owed_write(virDomainPtr domain, unsigned owed);

#endif
