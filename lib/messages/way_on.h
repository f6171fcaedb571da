/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_WAY_ON_H
#define MESSAGES_WAY_ON_H

/* The messages of way_on.def: what a guest needs to go on. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/way_on.def"
#include "messages/end.def"

#endif
