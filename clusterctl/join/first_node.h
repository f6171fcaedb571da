/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The first node of a cluster, which has nobody to get its files from. */
#ifndef CLUSTERCTL_JOIN_FIRST_NODE_H
#define CLUSTERCTL_JOIN_FIRST_NODE_H

#include "clusterctl/join/setup.h"

/* Makes all files and installs them. A secret key and CAs that are among the files stay. */
bool first_node_install(struct setup *setup, uint32_t id, struct setup_files *files,
			struct ctl_error *ret_error);

/* The value of clusterd --node for what is wanted, for the caller to free. */
char *first_node_option(const json_t *wanted, uint32_t id);

#endif
