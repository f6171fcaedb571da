/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_PORTS_H
#define MESSAGES_PORTS_H

/* The messages of ports.def: hot-plugging. */

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/ports.def"
#include "messages/end.def"

#endif
