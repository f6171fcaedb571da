/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_SITE_H
#define MESSAGES_SITE_H

/* The messages of site.def: peers and replicas. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/site.def"
#include "messages/end.def"

#endif
