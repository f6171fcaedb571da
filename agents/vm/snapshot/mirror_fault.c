/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/snapshot/mirror_fault.h"

#include <stdio.h>

#include "agents/vm/qemu_version.h"
#include "migrate/libvirt/qemu_process.h"

bool mirror_fault_is_in(unsigned long version)
{
	return (version >= QEMU_VERSION(8, 2, 0) && version < QEMU_VERSION(10, 0, 9)) ||
	       (version >= QEMU_VERSION(10, 1, 0) && version < QEMU_VERSION(10, 1, 5)) ||
	       (version >= QEMU_VERSION(10, 2, 0) && version < QEMU_VERSION(10, 2, 2));
}

bool mirror_fault_threatens(virDomainPtr domain, const char *uuid, char *ret_why, size_t size)
{
	unsigned long version;
	pid_t pid;

	if (qemu_process_find(uuid, &pid) < 0)
		return false;
	version = qemu_version_of(pid);
	/* The installed one is the best guess for a program that does not answer. */
	if ((!version && virConnectGetVersion(virDomainGetConnect(domain), &version) < 0) ||
	    !mirror_fault_is_in(version))
		return false;
	snprintf(ret_why, size,
		 "the guest runs in QEMU %lu.%lu.%lu, which can lose writes when it copies a disk: "
		 "install 10.0.9, 10.1.5, 10.2.2 or a later release, then stop and start the VM",
		 version / 1000000, version / 1000 % 1000, version % 1000);
	return true;
}
