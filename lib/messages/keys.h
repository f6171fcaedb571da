/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_KEYS_H
#define MESSAGES_KEYS_H

/* The messages of keys.def: keys, certificates and what backups contain. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/keys.def"
#include "messages/end.def"

#endif
