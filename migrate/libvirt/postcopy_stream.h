/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A new stream for a post-copy migration that has lost its connection.
 *
 * libvirt can resume one, but needs the main loop of the destination's QEMU for it. That loop soon
 * waits for a page itself, which only the new stream can bring. QEMU takes the order to listen
 * again out of band, in another thread, but libvirt sends no command that way. So the arriving QEMU
 * has a second monitor (domain/arrival_options.h), and each agent does its half without libvirt's
 * resume. They need not talk, because the new stream goes to the address of the old one. libvirt
 * follows by QEMU's events.
 *
 * QEMU 7.2 hangs for good if its new stream is not served. So the destination's listener takes no
 * connection while the old stream lasts there.
 */
#ifndef MIGRATE_LIBVIRT_POSTCOPY_STREAM_H
#define MIGRATE_LIBVIRT_POSTCOPY_STREAM_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include <libvirt/libvirt.h>

#include "migrate/libvirt/copy_sockets.h"

/* The source keeps this from one order to the next; a new migration begins with all zeros. */
struct postcopy_stream {
	char uri[COPY_SOCKETS_URI_SIZE]; /* "": no connection has been seen */
	uint64_t tried_ms;               /* or when it was last seen */
};

/* At the source: notes where the stream goes. False: there is none at present. */
bool postcopy_stream_look(struct postcopy_stream *stream, pid_t pid);
/* At the source, after such a look: has QEMU connect again, if it waits for that. */
void postcopy_stream_resume(struct postcopy_stream *stream, virDomainPtr domain);

/*
 * At the destination: starts a thread that has QEMU listen again whenever it loses the stream, and
 * ends with the migration or that QEMU. False: the guest has no second monitor, or not yet.
 */
bool postcopy_stream_attend(const char *uuid);

#endif
