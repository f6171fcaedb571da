/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_GUEST_CHANNEL_H
#define DOMAIN_GUEST_CHANNEL_H

/* The channel to the guest agent, by the definition of a guest that runs. */

enum guest_channel {
	GUEST_CHANNEL_UNKNOWN, /* the definition cannot be read */
	GUEST_CHANNEL_NONE,
	GUEST_CHANNEL_CLOSED,
	GUEST_CHANNEL_OPEN, /* by a program in the guest */
};

enum guest_channel domain_guest_channel(const char *live_xml);

#endif
