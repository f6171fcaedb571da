/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERCTL_REPORT_SHOW_SURVIVAL_H
#define CLUSTERCTL_REPORT_SHOW_SURVIVAL_H

/* The summary with which clusterctl survives begins. */

#include <jansson.h>

#include "base/buf.h"

/*
 * Appends a line with one sentence for each consequence that the rows have, the worst first. A line
 * with a remedy begins with SURVIVAL_REMEDY.
 */
void show_survival_summary(const json_t *rows, struct buf *text);
#define SURVIVAL_REMEDY "Remedy: "

#endif
