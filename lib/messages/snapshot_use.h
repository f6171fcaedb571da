/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_SNAPSHOT_USE_H
#define MESSAGES_SNAPSHOT_USE_H

/* The messages of snapshot_use.def: descriptions and clones of snapshots. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/snapshot_use.def"
#include "messages/end.def"

#endif
