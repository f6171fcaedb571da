/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/peer/line.h"

#include <errno.h>
#include <fcntl.h>
#include <gnutls/gnutls.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "backup/sums.h"
#include "base/mem.h"
#include "base/text.h"
#include "process/clock.h"

enum { ALIVE_MS = 1000, LINGER_MS = 5000, HEED_FRAMES = 64, TEXT_MAX = 900 };
enum { PROBE_S = 5, PROBES_MAX = 127 };

static const char priorities[] =
	"NORMAL:-VERS-ALL:+VERS-TLS1.3:-CTYPE-ALL:+CTYPE-CLI-RAWPK:+CTYPE-SRV-RAWPK";

void peer_line_free(struct peer_line *line)
{
	if (!line)
		return;
	if (line->session)
		gnutls_deinit(line->session);
	if (line->credentials)
		gnutls_certificate_free_credentials(line->credentials);
	close(line->fd);
	buf_free(&line->in);
	free(line);
}

void peer_line_linger(struct peer_line *line)
{
	uint64_t end_ms = clock_ms() + LINGER_MS;
	char waste[16384];

	line->error = -ECONNRESET;
	shutdown(line->fd, SHUT_WR);
	while (clock_until(end_ms) &&
	       poll(&(struct pollfd){ line->fd, POLLIN, 0 }, 1, clock_until(end_ms)) > 0 &&
	       read(line->fd, waste, sizeof(waste)) > 0)
		;
}

static int line_fail(struct peer_line *line, int error, struct buf *why)
{
	line->error = error;
	return backup_fail(why, error, "%s",
			   error == -ETIMEDOUT ? "the other end did not respond in time"
			   : error == -EPROTO  ? "the other end does not speak this protocol"
					       : "the connection was closed or lost");
}

static bool is_overdue(const struct peer_line *line)
{
	return line->end_ms && !clock_until(line->end_ms);
}

/* Interprets a result of GnuTLS that has moved no byte; 0 means once more. */
static int await(struct peer_line *line, ssize_t result, uint64_t since_ms)
{
	struct pollfd at = { line->fd,
			     gnutls_record_get_direction(line->session) ? POLLOUT : POLLIN, 0 };
	uint64_t end_ms = since_ms + line->patience_ms;

	if (result == 0 || result == GNUTLS_E_PREMATURE_TERMINATION ||
	    result == GNUTLS_E_PUSH_ERROR || result == GNUTLS_E_PULL_ERROR)
		return -ECONNRESET;
	/* After the handshake, TLS fails by a cut within a record, or by damage on the way. */
	if (result != GNUTLS_E_AGAIN && result != GNUTLS_E_INTERRUPTED)
		return *line->key ? -ECONNRESET : -EPROTO;
	if (line->end_ms && line->end_ms < end_ms)
		end_ms = line->end_ms;
	if (!clock_until(end_ms))
		return -ETIMEDOUT;
	poll(&at, 1, clock_until(end_ms));
	return 0;
}

static int begin_session(struct peer_line *line, const struct peer_identity *identity,
			 bool is_server)
{
	const gnutls_datum_t public = { (uint8_t *)identity->public_der,
					sizeof(identity->public_der) };
	const gnutls_datum_t private = { (uint8_t *)identity->private_der,
					 sizeof(identity->private_der) };
	int error = gnutls_certificate_allocate_credentials(&line->credentials);

	if (error >= 0)
		error = gnutls_certificate_set_rawpk_key_mem(line->credentials, &public, &private,
							     GNUTLS_X509_FMT_DER, NULL, 0, NULL, 0,
							     0);
	if (error >= 0)
		error = gnutls_init(&line->session,
				    (is_server ? GNUTLS_SERVER : GNUTLS_CLIENT) | GNUTLS_NONBLOCK |
					    GNUTLS_NO_SIGNAL | GNUTLS_NO_TICKETS |
					    GNUTLS_ENABLE_RAWPK);
	if (error >= 0)
		error = gnutls_priority_set_direct(line->session, priorities, NULL);
	if (error >= 0)
		error = gnutls_credentials_set(line->session, GNUTLS_CRD_CERTIFICATE,
					       line->credentials);
	if (error < 0)
		return error;
	if (is_server)
		gnutls_certificate_server_set_request(line->session, GNUTLS_CERT_REQUIRE);
	gnutls_transport_set_int(line->session, line->fd);
	return 0;
}

/*
 * A sender that has given up during a cut has told nobody, and its receiver holds a lock that the
 * next try waits for. Its node answers a probe with a reset. Lost probes leave the end to patience.
 */
static void probe_when_idle(int fd)
{
	setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &(int){ 1 }, sizeof(int));
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &(int){ PROBE_S }, sizeof(int));
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &(int){ PROBE_S }, sizeof(int));
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &(int){ PROBES_MAX }, sizeof(int));
}

int peer_line_open(int fd, const struct peer_identity *identity, bool is_server, uint64_t end_ms,
		   struct peer_line **ret, struct buf *why)
{
	_cleanup_(peer_line_freep) struct peer_line *line = mem_new(struct peer_line);
	uint64_t begun_ms = clock_ms();
	const gnutls_datum_t *keys;
	unsigned n = 0;
	int result, r = 0;

	*line = (struct peer_line){ .fd = fd, .patience_ms = PEER_PATIENCE_MS, .end_ms = end_ms };
	fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK);
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int));
	probe_when_idle(fd);
	result = begin_session(line, identity, is_server);
	if (result < 0)
		return backup_fail(why, -ENOTSUP, "TLS cannot be set up: %s",
				   gnutls_strerror(result));
	while (r == 0 && (result = gnutls_handshake(line->session)) < 0)
		r = await(line, result, begun_ms);
	if (r < 0)
		return line_fail(line, r, why);
	keys = gnutls_certificate_get_peers(line->session, &n);
	if (!keys || n != 1 ||
	    gnutls_certificate_type_get2(line->session, GNUTLS_CTYPE_PEERS) != GNUTLS_CRT_RAWPK)
		return line_fail(line, -EPROTO, why);
	backup_sha256(keys->data, keys->size, line->key);
	*ret = steal_ptr(line);
	return 0;
}

/* ---------------------------------------------------------------- frames */

int peer_line_send(struct peer_line *line, const struct peer_frame *frame, struct buf *why)
{
	_cleanup_(buf_free) struct buf out = { 0 };
	size_t body = peer_frame_body_size(frame);
	uint64_t since_ms = clock_ms();
	int r = line->error;

	peer_frame_write_head(frame, buf_reserve(&out, PEER_FRAME_HEAD + body));
	out.len = PEER_FRAME_HEAD;
	if (body)
		buf_append(&out, frame->body, body);
	for (size_t done = 0; r == 0 && done < out.len;) {
		ssize_t n = gnutls_record_send(line->session, out.data + done, out.len - done);

		if (n <= 0) {
			r = await(line, n, since_ms);
			continue;
		}
		done += (size_t)n;
		line->sent_bytes += (uint64_t)n;
		line->said_ms = since_ms = clock_ms();
		if (frame->type != PEER_FRAME_ALIVE)
			backup_progress_step(line->moved, 0);
	}
	return r < 0 ? line_fail(line, r, why) : 0;
}

void peer_line_alive(struct peer_line *line)
{
	_cleanup_(buf_free) struct buf why = { 0 };

	if (clock_ms() - line->said_ms >= ALIVE_MS)
		peer_line_send(line, &(struct peer_frame){ .type = PEER_FRAME_ALIVE }, &why);
}

static int fill(struct peer_line *line, size_t want, bool waits)
{
	uint64_t since_ms = clock_ms();
	int r = 0;

	while (r == 0 && line->in.len < want) {
		size_t left = want - line->in.len;
		ssize_t n = gnutls_record_recv(line->session, buf_reserve(&line->in, left), left);

		if (n == GNUTLS_E_AGAIN && !waits)
			return -EAGAIN;
		if (n <= 0) {
			r = await(line, n, since_ms);
			continue;
		}
		line->in.len += (size_t)n;
		since_ms = clock_ms();
		backup_progress_step(line->moved, 0);
	}
	return r;
}

static int next_frame(struct peer_line *line, bool waits, struct peer_frame *frame)
{
	int r = line->error ?: is_overdue(line) ? -ETIMEDOUT : 0;

	if (line->in_used)
		buf_reset(&line->in);
	line->in_used = 0;
	if (r == 0)
		r = fill(line, PEER_FRAME_HEAD, waits);
	if (r == 0)
		r = peer_frame_read_head(line->in.data, frame);
	if (r == 0)
		r = fill(line, PEER_FRAME_HEAD + peer_frame_body_size(frame), waits);
	if (r < 0)
		return r;
	frame->body = line->in.data + PEER_FRAME_HEAD;
	line->in_used = line->in.len;
	return 0;
}

int peer_line_receive(struct peer_line *line, struct peer_frame *ret, struct buf *why)
{
	struct peer_frame frame = { 0 };
	int r;

	while ((r = next_frame(line, true, &frame)) == 0 && frame.type == PEER_FRAME_ALIVE)
		;
	if (r < 0)
		return line_fail(line, r, why);
	*ret = frame;
	return 0;
}

/* ---------------------------------------------------------------- JSON */

/* The text may have been cut within a character. */
static json_t *harmless_string(const char *text)
{
	_cleanup_(freep) char *part = mem_strndup(text, TEXT_MAX);
	_cleanup_(freep) char *clean = backup_text_harmless(part);
	json_t *json = json_string(clean);

	for (char *c = clean; !json && *c; c++)
		if (*c & 0x80)
			*c = '?';
	return json ?: json_string(clean);
}

json_t *peer_refusal(const char *text)
{
	return json_pack("{sb so}", "ok", false, "text", harmless_string(text));
}

int peer_line_say(struct peer_line *line, const json_t *json, struct buf *why)
{
	_cleanup_(freep) char *text = json ? json_dumps(json, JSON_COMPACT) : NULL;

	if (!text || strlen(text) > PEER_FRAME_MAX)
		return backup_fail(why, -EMSGSIZE,
				   "a message is not UTF-8, or is longer than %d bytes",
				   PEER_FRAME_MAX);
	return peer_line_send(line,
			      &(struct peer_frame){ PEER_FRAME_JSON, (uint32_t)strlen(text), 0,
						    (const uint8_t *)text },
			      why);
}

static int parse(struct peer_line *line, const struct peer_frame *frame, json_t **ret,
		 struct buf *why)
{
	_cleanup_(json_decrefp) json_t *json = NULL;
	const char *text;

	if (frame->type == PEER_FRAME_JSON)
		json = json_loadb((const char *)frame->body, frame->length, JSON_REJECT_DUPLICATES,
				  NULL);
	if (!json_is_object(json))
		return line_fail(line, -EPROTO, why);
	text = json_string_value(json_object_get(json, "text"));
	if (text)
		json_object_set_new(json, "text", harmless_string(text));
	*ret = steal_ptr(json);
	return 0;
}

int peer_line_hear(struct peer_line *line, json_t **ret, struct buf *why)
{
	struct peer_frame frame = { 0 };
	int r = peer_line_receive(line, &frame, why);

	return r < 0 ? r : parse(line, &frame, ret, why);
}

static int refused(const json_t *answer, struct buf *why)
{
	return backup_fail(why, -EREMOTE, "%s",
			   json_string_value(json_object_get(answer, "text"))
				   ?: "the peer refused without giving a reason");
}

int peer_line_hear_ok(struct peer_line *line, json_t **ret, struct buf *why)
{
	_cleanup_(json_decrefp) json_t *answer = NULL;
	int r = peer_line_hear(line, &answer, why);

	if (r < 0)
		return r;
	if (!json_is_true(json_object_get(answer, "ok")))
		return refused(answer, why);
	if (ret)
		*ret = steal_ptr(answer);
	return 0;
}

int peer_line_ask(struct peer_line *line, json_t *question, json_t **ret, struct buf *why)
{
	int r = peer_line_say(line, question, why);

	json_decref(question);
	return r < 0 ? r : peer_line_hear_ok(line, ret, why);
}

int peer_line_heed(struct peer_line *line, struct buf *why)
{
	for (int i = 0; i < HEED_FRAMES; i++) {
		_cleanup_(json_decrefp) json_t *answer = NULL;
		struct peer_frame frame = { 0 };
		int r = next_frame(line, false, &frame);

		if (r < 0)
			return r == -EAGAIN ? 0 : line_fail(line, r, why);
		if (frame.type != PEER_FRAME_ALIVE)
			return parse(line, &frame, &answer, why) ?: refused(answer, why);
	}
	return 0;
}
