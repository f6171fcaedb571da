/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Encodes a heartbeat as bytes, for Corosync or a volume. */
#ifndef AGENTS_SELFFENCE_HEARTBEAT_ENCODE_H
#define AGENTS_SELFFENCE_HEARTBEAT_ENCODE_H

#include <stdbool.h>
#include <stddef.h>

#include "base/buf.h"
#include "fence/lease.h"

void heartbeat_pack(const struct heartbeat *beat, struct buf *out);
/* False: the bytes are no heartbeat. */
bool heartbeat_unpack(const void *data, size_t size, struct heartbeat *ret);

#endif
