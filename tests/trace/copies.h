/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_TRACE_COPIES_H
#define TESTS_TRACE_COPIES_H

/*
 * The copies that nodes have of the local disk of the VM COPIES_VM. A copy holds the number of the
 * last run that wrote it. The program ends if the guest runs on an older copy, or if the last good
 * one is deleted.
 */

#include <stdbool.h>

#include "wire/schema.pb-c.h"

#define COPIES_VM "carried"
#define COPIES_FILE "/var/lib/images/carried.raw"

/* Only that node has it. */
void copies_reset(unsigned node);
/* The nodes that have a file of it, bit n-1. */
unsigned copies_nodes(void);

/* For host.c. */
void copies_run(unsigned node);
void copies_mirror(unsigned from, unsigned to);
/* Fills in the reply, which borrows what it refers to. */
void copies_work(unsigned node, const Wire__DomCarry *ask, Wire__AgentReply *reply);

#endif
