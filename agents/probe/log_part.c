/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/probe/log_part.h"

#include "base/cleanup.h"
#include "base/crc32c.h"
#include "process/gzip.h"
#include "process/node_log.h"
#include "wire/limits.h"
#include "wire/message.h"

/* The daemon ends this process after 7 s. */
enum { READ_MS = 5000, FIRST_TRY_BYTES = 1 << 20 };

/* Packs as many of the bytes before the end as fit. */
static void pack_before(const char *text, size_t end, struct buf *out)
{
	size_t max = wire_field_max(&wire__log_part__descriptor, "gzip");
	size_t len = end < FIRST_TRY_BYTES ? end : FIRST_TRY_BYTES;

	for (;;) {
		gzip_pack(text + end - len, len, out);
		if (out->len <= max)
			return;
		len = (size_t)((uint64_t)len * max / out->len * 9 / 10);
		buf_reset(out);
	}
}

Wire__Seen *log_part_read(const Wire__LogAsk *ask, const char *root)
{
	const struct node_log_query query = { ask->source, ask->since_ms, ask->until_ms, READ_MS,
					      root };
	_cleanup_(node_log_free) struct node_log log = { 0 };
	Wire__Seen *seen = wire_new(&wire__seen__descriptor);
	Wire__LogPart *part = wire_new(&wire__log_part__descriptor);
	struct buf packed = { 0 };

	seen->subject = WIRE__SURVEY__SUBJECT__LOG;
	seen->log = part;
	part->turn = ask->turn;
	if (!node_log_read(&query, &log)) {
		wire_set(&seen->why, buf_str(&log.why));
		wire_text_repair(seen->why);
		return seen;
	}
	part->size = (uint32_t)log.text.len;
	part->crc = crc32c(buf_str(&log.text), log.text.len);
	part->truncated = log.is_truncated;
	pack_before(buf_str(&log.text), ask->skip < part->size ? part->size - ask->skip : 0,
		    &packed);
	part->gzip = (ProtobufCBinaryData){ packed.len, packed.data };
	return seen;
}
