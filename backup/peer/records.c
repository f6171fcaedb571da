/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/peer/records.h"

#include "backup/peer/stream.h"
#include "backup/sums.h"
#include "process/clock.h"

enum { LONGEST_MS = 6 * 3600 * 1000 };

int peer_send_records(const struct peer_identity *identity, const struct peer_place *place,
		      const char *directory, const char *name, const char *path, struct buf *why)
{
	_cleanup_(peer_line_freep) struct peer_line *line = NULL;
	_cleanup_(peer_stream_free) struct peer_stream stream = { 0 };
	_cleanup_(json_decrefp) json_t *answer = NULL;
	struct backup_sum sum;
	int r = backup_sum_file(path, NULL, &sum);

	if (r < 0)
		return backup_fail_at(why, r, path);
	r = peer_connect(identity, place, NULL, &line, why);
	if (r < 0)
		return r;
	line->end_ms = clock_ms() + LONGEST_MS;
	r = peer_line_ask(line,
			  json_pack("{ss ss ss sI ss}", "ask", "records", "directory", directory,
				    "name", name, "length", (json_int_t)sum.length, "sha256",
				    sum.sha256),
			  &answer, why);
	if (r < 0 || json_is_true(json_object_get(answer, "had")))
		return r;
	stream = (struct peer_stream){ .line = line, .size = sum.length };
	r = peer_stream_put_file(&stream, path, why);
	return r < 0 ? r : peer_line_hear_ok(line, NULL, why);
}
