/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The memory that a node has for guests, ordinary and in huge pages. */
#ifndef AGENTS_VM_HOST_MEMORY_H
#define AGENTS_VM_HOST_MEMORY_H

#include "wire/schema.pb-c.h"

/*
 * Totals, as they change only when an administrator changes them: what is free is known from the
 * guests. root: "" for this machine, or a directory with its proc and sys.
 */
void host_memory_gather(const char *root, Wire__NodeFacts *facts);
/* The bytes that could be had now without swapping; 0: not known. */
uint64_t host_memory_available(const char *root);

#endif
