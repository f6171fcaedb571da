/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_CPU_COMPAT_H
#define CLUSTERD_CORE_VM_CPU_COMPAT_H

/*
 * The processors of the cluster's VMs (migrate/cpu_features.h): with which one a VM is started,
 * where it can be started with that, and where it can go on while it runs. All by the last reports
 * of the nodes, absent ones too, and by the report of the VM's own node when it started.
 */

#include <stdbool.h>
#include <stddef.h>

#include "clusterd/core/state/state.h"
#include "migrate/cpu_features.h"

/*
 * The setting cpu of a VM:
 *
 *	cluster		what all nodes of that vendor have
 *	off		all that the node has on which it starts
 *	2008r2		what every processor of that vendor has had since then
 *	defined		what its definition says
 *	MODEL		libvirt's model of that name
 *
 * Without one it is "defined" if the definition names a model or features, else "cluster".
 */
enum cpu_mode { CPU_CLUSTER, CPU_OFF, CPU_2008R2, CPU_DEFINED, CPU_MODEL };
enum cpu_mode cpu_mode_of(const Wire__Vm *vm);
/* The same as a word of that list. */
const char *cpu_mode_word(const Wire__Vm *vm);
/* May this be set? Any node that knows the model will do. */
bool cpu_mode_valid(const struct state *state, const char *value);

/*
 * The processor that the VM starts with there; NULL: as in its definition. For wire_free(). The
 * machine type is the newest that all nodes have, where that is not the node's own newest: while
 * they are upgraded one after the other, guests go on moving in both directions.
 */
Wire__CpuGiven *cpu_for_start(const struct state *state, const Wire__Vm *vm,
			      const Wire__Node *node);

/*
 * The processor that all nodes of a vendor can give by KVM, or all that have none can emulate;
 * false: there is none, or none that reported. Free with cpu_choice_free().
 */
bool cpu_baseline(const struct state *state, const char *vendor, bool kvm, struct cpu_choice *ret);
/* The features that a running guest would gain by a stop and a start; "" for none. For free(). */
char *cpu_to_gain(const struct state *state, const Wire__Vm *vm);

/*
 * While libvirt does not answer, a node reports nothing of its processor, nor of libvirt itself: it
 * has those that it had, and is no other node (apply_unfit_nodes.c) when libvirt is back. before:
 * its previous facts, or NULL.
 */
void cpu_keep_facts(Wire__NodeFacts *facts, const Wire__NodeFacts *before);

/*
 * Notes in the needs of the VM, or of one of its snapshots, how they compare with its node today.
 * An update may take features from that node, and the guest's memory needs them all the same.
 * False: needs is NULL, or the node has not reported such a processor.
 */
bool cpu_compare_needs(const struct state *state, const Wire__Vm *vm, Wire__Needs *needs);

/*
 * NULL, or why it cannot be started on the node, or cannot go on there as it runs or is saved: the
 * words after the node's name, in room.
 */
enum { CPU_WHY_SIZE = 1200 };
const char *cpu_start_blocked(const Wire__Vm *vm, const Wire__Node *node, char *room, size_t size);
/* The same for any other node than its own, by the processor with which it runs. */
const char *cpu_tied(const Wire__Vm *vm, char *room, size_t size);
const char *cpu_move_blocked(const struct state *state, const Wire__Vm *vm, const Wire__Node *node,
			     char *room, size_t size);

/*
 * How the node reports the features that follow from a guest's topology, for wire_free(). NULL:
 * that is not known, or its libvirt does not compare them.
 */
Wire__TopologyTarget *cpu_topology_target(const Wire__Vm *vm, const Wire__Node *node);
/* The same for the destination of a live migration. */
Wire__TopologyTarget *cpu_topology_of_move(const Wire__Vm *vm, const Wire__Node *from,
					   const Wire__Node *to);

#endif
