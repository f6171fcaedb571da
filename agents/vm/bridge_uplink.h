/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef AGENTS_VM_BRIDGE_UPLINK_H
#define AGENTS_VM_BRIDGE_UPLINK_H

/* Whether a bridge reaches the outside. Its own carrier says nothing: any guest keeps that up. */

enum bridge_uplink {
	UPLINK_NONE,	/* it has no port that leads outside */
	UPLINK_DOWN,
	UPLINK_UP,
};

/* net: /sys/class/net, or a test's copy. */
enum bridge_uplink bridge_uplink_read(const char *net, const char *bridge);

#endif
