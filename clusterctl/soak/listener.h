/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERCTL_SOAK_LISTENER_H
#define CLUSTERCTL_SOAK_LISTENER_H

/*
 * Listener: hears the serial ports of the writing guests, which QEMU connects by TCP. It has a
 * thread, so that a slow answer of the daemon is not taken for a pause of the guests.
 */

#include <stddef.h>

#include "clusterctl/soak/witness.h"

struct soak_listener;

/* -errno. */
int soak_listener_open(const char *address, size_t guests, struct soak_listener **ret);
void soak_listener_close(struct soak_listener *listener);
uint32_t soak_listener_key(const struct soak_listener *listener, size_t guest);
/* Its silence_ms is the longest that has ended since the last call. */
struct witness soak_listener_take(struct soak_listener *listener, size_t guest);

#endif
