/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Plugs a disk into a running guest, with the owner and the label that a start would give it. */
#ifndef AGENTS_VM_DEVICE_NEW_DISK_H
#define AGENTS_VM_DEVICE_NEW_DISK_H

#include "agents/vm/backing_chain.h"
#include "agents/vm/vm.h"

/* chain: that of the request's disk. */
void new_disk_plug(struct request *request, struct libvirt_connection *link, virConnectPtr conn,
		   const struct chain *chain, struct outcome *ret);

#endif
