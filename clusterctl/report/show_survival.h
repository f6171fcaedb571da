/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERCTL_REPORT_SHOW_SURVIVAL_H
#define CLUSTERCTL_REPORT_SHOW_SURVIVAL_H

/* The summary with which clusterctl survives begins. */

#include <jansson.h>
#include <stdbool.h>

#include "base/buf.h"

/*
 * Appends a line with one sentence for each consequence that the rows have, the worst first. A line
 * with a remedy begins with SURVIVAL_REMEDY. are_all: no kind lacks some of its rows.
 */
void show_survival_summary(const json_t *rows, bool are_all, struct buf *text);
#define SURVIVAL_REMEDY "Remedy: "

#endif
