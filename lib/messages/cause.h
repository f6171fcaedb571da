/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_CAUSE_H
#define MESSAGES_CAUSE_H

/* The messages of cause.def: why a node died, and what would have shortened its incident. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/cause.def"
#include "messages/end.def"

#endif
