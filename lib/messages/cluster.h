/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_CLUSTER_H
#define MESSAGES_CLUSTER_H

/* The messages of cluster.def: the cluster, its nodes, voters, corosync.conf, settings. */

#include <inttypes.h>

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/cluster.def"
#include "messages/end.def"

#endif
