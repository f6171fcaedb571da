/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Deletes an ISO, an image or a disk from a volume, if there is no sign that anything needs it. */
#ifndef CLUSTERCTL_CONTENT_REMOVAL_H
#define CLUSTERCTL_CONTENT_REMOVAL_H

#include "clusterctl/client/session.h"

/* is_plan: only checks. False with an error, and the file is still there. */
bool content_remove(struct ctl *ctl, const json_t *volumes, const char *path, bool is_plan,
		    struct ctl_error *ret_error);

#endif
