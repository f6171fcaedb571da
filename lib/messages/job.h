/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_JOB_H
#define MESSAGES_JOB_H

/* The messages of job.def: long commands of clusterctl. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/job.def"
#include "messages/end.def"

#endif
