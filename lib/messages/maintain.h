/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_MAINTAIN_H
#define MESSAGES_MAINTAIN_H

/* The messages of maintain.def: patching nodes in turns. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/maintain.def"
#include "messages/end.def"

#endif
