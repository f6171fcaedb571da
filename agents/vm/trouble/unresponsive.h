/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A QEMU that does not respond: its process is stopped, or a command has waited in its monitor for
 * long. libvirt goes on calling such a guest running, and waits for the answer without a limit.
 *
 * A command that gets no answer holds one of libvirtd's workers, and storage that hangs can stop
 * all QEMUs of a node at once. So the sweep sends none, and only a move or a save asks first.
 */
#ifndef AGENTS_VM_TROUBLE_UNRESPONSIVE_H
#define AGENTS_VM_TROUBLE_UNRESPONSIVE_H

#include <stdbool.h>
#include <sys/types.h>

#include <libvirt/libvirt.h>

struct agent;
struct guest;
struct outcome;
struct request;

/*
 * Updates guest->unresponsive_id, and returns whether that has changed. Without asks_libvirt only
 * the kernel is asked about a guest that has responded so far.
 */
bool unresponsive_update(struct agent *agent, struct guest *guest, virDomainPtr domain, pid_t pid,
			 bool asks_libvirt);

/* A move or a save of such a guest could be neither finished nor cancelled. False: a refusal. */
bool unresponsive_allows_leaving(struct request *request, virConnectPtr conn, struct outcome *ret);

#endif
