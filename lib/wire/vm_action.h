/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef WIRE_VM_ACTION_H
#define WIRE_VM_ACTION_H

/*
 * VM actions: what an administrator has done to a VM, from start to reset, a row for each. apply,
 * the executor and clusterctl read the rows. CONTRIBUTING.md tells how to add one.
 */

#include <stdbool.h>
#include <stdint.h>

#include "wire/schema.pb-c.h"

struct vm_action {
	const char *word; /* clusterctl vm WORD; events have it, too */
	const char *done; /* what clusterctl says afterwards; %s becomes the VM's name */
	Wire__Operation__Kind kind;
	Wire__Vm__Wanted wanted; /* the wanted state of the VM from then on */
	/*
	 * An order to the vm agent, once, for a VM that runs; NO_ACTION: the node does what it
	 * takes to have the VM as it is wanted.
	 */
	Wire__Vm__Action action;
	uint32_t level; /* the order's feature level; 0 = that of the first version */
	bool restarts;  /* the guest boots */
	/*
	 * The VM runs with other disks afterwards. The agent tells of them before it replies, and
	 * the record takes them over with the end of the operation. No edit may wait for the next
	 * start: it would name the old disks.
	 */
	bool changes_disks;
};

/* NULL: there is none. */
const struct vm_action *vm_action_named(const char *word);
const struct vm_action *vm_action_of_kind(Wire__Operation__Kind kind);
/* The same of an order; PLAN and CHANGE have requests of their own, and no row. */
const struct vm_action *vm_action_ordered(Wire__Vm__Action action);

/* Is a VM being given other disks by an order? */
bool vm_action_changes_disks(Wire__Vm__Action action);

/*
 * A change of size with this setting changes nothing in the guest. It discards the edit that waits
 * for the next start: the record adopts the running definition, which the owner reports at its end.
 */
#define DOM_CHANGE_DISCARD "discard-edit"
bool vm_action_discards_edit(const Wire__DomChange *how);

#endif
