/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_OUTSIDE_H
#define MESSAGES_OUTSIDE_H

/* The messages of outside.def: roles, keys and notifications. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/outside.def"
#include "messages/end.def"

#endif
