/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reports a start that failed. The operation ends with the last node's error; the events have the
 * error of each node.
 */
#ifndef CLUSTERCTL_REPORT_START_FAILURE_H
#define CLUSTERCTL_REPORT_START_FAILURE_H

#include "clusterctl/client/session.h"

#include <jansson.h>
#include <stdbool.h>

bool start_failure_is_failed(const json_t *operation);

/*
 * { "node": "n1", "text": "n1: no such disk" } for each node and cause, oldest first, and what the
 * operation ended with. The caller frees it.
 */
json_t *start_failure_causes(struct ctl *ctl, const json_t *operation);
/* Their texts alone. The caller frees it. */
json_t *start_failure_texts(const json_t *causes);

/* Says whether the VM is in the cluster, what each node said, and what to do next. */
void start_failure_say(struct ctl *ctl, const json_t *operation, const json_t *causes, bool is_new);

#endif
