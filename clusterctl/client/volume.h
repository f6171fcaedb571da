/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Volume: reads the daemon's record of a volume, and builds requests that change it. */
#ifndef CLUSTERCTL_CLIENT_VOLUME_H
#define CLUSTERCTL_CLIENT_VOLUME_H

#include "clusterctl/client/session.h"

/* Asks for the one of that name; NULL after an error. */
json_t *volume_named(struct ctl *ctl, const char *name, struct ctl_error *ret_error);

/* Says why a volume that a forced cluster has inherited waits, or "". The caller frees it. */
char *volume_waits(const json_t *volume);

/* The obstacles that nodes report; the caller frees the text. */
char *volume_obstacles(const json_t *volume);

/*
 * The progress of a change of size or disks: "" if there is none; else "waits for n2", or "now".
 * The caller frees it.
 */
char *volume_growing(const json_t *volume);

/* The fields of a command volume_set. */
json_t *volume_setting(const char *name, const char *key, const char *value);

#endif
