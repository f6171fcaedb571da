/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_QUORUM_H
#define MESSAGES_QUORUM_H

/* The messages of quorum.def: votes, a lost quorum, and the causes of a failover. */

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/quorum.def"
#include "messages/end.def"

#endif
