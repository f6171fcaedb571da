/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lists the PCI and USB devices of this node that a VM could get, and what the node itself does
 * with them. It reads only what the kernel knows already, and touches no device.
 */
#ifndef AGENTS_PROBE_HOST_DEVICES_H
#define AGENTS_PROBE_HOST_DEVICES_H

#include "base/argv.h"
#include "wire/schema.pb-c.h"

/*
 * root is above /sys, /proc and /usr; "" is this machine. addressed has the interfaces with an
 * address. Devices that do not fit into one frame are only counted. Free with wire_free().
 */
Wire__Seen *host_devices_list(const char *root, const struct argv *addressed);

#endif
