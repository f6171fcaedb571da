/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_CARRY_H
#define MESSAGES_CARRY_H

/* The messages of carry.def: migrations with local disks. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/carry.def"
#include "messages/end.def"

#endif
