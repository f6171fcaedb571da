/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Changes a device that a running guest has: the settings of a network card, the limits or the size
 * of a disk. As with migrate/libvirt/hotplug.h, the same may be asked for any number of times.
 */
#ifndef AGENTS_VM_DEVICE_UPDATE_H
#define AGENTS_VM_DEVICE_UPDATE_H

#include <libvirt/libvirt.h>

#include "migrate/libvirt/result.h"
#include "wire/schema.pb-c.h"

/* For the kinds NIC_SET, DISK_SET and DISK_GROW, and for a NIC that has just been added. */
void device_update(virConnectPtr conn, const char *uuid, const Wire__DomChange *change,
		   struct outcome *ret);

#endif
