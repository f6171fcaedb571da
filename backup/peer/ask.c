/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/peer/ask.h"

#include <errno.h>

#include "process/clock.h"

static int ask_next(const struct peer_identity *identity, const struct peer_place *place,
		    uint64_t *used, const json_t *question, uint64_t timeout_ms, json_t **ret,
		    struct buf *why)
{
	_cleanup_(peer_line_freep) struct peer_line *line = NULL;
	_cleanup_(json_decrefp) json_t *answer = NULL;
	int r = peer_connect(identity, place, used, &line, why);
	const char *text;
	json_t *ok;

	if (r < 0)
		return r;
	line->end_ms = timeout_ms < INT64_MAX ? clock_ms() + timeout_ms : 0;
	r = peer_line_say(line, question, why);
	if (r == 0)
		r = peer_line_hear(line, &answer, why);
	if (r < 0)
		return r;
	ok = json_object_get(answer, "ok");
	text = json_string_value(json_object_get(answer, "text"));
	if (!json_is_true(ok) && !(json_is_false(ok) && text))
		return backup_fail(why, -EIO, "%s", text ?: "the peer's reply is not valid");
	*ret = steal_ptr(answer);
	return 0;
}

int peer_ask(const struct peer_identity *identity, const struct peer_place *place,
	     const json_t *question, uint64_t timeout_ms, json_t **ret, struct buf *why)
{
	return ask_next(identity, place, NULL, question, timeout_ms, ret, why);
}

int peer_ask_any(const struct peer_identity *identity, const struct peer_place *place,
		 const json_t *question, uint64_t timeout_ms, json_t **ret, struct buf *why)
{
	_cleanup_(buf_free) struct buf first = { 0 };
	uint64_t used = 0, before;
	int error = 0;

	do {
		_cleanup_(buf_free) struct buf failure = { 0 };
		_cleanup_(json_decrefp) json_t *answer = NULL;
		int r;

		before = used;
		r = ask_next(identity, place, &used, question, timeout_ms, &answer, &failure);
		if (r == 0 && json_is_true(json_object_get(answer, "ok"))) {
			*ret = steal_ptr(answer);
			return 0;
		}
		if (r == 0)
			r = backup_fail(&failure, -EREMOTE, "%s",
					json_string_value(json_object_get(answer, "text")));
		if (!error)
			error = backup_fail(&first, r, "%s", buf_str(&failure));
	} while (used != before);
	return backup_fail(why, error, "%s", buf_str(&first));
}
