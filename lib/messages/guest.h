/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_GUEST_H
#define MESSAGES_GUEST_H

/* The messages of guest.def: the states that a guest enters by itself. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/guest.def"
#include "messages/end.def"

#endif
