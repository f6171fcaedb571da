/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_SELFFENCE_FILES_H
#define CLUSTERD_SELFFENCE_FILES_H

/*
 * The files by which the daemon and clusterd-beat tell each other how things are
 * (conf/state_file.h). clusterd-beat is no child of the daemon, and runs whether that does or not
 * (agents/selffence/main.c).
 */

#include "clusterd/runtime.h"
#include "wire/schema.pb-c.h"

struct selffence;

/* Begins to look for news once there is something to tell; run_dir must last as long as this. */
struct selffence *selffence_files_new(const struct runtime *runtime, const char *run_dir);
void selffence_files_free(struct selffence *selffence);

/* 0 or -errno: then guests might start of which that process does not know. */
int selffence_files_tell(struct selffence *selffence, const Wire__BeatsOrder *order);

#endif
