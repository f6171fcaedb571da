/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A disk that lies on a volume may become the disk of a new VM only if it is an orphan at the top
 * of its chain. The daemon compares just the paths in its records, which lack links, and the
 * backing files of a VM that has not run yet.
 */
#ifndef CLUSTERCTL_CONTENT_ADOPTION_H
#define CLUSTERCTL_CONTENT_ADOPTION_H

#include "base/argv.h"
#include "clusterctl/client/session.h"

/* Whether a new VM may write to all of these files. It warns of what it cannot know. */
bool content_may_adopt(struct ctl *ctl, const json_t *volumes, const struct argv *paths,
		       struct ctl_error *ret_error);
/* Only the part that the daemon cannot check: no image on a volume is built on this file. */
bool content_is_top(struct ctl *ctl, const json_t *volumes, const char *path,
		    struct ctl_error *ret_error);

#endif
