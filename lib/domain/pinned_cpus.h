/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_PINNED_CPUS_H
#define DOMAIN_PINNED_CPUS_H

/*
 * The pinned CPUs of a VM are the host CPUs to which <vcpupin> and <vcpu cpuset> confine its vCPUs.
 * The pins of emulator and I/O threads do not count, because VMs usually share those CPUs.
 */

#include <stdbool.h>

#include "domain/xml_tree.h"
#include "wire/schema.pb-c.h"

enum { PINNED_WORDS = 64 };	/* of 64 CPUs each; higher CPUs are ignored */

/* Adds "0-7,^3,12", which counts from left to right. A text that libvirt rejects adds nothing. */
void pinned_cpus_add(const char *text, uint64_t all[PINNED_WORDS]);

/* Sets Essence.pinned_cpus. The essence must have its vCPUs already. */
void pinned_cpus_read(const xmlNode *domain, Wire__Essence *essence);
void pinned_cpus_set(Wire__Essence *essence, const uint64_t *words, size_t n);

bool pinned_cpus_overlap(const Wire__Essence *a, const Wire__Essence *b);
/* The CPUs that both have, such as "2-3,8" or "", for free(). */
char *pinned_cpus_text(const Wire__Essence *a, const Wire__Essence *b);

#endif
