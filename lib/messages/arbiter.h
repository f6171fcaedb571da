/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_ARBITER_H
#define MESSAGES_ARBITER_H

/* The messages of arbiter.def: optional migrations, and what holds them back. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/arbiter.def"
#include "messages/end.def"

#endif
