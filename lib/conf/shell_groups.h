/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The file shell-groups exempts groups from the confinement of clusterd-shell (doc/directory.md).
 * pam_listfile reads it for SSH, so it has that module's format: one name on each line.
 */
#ifndef CONF_SHELL_GROUPS_H
#define CONF_SHELL_GROUPS_H

#include "base/argv.h"

#define CONFINING_SHELL CLUSTERD_AGENT_DIR "/clusterd-shell"
#define SHELL_GROUPS_FILE CLUSTERD_CONF_DIR "/shell-groups"
/* clusterd-shell sets this for the programs of a confined user. */
#define CONFINED_VARIABLE "CLUSTERD_CONFINED"

/* Adds the names to groups; a file that cannot be read has none. root is "" except in tests. */
void shell_groups_read(const char *root, struct argv *groups);

#endif
