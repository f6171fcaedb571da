/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_SURVIVE_H
#define MESSAGES_SURVIVE_H

/* The messages of survive.def: lost volumes, failing hardware, and forecasts of failures. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/survive.def"
#include "messages/end.def"

#endif
