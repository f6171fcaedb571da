/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef VALIDATE_PROBE_DIRECTORY_H
#define VALIDATE_PROBE_DIRECTORY_H

/* The directories from which a node takes users, by nsswitch.conf and the configuration of sssd. */

#include "validate/finding.h"

/*
 * Adds the finding "directory" for each of them, which says whether it restricts logins. Adds a
 * "shell-guard" for each whose users are not all confined, and none for the others.
 */
void directory_examine(const char *root, struct findings *findings);

/* Whether nobody but root can put files into that home directory, which a login would run. */
bool directory_is_safe_home(const char *home);

#endif
