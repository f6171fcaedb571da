/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Volumes belong to root. Any other administrator therefore sends a file to a session of the daemon
 * (clusterctl/cmd/session.c), which runs image upload on it:
 *
 *	client:  {"args", "streams": true}         the bytes of the file
 *	session:                    {"received": 0}    {"received": N} ...  {"data": ...}
 */
#ifndef CLUSTERCTL_CONTENT_SEND_H
#define CLUSTERCTL_CONTENT_SEND_H

#include "clusterctl/content/receive.h"

/* As reception_run(), for a reception that is not prepared. */
json_t *send_to_session(const struct reception *reception, const char *volume, int stream,
			struct ctl_error *ret_error);

#endif
