/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_TUNING_H
#define MESSAGES_TUNING_H

/* The messages of tuning.def: the MTUs of network cards, and pinned CPUs. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/tuning.def"
#include "messages/end.def"

#endif
