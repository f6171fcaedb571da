/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_JUDGE_H
#define MESSAGES_JUDGE_H

/* The messages of judge.def: whether a VM can run on a node, and get there. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/judge.def"
#include "messages/end.def"

#endif
