/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_VOLUME_H
#define MESSAGES_VOLUME_H

/* The messages of volume.def: volumes and what is on them. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/volume.def"
#include "messages/end.def"

#endif
