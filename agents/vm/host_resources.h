/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells which resources of VMs this node lacks (clusterd/core/vm/host_resources.h). */
#ifndef AGENTS_VM_HOST_RESOURCES_H
#define AGENTS_VM_HOST_RESOURCES_H

#include <stdbool.h>
#include <stddef.h>

#include <libvirt/libvirt.h>

/*
 * True: it is known not to be here. A resource that cannot be checked, as on a server that does not
 * answer, is not lacking. A PCI device is there for guests once it is bound to a driver that hands
 * it on, vfio-pci: the same address is something else on every machine, and may be what this one
 * runs on. root: "" for this machine, or a directory with its files. May block for as long as a
 * mount does.
 */
bool host_resource_is_lacking(const char *root, const char *name);

/*
 * The same for a disk. conn tells where those of libvirt's pools are, and may be NULL; while
 * libvirt does not answer, they are lacking if they were before. elsewhere: another node wrote it
 * last, so that what only this node has is another one by the same name, unless it lies on one of
 * the shared paths.
 */
bool host_resource_is_lacking_disk(virConnectPtr conn, const char *name, bool before,
				   bool elsewhere, const char *const *shared, size_t n);
/* Is it a disk by its name? */
bool host_resource_is_disk(const char *name);

#endif
