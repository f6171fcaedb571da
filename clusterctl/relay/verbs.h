/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERCTL_RELAY_VERBS_H
#define CLUSTERCTL_RELAY_VERBS_H

/* The verbs that a relay does not pass on to the daemon. */

#include "clusterctl/client/session.h"

/* Blocks, and returns a line of api/stream.h; NULL: the request is for the daemon. */
json_t *relay_answer_own(struct ctl *ctl, const json_t *request);
/* Such a line. Frees the error. */
json_t *relay_line_of_error(struct ctl_error *error);

#endif
