/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "join/driver/tls.h"

#include "base/mem.h"
#include "process/clock.h"
#include "wire/frame.h"

#include <errno.h>
#include <fcntl.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { TOO_MUCH = FRAME_HEADER_SIZE + FRAME_BODY_MAX + 1 }; /* for any frame */

static const char only_tls13[] = "NORMAL:-VERS-ALL:+VERS-TLS1.3";

struct tls {
	int fd;
	gnutls_session_t session;
	gnutls_certificate_credentials_t credentials;
};

void tls_close(struct tls *tls)
{
	if (!tls)
		return;
	if (tls->session) {
		gnutls_bye(tls->session, GNUTLS_SHUT_WR);
		gnutls_deinit(tls->session);
	}
	if (tls->credentials)
		gnutls_certificate_free_credentials(tls->credentials);
	close(tls->fd);
	free(tls);
}

bool tls_is_over(const struct tls *tls)
{
	struct pollfd at = { .fd = tls->fd, .events = POLLRDHUP };

	return poll(&at, 1, 0) > 0;
}

/* ---- waiting ---- */

/* Until the socket can do what GnuTLS wants of it next. */
static int wait_socket(const struct tls *tls, uint64_t end_ms)
{
	struct pollfd at = { .fd = tls->fd };
	uint64_t now_ms = clock_ms();
	int n;

	at.events = gnutls_record_get_direction(tls->session) ? POLLOUT : POLLIN;
	if (now_ms >= end_ms)
		return -ETIMEDOUT;
	n = poll(&at, 1, (int)(end_ms - now_ms < 60000 ? end_ms - now_ms : 60000));
	return n < 0 && errno != EINTR ? -errno : 0;
}

/* Interprets a result of GnuTLS: 0 is "once more". */
static int go_on(const struct tls *tls, ssize_t answer, uint64_t end_ms)
{
	if (answer == GNUTLS_E_AGAIN || answer == GNUTLS_E_INTERRUPTED)
		return wait_socket(tls, end_ms);
	if (answer == 0 || answer == GNUTLS_E_PREMATURE_TERMINATION ||
	    answer == GNUTLS_E_PUSH_ERROR || answer == GNUTLS_E_PULL_ERROR ||
	    answer == GNUTLS_E_SESSION_EOF)
		return -ECONNRESET;
	return gnutls_error_is_fatal((int)answer) ? -EPROTO : 0;
}

/* ---- beginning ---- */

static int tls_handshake(struct tls *tls, uint64_t end_ms, struct buf *why)
{
	int answer, error;

	while ((answer = gnutls_handshake(tls->session)) < 0) {
		error = go_on(tls, answer, end_ms);
		if (error == -EPROTO)
			buf_append_str(why, gnutls_strerror(answer));
		if (error)
			return error;
	}
	return 0;
}

static int tls_session_begin(struct tls *tls, unsigned flags)
{
	int error = gnutls_init(&tls->session, flags | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL);

	if (error >= 0)
		error = gnutls_priority_set_direct(tls->session, only_tls13, NULL);
	if (error >= 0)
		error = gnutls_credentials_set(tls->session, GNUTLS_CRD_CERTIFICATE,
					       tls->credentials);
	if (error >= 0)
		gnutls_transport_set_int(tls->session, tls->fd);
	return error;
}

static struct tls *tls_new(int fd)
{
	struct tls *tls = mem_new(struct tls);

	tls->fd = fd;
	fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK);
	return tls;
}

int tls_answer(int fd, const struct buf *certificate, const struct buf *key, uint64_t end_ms,
	       struct tls **ret, struct buf *why)
{
	const gnutls_datum_t certificate_of = { certificate->data, (unsigned)certificate->len };
	const gnutls_datum_t key_of = { key->data, (unsigned)key->len };
	_cleanup_(tls_closep) struct tls *tls = tls_new(fd);
	int error = gnutls_certificate_allocate_credentials(&tls->credentials);

	if (error >= 0)
		error = gnutls_certificate_set_x509_key_mem(tls->credentials, &certificate_of,
							    &key_of, GNUTLS_X509_FMT_PEM);
	if (error >= 0)
		error = tls_session_begin(tls, GNUTLS_SERVER);
	if (error < 0) {
		buf_append_str(why, gnutls_strerror(error));
		return -EPROTO;
	}
	error = tls_handshake(tls, end_ms, why);
	if (!error)
		*ret = steal_ptr(tls);
	return error;
}

/* ---- the peer ---- */

static int pin_of(const gnutls_datum_t *certificate, gnutls_x509_crt_fmt_t format,
		  uint8_t ret[CERTIFICATE_PIN_SIZE])
{
	size_t size = CERTIFICATE_PIN_SIZE;
	gnutls_x509_crt_t crt;
	int error = gnutls_x509_crt_init(&crt);

	if (error < 0)
		return -EIO;
	error = gnutls_x509_crt_import(crt, certificate, format);
	if (error >= 0)
		error = gnutls_x509_crt_get_key_id(crt, GNUTLS_KEYID_USE_SHA256, ret, &size);
	gnutls_x509_crt_deinit(crt);
	return error < 0 ? -EIO : 0;
}

int tls_pin(const struct buf *certificate, uint8_t ret[CERTIFICATE_PIN_SIZE])
{
	const gnutls_datum_t datum = { certificate->data, (unsigned)certificate->len };

	return pin_of(&datum, GNUTLS_X509_FMT_PEM, ret);
}

/* The handshake has proven that the peer has its certificate's key; the pin says which key. */
static bool is_pinned(const struct tls *tls, const uint8_t *pin, size_t pin_len)
{
	uint8_t theirs[CERTIFICATE_PIN_SIZE];
	unsigned n = 0;
	const gnutls_datum_t *peers = gnutls_certificate_get_peers(tls->session, &n);

	return peers && n > 0 && pin_len > 0 && pin_len <= sizeof(theirs) &&
	       pin_of(&peers[0], GNUTLS_X509_FMT_DER, theirs) == 0 &&
	       gnutls_memcmp(theirs, pin, pin_len) == 0;
}

int tls_ask(int fd, const uint8_t *pin, size_t pin_len, uint64_t end_ms, struct tls **ret,
	    struct buf *why)
{
	_cleanup_(tls_closep) struct tls *tls = tls_new(fd);
	int error = gnutls_certificate_allocate_credentials(&tls->credentials);

	if (error >= 0)
		error = tls_session_begin(tls, GNUTLS_CLIENT);
	if (error < 0) {
		buf_append_str(why, gnutls_strerror(error));
		return -EPROTO;
	}
	error = tls_handshake(tls, end_ms, why);
	if (!error && !is_pinned(tls, pin, pin_len))
		error = -EKEYREJECTED;
	if (!error)
		*ret = steal_ptr(tls);
	return error;
}

/* ---- frames ---- */

int tls_send(struct tls *tls, uint16_t type, const ProtobufCMessage *body, uint64_t end_ms)
{
	const struct frame_header header = { .type = type };
	_cleanup_(certificate_wipe) struct buf frame = { 0 };
	size_t sent = 0;
	int error;

	/* All the room at once: a buf that grows leaves copies of keys behind. */
	buf_reserve(&frame, FRAME_HEADER_SIZE + FRAME_BODY_MAX);
	error = frame_encode(&header, body, &frame);
	while (!error && sent < frame.len) {
		ssize_t n = gnutls_record_send(tls->session, frame.data + sent, frame.len - sent);

		if (n > 0)
			sent += (size_t)n;
		else
			error = go_on(tls, n, end_ms);
	}
	return error;
}

static int tls_receive_bytes(struct tls *tls, struct buf *frame, size_t want, uint64_t end_ms)
{
	int error = 0;

	while (!error && frame->len < want) {
		ssize_t n = gnutls_record_recv(tls->session, frame->data + frame->len,
					       want - frame->len);

		if (n > 0)
			frame->len += (size_t)n;
		else
			error = go_on(tls, n, end_ms);
	}
	return error;
}

int tls_receive(struct tls *tls, uint16_t type, uint64_t end_ms, ProtobufCMessage **ret)
{
	_cleanup_(certificate_wipe) struct buf frame = { 0 };
	struct frame_header header;
	ProtobufCMessage *body = NULL;
	size_t size = 0;
	int error;

	buf_reserve(&frame, TOO_MUCH);
	error = tls_receive_bytes(tls, &frame, FRAME_HEADER_SIZE, end_ms);
	if (!error)
		size = frame_first(frame.data, TOO_MUCH);
	/* If it does not begin like a frame, the decoder can say why without the rest. */
	if (!error && size < TOO_MUCH)
		error = tls_receive_bytes(tls, &frame, size, end_ms);
	if (!error)
		error = frame_decode(frame.data, frame.len, &header, &body);
	if (error)
		return error;
	if (header.type != type) {
		frame_body_free(body);
		return -EPROTO;
	}
	*ret = body;
	return 0;
}
