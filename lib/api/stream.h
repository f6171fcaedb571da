/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef API_STREAM_H
#define API_STREAM_H

/*
 * A stream to a session of the daemon, or to a screen. It begins with one line of JSON, {"data": …}
 * or {"error": {"code", "text"}}; plain bytes may follow.
 */

#include <stdbool.h>
#include <stddef.h>

#include <jansson.h>
#include <sys/types.h>

/* A line of each kind. The first takes data. */
json_t *stream_data(json_t *data);
json_t *stream_error(const char *code, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* Takes the line. False: the other end is gone. */
bool stream_write_line(int fd, json_t *line);
bool stream_write(int fd, const void *data, size_t size);
/* Reads from a socket, and nothing behind the line. NULL: none came. timeout_ms < 0: for ever. */
json_t *stream_read_line(int fd, int timeout_ms);
/* The same from an untrusted sender: parsed JSON takes many times the memory of its text. */
json_t *stream_read_short_line(int fd, int timeout_ms, size_t max);

/* One end of stream_join(). The functions are as read() and write(), and NULL for those. */
struct stream_end {
	int in, out;
	ssize_t (*read)(void *context, void *data, size_t size);
	ssize_t (*write)(void *context, const void *data, size_t size);
	void *context;
};

/*
 * Passes bytes both ways until one end closes. A direction that is stuck does not hold up the
 * other. The descriptors do not block meanwhile.
 */
void stream_join(const struct stream_end *a, const struct stream_end *b);

#endif
