/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_HALF_DEAD_H
#define MESSAGES_HALF_DEAD_H

/* The messages of half_dead.def: nodes that are in the ring, but do not work. */

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/half_dead.def"
#include "messages/end.def"

#endif
