/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_DISK_MOVE_H
#define MESSAGES_DISK_MOVE_H

/* The messages of disk_move.def: disks that move to another volume. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/disk_move.def"
#include "messages/end.def"

#endif
