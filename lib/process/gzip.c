/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "process/gzip.h"

#include <assert.h>
#include <errno.h>
#include <limits.h>

#define ZLIB_CONST
#include <zlib.h>

enum { GZIP_WINDOW = MAX_WBITS + 16, MEMORY_LEVEL = 8 };

void gzip_pack(const void *data, size_t len, struct buf *out)
{
	z_stream stream = { .next_in = data, .avail_in = (uInt)len };
	int r = deflateInit2(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, GZIP_WINDOW, MEMORY_LEVEL,
			     Z_DEFAULT_STRATEGY);

	assert(r == Z_OK && len <= INT_MAX);
	stream.avail_out = (uInt)deflateBound(&stream, len);
	stream.next_out = buf_reserve(out, stream.avail_out);
	r = deflate(&stream, Z_FINISH);
	assert(r == Z_STREAM_END);
	out->len += stream.total_out;
	out->data[out->len] = 0;
	deflateEnd(&stream);
}

int gzip_unpack(const void *data, size_t len, size_t max, struct buf *out)
{
	z_stream stream = { .next_in = data, .avail_in = (uInt)len, .avail_out = (uInt)max };
	int r = inflateInit2(&stream, GZIP_WINDOW);

	assert(r == Z_OK && len <= INT_MAX && max <= INT_MAX);
	stream.next_out = buf_reserve(out, max);
	r = inflate(&stream, Z_FINISH);
	if (r == Z_STREAM_END)
		out->len += stream.total_out;
	out->data[out->len] = 0;
	inflateEnd(&stream);
	return r == Z_STREAM_END ? 0 : -EBADMSG;
}
