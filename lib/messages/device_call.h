/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_DEVICE_CALL_H
#define MESSAGES_DEVICE_CALL_H

/* The messages of device_call.def: calls of fence devices that administrators ask for. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/device_call.def"
#include "messages/end.def"

#endif
