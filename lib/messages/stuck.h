/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_STUCK_H
#define MESSAGES_STUCK_H

/* The messages of stuck.def: what waits or is unsafe, and what ends that. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/stuck.def"
#include "messages/end.def"

#endif
