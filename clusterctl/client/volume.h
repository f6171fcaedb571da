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
 * The progress of a change of size or disks: "" if there is none; else "waiting for n2", or
 * VOLUME_IN_PROGRESS. The caller frees it.
 */
#define VOLUME_IN_PROGRESS "in progress"
char *volume_growing(const json_t *volume);

/* The fields of a command volume_set. */
json_t *volume_setting(const char *name, const char *key, const char *value);

/* False with an error: the volume is for backups. */
bool volume_takes_disks(const json_t *volume, struct ctl_error *ret_error);
/* The volumes that are not for backups, as a new list. */
json_t *volumes_for_vms(const json_t *volumes);

/* Whether volume add has --for backups. */
bool volume_is_for_backups(const struct cli_call *call);
/* Adds that to the new volume, and returns it. An older daemon does not know the field. */
json_t *volume_with_purpose(json_t *volume, const struct cli_call *call);

/* Returns the volume of the list on which a path lies, or NULL. */
const json_t *volume_of_file(const json_t *volumes, const char *path);
/* Returns VOLUME:FILE for a path on a volume, and else the path. The caller frees it. */
char *volume_file_word(const json_t *volumes, const char *path);

#endif
