/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The commands to a guest agent that change its guest: freeze, thaw, and setting the clock. Each
 * has a time limit.
 *
 * A guest agent runs one command at a time, and finishes one that its caller has given up. libvirt
 * sends a command only after the guest agent has answered a sync, within 5 s. So nothing can be
 * queued behind a slow freeze, and an answer proves that every earlier command is over.
 */
#ifndef AGENTS_VM_TROUBLE_GUEST_AGENT_H
#define AGENTS_VM_TROUBLE_GUEST_AGENT_H

#include <stdbool.h>
#include <stddef.h>

#include <libvirt/libvirt.h>

enum guest_agent_status {
	GUEST_AGENT_THAWED,
	GUEST_AGENT_FROZEN,
	GUEST_AGENT_REFUSES, /* it answers, but has this command blocked */
	GUEST_AGENT_SILENT,  /* or there is none; connection_error() says which */
};
enum guest_agent_status guest_agent_status(virDomainPtr domain);

/* Both return the number of file systems, or -EIO with connection_error(). */
int guest_agent_freeze(virDomainPtr domain, unsigned timeout_s);
int guest_agent_thaw(virDomainPtr domain);
/* Thaws the guest. True: it has confirmed that it is not frozen. */
bool guest_agent_thaw_confirmed(virDomainPtr domain);

/* False, too, if the guest agent does not tell the time. */
bool guest_agent_clock_is_behind(virDomainPtr domain);
/* Sets a clock that is behind this node's. -EIO with the reason: it may still be behind. */
int guest_agent_set_clock(virDomainPtr domain, char *ret_why, size_t size);

#endif
