/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A connection between two peers: TLS 1.3 with a bare public key at each end, and frames in it.
 * Errors: -ETIMEDOUT; -ECONNRESET: it was closed or cut; -EPROTO: the other end breaks the rules.
 * After one of them the line only repeats it.
 */
#ifndef BACKUP_PEER_LINE_H
#define BACKUP_PEER_LINE_H

#include <jansson.h>

#include "backup/file.h"
#include "backup/peer/frame.h"
#include "backup/peer/identity.h"
#include "base/cleanup.h"

enum { PEER_PROTOCOL = 1, PEER_HANDSHAKE_MS = 10000, PEER_PATIENCE_MS = 120000 };

struct peer_line {
	/* The owner sets these. */
	uint64_t patience_ms;		     /* for any byte to move */
	uint64_t end_ms;		     /* of clock_ms(), for everything; 0 = none */
	const struct backup_progress *moved; /* steps whenever a byte moves; NULL = none */

	char key[PEER_KEY_SIZE]; /* the other end has proven that it has this key */
	uint64_t sent_bytes;
	int error;

	int fd;
	struct gnutls_session_int *session;
	struct gnutls_certificate_credentials_st *credentials;
	struct buf in;
	size_t in_used; /* by the frame that was returned last */
	uint64_t said_ms;
};

/* Takes the socket over, also when it fails. The caller must look at the key. */
int peer_line_open(int fd, const struct peer_identity *identity, bool is_server, uint64_t end_ms,
		   struct peer_line **ret, struct buf *why);
void peer_line_free(struct peer_line *line);
DEFINE_CLEANUP(struct peer_line *, peer_line_free);
/* Waits a little for the other end to close, because a reset would take our last words from it. */
void peer_line_linger(struct peer_line *line);

int peer_line_send(struct peer_line *line, const struct peer_frame *frame, struct buf *why);
/* The next frame but ALIVE. Its body lasts until the next one is read. */
int peer_line_receive(struct peer_line *line, struct peer_frame *ret, struct buf *why);
/* Sends ALIVE if nothing was sent for a second. */
void peer_line_alive(struct peer_line *line);

int peer_line_say(struct peer_line *line, const json_t *json, struct buf *why);
/* The next frame, which must be a JSON object. Its "text" is made harmless for terminals. */
int peer_line_hear(struct peer_line *line, json_t **ret, struct buf *why);
/* The same for an answer that must be "ok". -EREMOTE: it is not, and why has its text. */
int peer_line_hear_ok(struct peer_line *line, json_t **ret, struct buf *why);
/* Says a question, which it frees, and hears that answer. ret may be NULL in both. */
int peer_line_ask(struct peer_line *line, json_t *question, json_t **ret, struct buf *why);
/* For the end that streams; does not wait. -EREMOTE: the other one has refused meanwhile. */
int peer_line_heed(struct peer_line *line, struct buf *why);

/* {"ok": false, "text": text} */
json_t *peer_refusal(const char *text);

#endif
