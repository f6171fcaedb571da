/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/peer/frame.h"

#include <errno.h>
#include <stdbool.h>

void peer_number_write(uint64_t number, size_t bytes, uint8_t *to)
{
	for (; bytes--; number >>= 8)
		to[bytes] = (uint8_t)number;
}

uint64_t peer_number_read(const uint8_t *from, size_t bytes)
{
	uint64_t number = 0;

	for (size_t i = 0; i < bytes; i++)
		number = number << 8 | from[i];
	return number;
}

void peer_frame_write_head(const struct peer_frame *frame, uint8_t ret[PEER_FRAME_HEAD])
{
	ret[0] = (uint8_t)frame->type;
	peer_number_write(frame->length, 4, ret + 1);
	peer_number_write(frame->offset, 8, ret + 5);
}

static bool is_possible(const struct peer_frame *frame)
{
	switch (frame->type) {
	case PEER_FRAME_JSON:
		return frame->length && !frame->offset;
	case PEER_FRAME_ALIVE:
		return !frame->length && !frame->offset;
	case PEER_FRAME_DATA:
	case PEER_FRAME_ZERO:
		return frame->length;
	case PEER_FRAME_MARK:
		return frame->length == PEER_MARK_SIZE;
	}
	return false;
}

int peer_frame_read_head(const uint8_t head[PEER_FRAME_HEAD], struct peer_frame *ret)
{
	const struct peer_frame frame = { (enum peer_frame_type)head[0],
					  (uint32_t)peer_number_read(head + 1, 4),
					  peer_number_read(head + 5, 8), NULL };

	if (frame.length > PEER_FRAME_MAX || frame.offset > INT64_MAX || !is_possible(&frame))
		return -EPROTO;
	*ret = frame;
	return 0;
}

size_t peer_frame_body_size(const struct peer_frame *frame)
{
	return frame->type == PEER_FRAME_ZERO ? 0 : frame->length;
}
