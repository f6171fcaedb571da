/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_WITNESS_H
#define MESSAGES_WITNESS_H

/* The messages of witness.def: the disk witness. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/witness.def"
#include "messages/end.def"

#endif
