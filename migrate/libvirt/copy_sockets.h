/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The connections over which QEMU copies disks or memory. libvirt gives them no time limit, and
 * QEMU waits for their answers even to end the copy. A node that falls silent would so hold the
 * guest until TCP gives up, a quarter of an hour later.
 */
#ifndef MIGRATE_LIBVIRT_COPY_SOCKETS_H
#define MIGRATE_LIBVIRT_COPY_SOCKETS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

struct copy_sockets {
	pid_t pid;
	ino_t *seen;
	size_t seen_n;
};

/* Notes the sockets that the process has before the copy: those are left alone. */
void copy_sockets_begin(struct copy_sockets *sockets, pid_t pid);
/*
 * Its new TCP connections end after so long a silence, if the kernel lets us at them. That includes
 * a console that is opened meanwhile: only libvirt knows the address and the port of the copy.
 */
void copy_sockets_limit(const struct copy_sockets *sockets, unsigned silence_ms);
void copy_sockets_free(struct copy_sockets *sockets);

/*
 * The stream of a post-copy is never ended for a silence: this is the most that the setting
 * migration.postcopy_stall_s takes. TCP outlasts a silence without the help of any agent, which a
 * new stream needs. The probes still find a stream that the other side has lost.
 */
enum { COPY_SOCKETS_POSTCOPY_MS = 86400 * 1000 };

/*
 * The same for the connections that the process has accepted. The destination of a post-copy takes
 * a new one only when it has lost the old one.
 */
void copy_sockets_limit_accepted(pid_t pid, unsigned silence_ms);

/* Whether the port is in libvirt's default range for the memory and the disks of migrations. */
bool copy_sockets_is_data_port(unsigned long port);

enum copy_sockets_ports { COPY_SOCKETS_DATA_PORTS, COPY_SOCKETS_ANY_PORT };
/*
 * The connections that the process is opening to those ports fail if they get no answer for 7 s, or
 * for 11 s from Linux 6.5 on. Those that it has opened stay as they are.
 */
void copy_sockets_limit_connects(pid_t pid, enum copy_sockets_ports ports);

enum { COPY_SOCKETS_URI_SIZE = 80 };
enum copy_sockets_end { COPY_SOCKETS_OUTGOING, COPY_SOCKETS_LISTENING };

/*
 * Gives the address, as QEMU takes it, of the migration that the process sends or listens for. It
 * is known by a port in libvirt's default range. False: there is none, and ret_uri is unchanged.
 */
bool copy_sockets_find_stream(pid_t pid, enum copy_sockets_end end,
			      char ret_uri[COPY_SOCKETS_URI_SIZE]);
/* The migration's listener ignores all further connections, as if a firewall dropped them. */
void copy_sockets_deafen_listener(pid_t pid);

/* The bytes that have arrived over all of its present TCP connections. */
uint64_t copy_sockets_sent(pid_t pid);

#endif
