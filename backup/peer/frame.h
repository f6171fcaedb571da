/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The frames on a line between peers (README.md), as bytes. Nothing here does I/O. */
#ifndef BACKUP_PEER_FRAME_H
#define BACKUP_PEER_FRAME_H

#include <stddef.h>
#include <stdint.h>

enum peer_frame_type {
	PEER_FRAME_JSON = 'J',	/* a question or an answer */
	PEER_FRAME_ALIVE = 'A', /* the other end works, and has nothing to say yet */
	PEER_FRAME_DATA = 'D',	/* bytes at an offset */
	PEER_FRAME_ZERO = 'Z',	/* zeros at an offset */
	PEER_FRAME_MARK = 'M',	/* all before the offset was sent; the sum since the last mark */
};

enum {
	PEER_FRAME_HEAD = 13, /* type, length, offset */
	PEER_FRAME_MAX = 1 << 20,
	PEER_MARK_SIZE = 32,
};

struct peer_frame {
	enum peer_frame_type type;
	uint32_t length; /* of the body, or of the zeros */
	uint64_t offset;
	const uint8_t *body;
};

void peer_frame_write_head(const struct peer_frame *frame, uint8_t ret[PEER_FRAME_HEAD]);
/* The body is left NULL. -EPROTO: no frame begins so. */
int peer_frame_read_head(const uint8_t head[PEER_FRAME_HEAD], struct peer_frame *ret);
/* The bytes that follow the head. */
size_t peer_frame_body_size(const struct peer_frame *frame);

/* Numbers have their highest byte first. */
void peer_number_write(uint64_t number, size_t bytes, uint8_t *to);
uint64_t peer_number_read(const uint8_t *from, size_t bytes);

#endif
