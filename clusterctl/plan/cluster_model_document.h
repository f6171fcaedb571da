/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes a snapshot (doc/planning.md) of what the daemon tells. */
#ifndef CLUSTERCTL_PLAN_CLUSTER_MODEL_DOCUMENT_H
#define CLUSTERCTL_PLAN_CLUSTER_MODEL_DOCUMENT_H

#include <jansson.h>

/* Takes the three lists over. but: the one VM that is kept though it is off, or NULL. */
json_t *cluster_model_document(json_t *settings, json_t *nodes, json_t *vms, const char *but);

#endif
