/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Preloaded into QEMU, this makes a TLS connection look as if it had carried 64 GiB after some
 * 20 MiB. Both ends move the number of a record forward at the same record, twice, each time to
 * just below the next multiple of 2^24, where GnuTLS renews its key (migrate/tls_policy.h).
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <endian.h>
#include <stdint.h>
#include <stdio.h>

#include <gnutls/gnutls.h>

enum { JUMP_AT = 1500, LOW_BITS = 0xffffff, BEFORE_RENEWAL = 1500, JUMPS = 2 };

/* The session's own pointer, which QEMU does not use, counts the jumps of each direction. */
static void age(gnutls_session_t session, unsigned is_reading)
{
	uintptr_t counts = (uintptr_t)gnutls_session_get_ptr(session), shift = is_reading * 8;
	unsigned jumps = counts >> shift & 0xff;
	uint64_t record;

	if (jumps == JUMPS ||
	    gnutls_record_get_state(session, is_reading, NULL, NULL, NULL, (void *)&record) < 0 ||
	    (be64toh(record) & LOW_BITS) != JUMP_AT)
		return;
	record = htobe64((be64toh(record) | LOW_BITS) - BEFORE_RENEWAL);
	gnutls_record_set_state(session, is_reading, (void *)&record);
	gnutls_session_set_ptr(session, (void *)(counts + ((uintptr_t)1 << shift)));
	fprintf(stderr, "aged: %s %u GiB by %s %s\n", is_reading ? "received" : "sent",
		32 * (jumps + 1), gnutls_protocol_get_name(gnutls_protocol_get_version(session)),
		gnutls_cipher_get_name(gnutls_cipher_get(session)));
}

ssize_t gnutls_record_send(gnutls_session_t session, const void *data, size_t size)
{
	static __typeof__(gnutls_record_send) *next;

	if (!next)
		next = dlsym(RTLD_NEXT, __func__);
	age(session, 0);
	return next(session, data, size);
}

ssize_t gnutls_record_recv(gnutls_session_t session, void *data, size_t size)
{
	static __typeof__(gnutls_record_recv) *next;

	if (!next)
		next = dlsym(RTLD_NEXT, __func__);
	age(session, 1);
	return next(session, data, size);
}
