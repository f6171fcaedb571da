/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MIGRATE_CPU_FEATURES_H
#define MIGRATE_CPU_FEATURES_H

/*
 * Which processor a guest is given, and what it would miss elsewhere.
 *
 * A guest may use at any moment whatever its processor showed it when it booted. So it can go on
 * only where all of that is, under the same vendor's name; and the more nodes it is to run on, the
 * less it may be shown.
 *
 * A feature is a bit that CPUID tells, by libvirt's name for it. A set of features is a text: the
 * names ascending by their bytes, one blank between them, "" for none.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* ---------------------------------------------------------------- sets */

/* Takes names in any order, also repeated. Sets are new texts, for the caller to free. */
char *cpu_set(const char *const *names, size_t n);
char *cpu_set_and(const char *a, const char *b);
char *cpu_set_or(const char *a, const char *b);
/* The features that are in a and not in b. */
char *cpu_set_minus(const char *a, const char *b);
size_t cpu_set_size(const char *set);
bool cpu_set_has(const char *set, const char *name);

/* ---------------------------------------------------------------- what is given */

/*
 * A clock that counts evenly. With this QEMU neither moves nor saves a guest that runs by KVM: its
 * next processor would count at another rate.
 */
#define CPU_TIE "invtsc"

/* The processor that a node can give to a guest: libvirt's host-model there. */
struct cpu {
	const char *vendor;		/* libvirt's name: Intel, AMD, Hygon */
	const char *model;		/* libvirt's name; it stands for a family and a stepping */
	const char *features;		/* all of them */
	const char *basic;		/* those that the model's name implies */
	const char *known;		/* names of models that its libvirt knows; "" = not told */
	uint32_t address_bits;		/* of physical addresses; 0 = not told */
};

/* The features that a guest is to have: what the model's name implies, and these, but not those. */
struct cpu_choice {
	char *vendor, *model;
	char *require, *disable;
	char *features;			/* that is, in all; NULL = not known */
};
void cpu_choice_free(struct cpu_choice *choice);

/*
 * The most that all nodes of that vendor can give, under the name of the one that can give least,
 * of those names that all of them know: during an upgrade not all do.
 * Without what it takes to run guests in a guest, which does not move well, what QEMU keeps from
 * guests, and what a guest cannot take along. False if there is no such node.
 */
bool cpu_common(const struct cpu *nodes, size_t n, const char *vendor, struct cpu_choice *ret);
/*
 * How long physical addresses may be for a guest to go on on all nodes of that vendor; 0: not all
 * have told. The name of a model says nothing of it: QEMU would take 40 bits, too few for 1 TiB.
 */
uint32_t cpu_address_bits(const struct cpu *nodes, size_t n, const char *vendor);
/*
 * The features that KVM emulates on that vendor's processors, whichever they are. QEMU gives them
 * to a guest that arrives with them, though the node does not offer them.
 */
const char *cpu_emulated(const char *vendor);

/*
 * The processor compatibility mode of Hyper-V in Windows Server 2008 R2: what every processor of
 * that vendor has on which that could run, so without what Microsoft's documentation of the mode
 * names as hidden, and without all that came later. False for a vendor that it did not know.
 */
bool cpu_2008r2(const char *vendor, struct cpu_choice *ret);

#endif
