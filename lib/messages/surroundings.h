/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_SURROUNDINGS_H
#define MESSAGES_SURROUNDINGS_H

/* The messages of surroundings.def: firewalls, clocks, and what else holds operations up. */

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/surroundings.def"
#include "messages/end.def"

#endif
