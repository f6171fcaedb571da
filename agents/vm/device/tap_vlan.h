/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Puts the tap of a guest into a VLAN of its Linux bridge, by bridge(8) of iproute2. */
#ifndef AGENTS_VM_DEVICE_TAP_VLAN_H
#define AGENTS_VM_DEVICE_TAP_VLAN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Whether the bridge keeps VLANs apart. Otherwise it accepts the orders, and ignores them. */
bool tap_vlan_bridge_filters(const char *bridge);

/*
 * Makes the tap an untagged member of that VLAN and of no other; 0: of the bridge's default one.
 * May be repeated without a loss of packets. False with a sentence.
 */
bool tap_vlan_set(const char *tap, uint32_t vlan, char *ret_why, size_t why_size);

#endif
