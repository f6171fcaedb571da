/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_MARKS_H
#define MESSAGES_MARKS_H

/* The marks in the text of a message; private to this folder. */

#include <string.h>

#include "messages/message.h"

enum { MARK = sizeof(MESSAGE_BEGIN) - 1 };

static inline bool is_mark(const char *at, const char *end, const char *mark)
{
	return end - at >= MARK && *at == *mark && memcmp(at, mark, MARK) == 0;
}

/* Where the next mark may be, else the end. All begin with the same byte, which is rare. */
static inline const char *next_mark(const char *at, const char *end)
{
	const char *found = at < end ? memchr(at, MESSAGE_BEGIN[0], (size_t)(end - at)) : NULL;

	return found ? found : end;
}

static inline bool is_arg(const char *at, const char *end)
{
	return is_mark(at, end, MESSAGE_TEXT) || is_mark(at, end, MESSAGE_NUMBER);
}

/* Behind what begins at a mark, or the end where text was cut. ret_close: its own last mark. */
static inline const char *message_skip(const char *at, const char *end, const char **ret_close)
{
	int depth = 0;

	for (; (at = next_mark(at, end)) < end; at++) {
		if (is_mark(at, end, MESSAGE_BEGIN) || is_arg(at, end))
			depth++;
		else if (is_mark(at, end, MESSAGE_END) || is_mark(at, end, MESSAGE_END_ARG))
			depth--;
		else
			continue;
		if (depth == 0) {
			*ret_close = at;
			return at + MARK;
		}
	}
	*ret_close = end;
	return end;
}

#endif
