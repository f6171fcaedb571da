/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_AFFINITY_H
#define CLUSTERD_CORE_VM_AFFINITY_H

/*
 * Affinity: which VMs keep away from each other, and which stick together. Each VM names words,
 * "dcs,web"; those that name the same one under the same key are meant. And a device that a node
 * gives to one guest it cannot give to another: those that name the same one are apart, too.
 * The same holds for fixed ports.
 */

#include "base/buf.h"
#include "clusterd/core/state/state.h"
#include "domain/fixed_ports.h"
#include "placement/cluster.h"

enum affinity {
	AFFINITY_APART,			/* never on one node */
	AFFINITY_SPREAD,		/* the same, where that costs no VM its place */
	AFFINITY_TOGETHER,		/* always on one node */
	AFFINITY_NEAR,			/* the same, where that costs no VM its place */
	AFFINITIES,
	AFFINITY_DEVICE = AFFINITIES, /* no VM setting: what host_resource_next_tie() tells */
	AFFINITY_PORT,			/* nor this: affinity_ports() */
};
enum { AFFINITY_WORDS = 8, AFFINITY_WORD_MAX = 30 };
enum { AFFINITY_DEVICE_MAX = 41 };	/* "mdev UUID"; a word with "/domain:999" is as long */

/* "apart", … "device" and "port" */
extern const char *const affinity_keys[AFFINITY_PORT + 1];
/* Where the VM keeps its words. */
char **affinity_words(Wire__Vm *vm, enum affinity key);
/*
 * At most AFFINITY_WORDS names with commas in between, each once, or nothing. scoped: a name may be
 * followed by a scope (struct rule_label).
 */
bool affinity_valid(const char *words, bool scoped);
/* Whether words of that key may have a scope, at the cluster's feature level. */
bool affinity_takes_scope(const struct state *state, enum affinity key);
/* Whether one of the words has a scope, or is meant to. */
bool affinity_has_scope(const char *words);
/* Appends a warning if another VM has one of its names with another scope, which ties nothing. */
bool affinity_warn_of_namesake(const struct state *state, const Wire__Vm *vm, struct buf *out);

/*
 * All words and devices that two VMs or more have, as the planner takes them; VMs by position in
 * the table.
 */
struct affinity_rules {
	struct plan_rule *rules;
	size_t rules_n;
	uint32_t *members;
	struct affinity_rule {
		enum affinity key;
		char word[AFFINITY_DEVICE_MAX + 1];
	} *names;			/* by rule */
};
/* devices: whether these and ports count; to read them takes longer than all else. */
void affinity_learn(const struct state *state, bool devices, struct affinity_rules *ret);
void affinity_forget(struct affinity_rules *rules);

/*
 * Could the VM have these words? It takes the place of its record, or is one more. If not, why
 * names two VMs that must be together and apart. Devices are no matter here: they may be replaced.
 */
bool affinity_possible(const struct state *state, const Wire__Vm *changed, char *ret_why,
		       size_t size);

/*
 * A VM from which this one must be apart, and that keeps it from the node; and the word, of up to
 * AFFINITY_DEVICE_MAX bytes. NULL: there is none.
 */
const Wire__Vm *affinity_against(const struct state *state, const Wire__Vm *vm, uint32_t node,
				 char *ret_word);

/* The fixed ports of its definition, and of its guest. */
void affinity_ports(const Wire__Vm *vm, struct fixed_ports *ret);
/* Another VM on the node that has one of its fixed ports, and that port; NULL: there is none. */
const Wire__Vm *affinity_port_taken(const struct state *state, const Wire__Vm *vm, uint32_t node,
				    char ret_port[FIXED_PORT_SIZE]);
/* The same for a PCI, USB or mediated device of the node. */
const Wire__Vm *affinity_device_taken(const struct state *state, const Wire__Vm *vm, uint32_t node,
				      const char **ret_device);

/*
 * Whether a word of together= binds the two; ret_word, of AFFINITY_WORD_MAX + 1 bytes, is the first
 * one. A word that a VM with ha=no has binds none.
 */
bool affinity_binds(const struct state *state, const Wire__Vm *vm, const Wire__Vm *other,
		    char *ret_word);
/* The nodes that may hold a VM to which this one is bound. */
uint64_t affinity_partner_nodes(const struct state *state, const Wire__Vm *vm);
/* The VM, and all that count and are bound to it, also through each other. For free(). */
typedef bool affinity_counts_fn(const Wire__Vm *vm, const Wire__Vm *other);
const Wire__Vm **affinity_group(const struct state *state, const Wire__Vm *vm,
				affinity_counts_fn *counts, size_t *ret_n);
/*
 * Whether the VM must be together with one that is to run, and that has the same device or fixed
 * port. Only one of the two can start after a node's death, and it need not be this one.
 */
bool affinity_has_rival_partner(const struct state *state, const Wire__Vm *vm, char *ret_why,
				size_t size);

#endif
