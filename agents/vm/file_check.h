/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef AGENTS_VM_FILE_CHECK_H
#define AGENTS_VM_FILE_CHECK_H

/*
 * Checks the files of the VMs that this node answers for (clusterd/core/placement/needed_files.h).
 * The result is part of its facts.
 */

#include "wire/schema.pb-c.h"

struct agent;

/*
 * The limits of a report, which is part of the node's record. Faults get their place first, and
 * those beyond the limits are summed up (clusterd/core/placement/needed_files.h).
 */
enum { FILE_CHECK_MAX = 64, FILE_CHECK_BYTES = 12 * 1024 };

/*
 * Adds to the facts what is worth knowing of the Watch's files and of those below them: the ones
 * that are missing, replaced or this node's own, and those on other storage than their image.
 * deleted_of: image_files_deleted() of a VM's process, or NULL. May block as long as a mount does.
 */
void file_check_run(const Wire__Watch *watch, char *(*deleted_of)(void *context, uint64_t vm),
		    void *context, Wire__NodeFacts *facts);

/* Takes the files of a Watch, and checks them soon if they are news. */
void vm_files_watch(struct agent *agent, const Wire__Watch *watch);
/* Adds the result of the last check to the facts. */
void vm_files_gather(struct agent *agent, Wire__NodeFacts *facts);
/* From the main thread: queues the next check when it is due. */
void vm_files_check(struct agent *agent);

#endif
