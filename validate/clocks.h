/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef VALIDATE_CLOCKS_H
#define VALIDATE_CLOCKS_H

/* The comparison of the nodes' wall clocks, for clusterctl validate and for the status. */

#include <stddef.h>
#include <stdint.h>

enum { CLOCKS_WARN_MS = 2000, CLOCKS_FAIL_MS = 60000 };

/*
 * How far one clock is ahead of most of the n clocks, of which it is one; negative: it is behind.
 * With two it is unknown which one is right, so both are off. The array is sorted by the call.
 */
int64_t clocks_ahead_ms(uint64_t *all_ms, size_t n, uint64_t one_ms);

#endif
