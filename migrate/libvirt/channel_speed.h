/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * How fast one connection of a migration can be on this node, whatever the link carries.
 *
 * The measurement does what QEMU does: it sends a header and a page at a time, each as a record of
 * its own if they are encrypted, and receives them into fresh memory. QEMU has one thread at each
 * end, so the end with more work is the limit. Only CPU time counts, so other load matters little.
 */
#ifndef MIGRATE_LIBVIRT_CHANNEL_SPEED_H
#define MIGRATE_LIBVIRT_CHANNEL_SPEED_H

#include <stdbool.h>
#include <stdint.h>

/* In Mbit/s, to two digits; 0: it cannot be measured. It takes some 10 ms. */
uint32_t channel_speed_measure(bool encrypts);

#endif
