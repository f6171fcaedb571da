/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Source: the address of a guest's old home.
 *
 *	qemu:///system				libvirt on this machine
 *	qemu+ssh://[USER@]HOST[:PORT]/system
 *	proxmox://[USER@]HOST[:PORT]
 *	esxi://[USER@]HOST[:PORT]
 */
#ifndef CLUSTERCTL_IMPORT_WARM_SOURCE_H
#define CLUSTERCTL_IMPORT_WARM_SOURCE_H

#include "base/argv.h"
#include "base/buf.h"

struct warm_source {
	const char *kind; /* libvirt, proxmox, esxi */
	char *host;	  /* NULL: this machine */
	char *user;	  /* NULL: as ssh is configured, like the port */
	char *port;
};

/* -EINVAL with a sentence, which does not repeat the address: that may hold a password. */
int warm_source_parse(const char *address, struct warm_source *ret, struct buf *why);
void warm_source_free(struct warm_source *source);

/* Appends the command that runs a line of Python there. The line has no single quotes. */
void warm_source_add_python(const struct warm_source *source, const char *line, struct argv *words);

#endif
