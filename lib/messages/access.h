/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_ACCESS_H
#define MESSAGES_ACCESS_H

/* The messages of access.def: the grants of roles. */

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/access.def"
#include "messages/end.def"

#endif
