/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_FENCE_H
#define MESSAGES_FENCE_H

/* The messages of fence.def: fencing, fence devices, incidents. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/fence.def"
#include "messages/end.def"

#endif
