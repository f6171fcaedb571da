/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_BACKUP_H
#define MESSAGES_BACKUP_H

/* The messages of backup.def: backups of VMs. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/backup.def"
#include "messages/end.def"

#endif
