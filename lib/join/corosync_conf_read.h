/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads an existing corosync.conf(5) before a machine becomes a node. */
#ifndef JOIN_COROSYNC_CONF_READ_H
#define JOIN_COROSYNC_CONF_READ_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/*
 * Whether it connects nothing: all its addresses are loopback ones, as in the file that Corosync's
 * package brings. ret_cluster: the name of its cluster, "" if it has none.
 */
bool corosync_conf_read_unused(const char *corosync_conf, char *ret_cluster, size_t size);

/* Whether a node of that id is in it. */
bool corosync_conf_read_node(const char *corosync_conf, uint32_t node);

#endif
