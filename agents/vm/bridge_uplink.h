/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef AGENTS_VM_BRIDGE_UPLINK_H
#define AGENTS_VM_BRIDGE_UPLINK_H

/* Whether a bridge reaches the outside. Its own carrier says nothing: any guest keeps that up. */

#include <stdint.h>

enum bridge_uplink {
	UPLINK_NONE,	/* it has no port that leads outside */
	UPLINK_DOWN,
	UPLINK_UP,
};

/* net: /sys/class/net, or a test's copy. */
enum bridge_uplink bridge_uplink_read(const char *net, const char *bridge);
/*
 * The largest MTU that a guest can use on the bridge; 0: unknown. This is the smallest MTU of its
 * uplinks, because the kernel checks a frame at the port by which it leaves. The bridge's own MTU
 * may follow the smallest tap, so it does not count, and without an uplink nothing is known.
 */
uint32_t bridge_uplink_mtu(const char *net, const char *bridge);

#endif
