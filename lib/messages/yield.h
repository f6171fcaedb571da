/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_YIELD_H
#define MESSAGES_YIELD_H

/* The messages of yield.def: VMs that give way to more important ones. */

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/yield.def"
#include "messages/end.def"

#endif
