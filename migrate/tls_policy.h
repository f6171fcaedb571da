/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MIGRATE_TLS_POLICY_H
#define MIGRATE_TLS_POLICY_H

/*
 * The TLS policy with which QEMU can send any amount, and the limit without it.
 *
 * With TLS 1.3 and AES, GnuTLS renews its key after 2^24 records, which is 32 GiB of a guest's
 * memory. The second renewal frees a key that another thread of the source's QEMU still uses, and
 * that QEMU crashes at the end of the migration (QEMU issue 1937, GnuTLS issue 1717). TLS 1.2 and
 * ChaCha20 renew no key. The destination's QEMU is the server of all connections of a migration,
 * so its policy decides, whenever and by whichever version the guest was started.
 */

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"

/*
 * Appends a configuration of GnuTLS that forbids all that the host's does, and renews no key. A
 * host's list of what is allowed is not taken over: it binds no program that names its own
 * priorities, as QEMU does, and beside it nothing can be forbidden.
 */
void tls_policy_make(const char *host, struct buf *out);

/* The most that is sent to a QEMU without that policy. */
enum { TLS_POLICY_LIMIT_GIB = 56 };

/*
 * Whether a migration may pass that limit before it can be aborted: it has sent so many bytes, goes
 * at that speed in bytes a second, and may end with a pause that cannot be called off.
 */
bool tls_policy_limit_is_near(uint64_t sent, uint64_t speed, uint64_t pause_ms);

#endif
