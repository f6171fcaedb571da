/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Metrics: the daemon's answers in the text format of Prometheus (doc/monitoring.md). Pure.
 *
 * A fact about a VM, a volume or the cluster is told by one node, so that sum() over all is true.
 */
#ifndef FRONTENDS_METRICS_METRICS_H
#define FRONTENDS_METRICS_METRICS_H

#include <jansson.h>

/*
 * answers: the data of watch, usage, tally, fences and channels, by verb, and on the leader that of
 * survives. The caller frees the text.
 */
char *metrics_text(const json_t *answers);
/* The text of a node whose daemon does not answer. */
char *metrics_text_down(void);

#endif
