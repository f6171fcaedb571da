/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_VM_H
#define MESSAGES_VM_H

/* The messages of vm.def: VMs and where they run. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/vm.def"
#include "messages/end.def"

#endif
