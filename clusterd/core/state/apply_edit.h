/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_STATE_APPLY_EDIT_H
#define CLUSTERD_CORE_STATE_APPLY_EDIT_H

/*
 * Transactions on records, for the files apply*.c: a copy is opened, changed and committed.
 *
 *	Wire__Node *node = apply_edit_node(apply, id);
 *
 *	if (!node)
 *		return;
 *	node->drained = true;
 *	apply_commit(apply, node);
 *
 * A copy that is not committed changes nothing. All copies stay readable until the command has been
 * applied, which frees them. Records are stored in the order of their commits. A copy does not see
 * what others commit after it was opened, and its own commit would undo that: commit one edit of a
 * record before the next one opens.
 */

#include <stdint.h>

#include "wire/schema.pb-c.h"

struct apply;

/* NULL if there is no such record. */
void *apply_edit(struct apply *apply, uint32_t table, uint64_t id);
/* The same for a VM, with the verdict NO_SUCH if there is none. */
Wire__Vm *apply_edit_vm(struct apply *apply, uint64_t id);
Wire__Vm *apply_edit_vm_named(struct apply *apply, const char *name);

/*
 * Puts a record back, with what follows from any change of a VM or a volume. A VM that breaks the
 * invariant of its phase is not put back: then the whole command changes nothing, and is refused
 * when its handler is through. One unforeseen command must not end the daemons of all nodes, at
 * each of their starts again.
 */
void apply_commit(struct apply *apply, void *record);

/* Puts a record as it is, a new one for example. */
void apply_put(struct apply *apply, const void *record);

/* The command has been applied. */
void apply_edits_free(struct apply *apply);

static inline Wire__Cluster *apply_edit_cluster(struct apply *apply)
{
	return apply_edit(apply, WIRE__TABLE__TABLE_CLUSTER, 1);
}

static inline Wire__Node *apply_edit_node(struct apply *apply, uint64_t id)
{
	return apply_edit(apply, WIRE__TABLE__TABLE_NODE, id);
}

static inline Wire__Fence *apply_edit_fence(struct apply *apply, uint64_t id)
{
	return apply_edit(apply, WIRE__TABLE__TABLE_FENCE, id);
}

static inline Wire__Volume *apply_edit_volume(struct apply *apply, uint64_t id)
{
	return apply_edit(apply, WIRE__TABLE__TABLE_VOLUME, id);
}

static inline Wire__Operation *apply_edit_operation(struct apply *apply, uint64_t id)
{
	return apply_edit(apply, WIRE__TABLE__TABLE_OPERATION, id);
}

static inline Wire__Incident *apply_edit_incident(struct apply *apply, uint64_t id)
{
	return apply_edit(apply, WIRE__TABLE__TABLE_INCIDENT, id);
}

#endif
