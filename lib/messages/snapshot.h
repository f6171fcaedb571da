/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_SNAPSHOT_H
#define MESSAGES_SNAPSHOT_H

/* The messages of snapshot.def: snapshots of VMs. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/snapshot.def"
#include "messages/end.def"

#endif
