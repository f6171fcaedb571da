/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_SHUTDOWN_H
#define MESSAGES_SHUTDOWN_H

/* The messages of shutdown.def: a node that is shut down. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/shutdown.def"
#include "messages/end.def"

#endif
