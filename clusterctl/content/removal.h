/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rule by which a file on a volume is no longer needed, and the deletion of such a file. */
#ifndef CLUSTERCTL_CONTENT_REMOVAL_H
#define CLUSTERCTL_CONTENT_REMOVAL_H

#include "base/argv.h"
#include "clusterctl/client/session.h"

/* The option of a command with which doubts do not count. A known use always does. */
#define CONTENT_ASSUME_UNUSED "assume-unused"

/*
 * Whether these files can be deleted together: no VM uses or names one, no other image is built on
 * one, and there is no doubt about that (users.h). leaving: a VM that goes with them, or NULL. That
 * VM may still have them open, so its caller asks content_is_closed() after its removal.
 */
bool content_are_unneeded(struct ctl *ctl, const json_t *volumes, const struct argv *paths,
			  const char *leaving, bool is_plan, struct ctl_error *ret_error);

/* The same for volume set drop=, with the name of an lvm volume and of its disk. */
bool content_may_drop(struct ctl *ctl, const char *volume, const char *disk,
		      struct ctl_error *ret_error);

/* Whether no QEMU on any machine has the file open. */
bool content_is_closed(const char *path, struct ctl_error *ret_error);

/* is_plan: only checks. False with an error, and the file is still there. */
bool content_remove(struct ctl *ctl, const json_t *volumes, const char *path, bool is_plan,
		    struct ctl_error *ret_error);

#endif
