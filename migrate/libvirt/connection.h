/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One thread's connection to libvirtd, opened when it is first needed and anew when it broke.
 *
 * A thread has its own because libvirtd takes only max_client_requests (5) calls at a time from one
 * connection and reads nothing more from it until one returns, its keepalives neither: five
 * migrations on one connection would cut it. Keepalives (1 s, 3 times) end calls to a libvirtd that
 * hangs; they need libvirt's event loop to run in some thread (connection_loop_start()).
 */
#ifndef MIGRATE_LIBVIRT_CONNECTION_H
#define MIGRATE_LIBVIRT_CONNECTION_H

#include <stdbool.h>
#include <stddef.h>

#include <libvirt/libvirt.h>

#include "base/cleanup.h"

struct libvirt_connection {
	const char *uri; /* borrowed */
	virConnectPtr conn;
	char *capabilities;
};

/* Starts libvirt's event loop in a thread of its own; once, before the first connection. */
int connection_loop_start(void);
/*
 * Waits until all callbacks have got the events that have come before this call. Not in the loop's
 * own thread, which has to be running. -ETIMEDOUT after so long; or the system's error.
 */
int connection_loop_wait(int timeout_ms);

/* The connection; -ENOTCONN with connection_error(). May block for as long as libvirtd hangs. */
int connection_get(struct libvirt_connection *link, virConnectPtr *ret_conn);
void connection_close(struct libvirt_connection *link);
/*
 * The capabilities as this open connection first got them, or NULL: for facts that change only when
 * libvirtd restarts. At each question it searches for all emulators and reads all processors anew.
 */
const char *connection_capabilities(struct libvirt_connection *link);

/* libvirt's message about the last call of this thread that failed; good until the next call. */
const char *connection_error(void);
/*
 * The useful part of a message of libvirt: not the environment of a hook that refused, nor the
 * times in QEMU's sentences, which make each of them look like a new one.
 */
void connection_sentence(const char *message, bool of_hook, char *ret, size_t size);
/* Its code, VIR_ERR_... */
int connection_error_code(void);
/* Whether that may mean that libvirtd or QEMU does not answer, not that it refused. */
bool connection_error_is_loss(void);
/* Such an error came from within libvirtd: a file is missing, for example, or QEMU is gone. */
bool connection_error_is_of_driver(void);

static inline void connection_domain_freep(virDomainPtr *domain)
{
	if (*domain)
		virDomainFree(*domain);
}

/* 0; -ENOENT: libvirt knows no such domain; -EIO: it cannot be told, see connection_error(). */
int connection_domain(virConnectPtr conn, const char *uuid, virDomainPtr *ret_domain);

#endif
