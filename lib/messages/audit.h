/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_AUDIT_H
#define MESSAGES_AUDIT_H

/* The messages of audit.def: who changed what, and acknowledged warnings. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/audit.def"
#include "messages/end.def"

#endif
