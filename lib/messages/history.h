/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_HISTORY_H
#define MESSAGES_HISTORY_H

/* The messages of history.def: the load history. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/history.def"
#include "messages/end.def"

#endif
