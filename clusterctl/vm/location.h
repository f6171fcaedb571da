/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the node where a VM runs, and the address of its libvirt from here. */
#ifndef CLUSTERCTL_VM_LOCATION_H
#define CLUSTERCTL_VM_LOCATION_H

#include "clusterctl/client/session.h"

struct vm_location {
	char *uuid;
	char *state; /* as the daemon says it: "running" */
	char *wanted;
	char *node; /* name of the owner; "" if there is none */
	char *why;  /* it is not known how the VM is; "" if it is */
	json_int_t generation; /* of the right to run it: a new one means a new process */
	char *uri;  /* of the owner's libvirt; NULL if there is none */
};

/* Asks the daemon. libvirt_uri is that of this node. */
bool vm_location_find(struct ctl *ctl, const char *vm, const char *libvirt_uri,
		      struct vm_location *ret, struct ctl_error *ret_error);
void vm_location_free(struct vm_location *place);

/* Whether a QEMU process is there that can be talked to. */
bool vm_location_is_alive(const struct vm_location *place);

/* The address of a node's libvirt from here; NULL with an error. The caller frees it. */
char *vm_location_node_uri(struct ctl *ctl, const char *node, const char *libvirt_uri,
			   struct ctl_error *ret_error);

/*
 * Puts an address into a pattern with one %s; an IPv6 address gets its brackets. NULL for any
 * other pattern.
 */
char *vm_location_uri(const char *pattern, const char *address);

#endif
