/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Host: libvirt of a node, asked for the domains that it has by itself. It is reached as for vm
 * console, so the daemon has nothing to do with it.
 */
#ifndef CLUSTERCTL_VM_LIBVIRT_HOST_H
#define CLUSTERCTL_VM_LIBVIRT_HOST_H

#include "base/buf.h"
#include "base/cleanup.h"

#include <jansson.h>
#include <libvirt/libvirt.h>
#include <stdbool.h>

struct host;

/* All that can fail here has libvirt's own sentence in why, and is -EIO unless it says else. */
int host_open(const char *uri, struct host **ret, struct buf *why);
void host_close(struct host *host);
DEFINE_CLEANUP(struct host *, host_close);
/* Borrowed. */
virConnectPtr host_connection(const struct host *host);

/*
 * Its domains: [{"name", "uuid", "state": "running"|"paused"|"off", "persistent", "autostart",
 * "memory_mib", "vcpus"}], by name.
 */
int host_list(struct host *host, json_t **ret, struct buf *why);

/* One domain, as the list has it and with "saved", whether libvirt keeps its memory in a file, and
 * "snapshots", how many it knows. By its name or uuid; -ENOENT: there is none.
 */
int host_find(struct host *host, const char *name, json_t **ret, struct buf *why);

/* The definition of a domain that libvirt would start, for the caller to free. */
int host_definition(struct host *host, const char *uuid, char **ret, struct buf *why);

/* The definition of a secret, which never has its value, for the caller to free. */
int host_secret_definition(struct host *host, const char *uuid, char **ret, struct buf *why);

int host_set_autostart(struct host *host, const char *uuid, bool on, struct buf *why);

/* Has libvirt forget the definition. A guest that runs goes on, and its firmware's state stays. */
int host_undefine(struct host *host, const char *uuid, struct buf *why);

#endif
