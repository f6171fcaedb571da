/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_TUNING_H
#define DOMAIN_TUNING_H

/*
 * The tuning of a VM is the queues and the MTU of its network cards, and its pinned CPUs. An
 * essence has it, but its digest does not: older versions compute the digest without it.
 */

#include <stdbool.h>

#include "base/buf.h"
#include "wire/schema.pb-c.h"

/* These three functions skip a card that only one of the essences has. */
bool tuning_equal(const Wire__Essence *a, const Wire__Essence *b);
void tuning_copy(Wire__Essence *to, const Wire__Essence *from);
/* Appends to the words of domain_essence_diff(): "; nic 52:54:00:12:34:56: mtu none -> 9000". */
void tuning_diff(const Wire__Essence *old, const Wire__Essence *new, struct buf *out);

/* False only for a definition that has no tuning. The text is searched, and not parsed. */
bool tuning_may_be_in(const char *xml);
/* Gives an essence the tuning of that definition, if the definition can be read. */
void tuning_fill(Wire__Essence *essence, const char *xml);

/* The card with that address; NULL if there is none, or no essence. */
const Wire__Nic *tuning_card(const Wire__Essence *essence, const char *mac);

#endif
