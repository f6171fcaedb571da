/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_TEST_BOOT_H
#define MESSAGES_TEST_BOOT_H

/* The messages of test_boot.def: rehearsed failovers. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/test_boot.def"
#include "messages/end.def"

#endif
