/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_TUNING_H
#define DOMAIN_TUNING_H

/*
 * The tuning of a VM is the queues and the MTU of its network cards, the buses of its disks, and
 * its pinned CPUs. An essence has it, but its digest does not: older versions compute the digest
 * without it. An essence from below feature level 4 lacks the buses, which then differ from none.
 */

#include <stdbool.h>

#include "base/buf.h"
#include "wire/schema.pb-c.h"

/* These three functions skip a device that only one of the essences has. */
bool tuning_equal(const Wire__Essence *a, const Wire__Essence *b);
void tuning_copy(Wire__Essence *to, const Wire__Essence *from);
/* Appends to the words of domain_essence_diff(): "; nic 52:54:00:12:34:56: mtu none -> 9000". */
void tuning_diff(const Wire__Essence *old, const Wire__Essence *new, struct buf *out);

/* False only if no card and no CPU of it is tuned. The text is searched, and not parsed. */
bool tuning_may_be_in(const char *xml);
/* These two give an essence those parts of that definition, if the definition can be read. */
void tuning_fill_cards_and_cpus(Wire__Essence *essence, const char *xml);
void tuning_fill_unknown_buses(Wire__Essence *essence, const char *xml);

/* The card with that address; NULL if there is none, or no essence. */
const Wire__Nic *tuning_card(const Wire__Essence *essence, const char *mac);

#endif
