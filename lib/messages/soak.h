/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_SOAK_H
#define MESSAGES_SOAK_H

/* The messages of soak.def: clusterctl validate guests. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/soak.def"
#include "messages/end.def"

#endif
