/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A connection between a machine that wants to join and a node of the cluster: TLS 1.3, and frames
 * (wire/frame.h) in it.
 *
 * The node makes its key for one token. The joining machine recognises the key by the pin in the
 * token and trusts no other one, so only that node learns the token's secret. Everything has a
 * deadline, a moment of clock_ms().
 */
#ifndef JOIN_DRIVER_TLS_H
#define JOIN_DRIVER_TLS_H

#include "base/buf.h"
#include "base/cleanup.h"
#include "join/driver/certificate.h"

#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct tls;

/*
 * Each takes the connected socket over, also when it fails. -ETIMEDOUT; -ECONNRESET: the other end
 * closed; -EKEYREJECTED: it has another key than the pin; -EPROTO: it does not speak this, with
 * GnuTLS's own sentence in why.
 */
int tls_answer(int fd, const struct buf *certificate, const struct buf *key, uint64_t end_ms,
	       struct tls **ret, struct buf *why);
int tls_ask(int fd, const uint8_t *pin, size_t pin_len, uint64_t end_ms, struct tls **ret,
	    struct buf *why);

/* NULL is fine. Says good-bye without waiting. */
void tls_close(struct tls *tls);
DEFINE_CLEANUP(struct tls *, tls_close);

/* Whether the other end has closed it, or is gone. Does not wait. */
bool tls_is_over(const struct tls *tls);

/* The pin of a certificate. */
int tls_pin(const struct buf *certificate, uint8_t ret[CERTIFICATE_PIN_SIZE]);

/* One frame. Errors as above, and those of frame_encode() and frame_decode(). */
int tls_send(struct tls *tls, uint16_t type, const ProtobufCMessage *body, uint64_t end_ms);
/* The body is freed by frame_body_free(). -EPROTO: a frame of another type. */
int tls_receive(struct tls *tls, uint16_t type, uint64_t end_ms, ProtobufCMessage **ret);

#endif
