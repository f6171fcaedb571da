/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_LOAD_H
#define MESSAGES_LOAD_H

/* The messages of load.def: nodes and VMs that are short of CPU or memory. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/load.def"
#include "messages/end.def"

#endif
