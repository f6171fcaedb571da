/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef AGENTS_PROBE_PSTORE_H
#define AGENTS_PROBE_PSTORE_H

/*
 * The kernel's log as it was saved to pstore at a panic or an oops. The records are read in
 * /sys/fs/pstore, and in /var/lib/systemd/pstore, where systemd-pstore moves them with their times.
 *
 * A record names no boot. But it has its date, and its lines have the kernel's uptime: it belongs
 * to the boot that ran at Inquiry.booted_ms if it is younger than that, and its kernel is older.
 */

#include "base/buf.h"
#include "wire/schema.pb-c.h"

/*
 * Appends the log that was saved at that boot's panic, or at an oops from since_ms on. Returns why
 * the lack of one would prove nothing, or NULL. root is "", except in tests.
 */
const char *pstore_read(const char *root, const Wire__Inquiry *inquiry, uint64_t since_ms,
			struct buf *text, uint64_t *ret_saved_ms);

#endif
