/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_HOST_DEVICES_H
#define DOMAIN_HOST_DEVICES_H

/*
 * Tells whether a device belongs to the machine that the guest is on, so that it could not go along
 * to another. For use inside of domain/ only.
 */

#include <libxml/tree.h>
#include <stdbool.h>

#include "base/buf.h"

/* Names in a few words what ties it; false if nothing does. */
bool host_devices_to_host(const xmlNode *device, struct buf *what);

/*
 * The name of such a device on each node that has one: "pci 0000:81:00.0", "usb 1234:5678" or "mdev
 * UUID"; false: nothing that would mean the same elsewhere.
 */
bool host_devices_name(const xmlNode *device, struct buf *name);

#endif
