/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands clusterctl metrics and notify. */
#ifndef CLUSTERCTL_CMDTABLE_MONITORING_H
#define CLUSTERCTL_CMDTABLE_MONITORING_H

#include "clusterctl/cli/parse.h"
#include "clusterctl/cmdtable/commands.h"

extern const struct cli_page page_monitoring;

command_fn cmd_metrics;
command_fn cmd_notify_list, cmd_notify_add, cmd_notify_set, cmd_notify_test, cmd_notify_remove;

#endif
