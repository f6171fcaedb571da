/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_RETENTION_H
#define MESSAGES_RETENTION_H

/* The messages of retention.def: missing restore points, and merges that cannot go on. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/retention.def"
#include "messages/end.def"

#endif
