/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERCTL_VM_GUEST_STREAM_H
#define CLUSTERCTL_VM_GUEST_STREAM_H

/* A guest's screen or serial console by way of the daemon, for users whom libvirt does not know. */

#include "clusterctl/client/session.h"

/* Takes the request, "screen" or "console". Returns the stream, or -1 with an error. */
int guest_stream_open(struct ctl *ctl, json_t *request, struct ctl_error *ret_error);
/* Joins it to stdin and stdout until one side ends; on a terminal ^] ends it. Closes it. */
void guest_stream_use(int fd);

#endif
