/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Limits: what clients may take of the gate and of the daemon. For any thread. */
#ifndef FRONTENDS_GATE_LIMITS_H
#define FRONTENDS_GATE_LIMITS_H

#include <stdbool.h>
#include <stdint.h>

enum {
	GATE_CONNECTIONS_MAX = 256,
	GATE_CONNECTIONS_PER_ADDRESS = 64,
	GATE_ARRIVAL_MS = 15000, /* for the handshake and a whole request */
	GATE_UNREAD_S = 30,      /* for a client that takes nothing of its answer */
	GATE_BODY_MAX = 64 * 1024,
	GATE_ANSWER_MAX = 32 << 20,
	GATE_WAIT_MAX_S = 3600,
	GATE_WRONG_KEYS_MAX = 10,
	GATE_WRONG_KEYS_MS = 60000,
	GATE_PLACES = 8, /* of each kind; the daemon has 48 for the gate and operators */
	GATE_SLOW_READER_PLACES = 4,
	GATE_JOB_PLACES = 4,
	GATE_UPLOAD_PLACES = 4,
	GATE_UPLOAD_STEP = 64 * 1024, /* so much of an upload must arrive … */
	GATE_UPLOAD_STEP_MS = 60000,  /* … in this time */
	GATE_UPLOAD_STALL_S = 600,    /* for a volume that takes nothing of an upload */
};

/* A place is the right to use the daemon. Calls of one kind keep out none of another. */
enum gate_place {
	GATE_NO_PLACE,
	GATE_QUICK,
	GATE_SLOW,
	GATE_SLOW_READER,
	GATE_STREAM,
	GATE_STREAM_READER,
	GATE_UPLOAD,
	GATE_JOB,
	GATE_PLACE_KINDS,
};

bool gate_place_take(enum gate_place kind, uint64_t wait_ms);
void gate_place_leave(enum gate_place kind);

void gate_wrong_key_note(const char *address, uint64_t now_ms);
bool gate_wrong_key_bars(const char *address, uint64_t now_ms);

/*
 * A socket is shut down unless its request has arrived by then (0: it has, or the socket is
 * about to be closed). A limit on silence alone would be met by a byte now and then.
 */
void gate_arrival_expect(int fd, uint64_t by_ms);
void gate_arrival_enforce(uint64_t now_ms);

#endif
