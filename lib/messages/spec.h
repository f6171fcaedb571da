/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_SPEC_H
#define MESSAGES_SPEC_H

/* The messages of spec.def: changes of a whole VM. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/spec.def"
#include "messages/end.def"

#endif
