/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/stream.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "process/clock.h"
#include "wire/limits.h"

enum { PART = 16384, LINE_MAX_SIZE = 256 << 20 };	/* a part holds any record of TLS */

json_t *stream_data(json_t *data)
{
	return json_pack("{s:o?}", "data", data);
}

json_t *stream_error(const char *code, const char *format, ...)
{
	_cleanup_(freep) char *text = NULL;
	va_list args;

	va_start(args, format);
	text = mem_vprintf(format, args);
	va_end(args);
	wire_text_repair(text);
	return json_pack("{s:{s:s,s:s}}", "error", "code", code, "text", text);
}

bool stream_write(int fd, const void *data, size_t size)
{
	for (size_t done = 0; done < size;) {
		ssize_t n = write(fd, (const char *)data + done, size - done);

		if (n >= 0)
			done += (size_t)n;
		else if (errno == EAGAIN)
			poll(&(struct pollfd){ .fd = fd, .events = POLLOUT }, 1, -1);
		else if (errno != EINTR)
			return false;
	}
	return true;
}

bool stream_write_line(int fd, json_t *line)
{
	_cleanup_(freep) char *text = json_dumps(line, JSON_COMPACT);

	json_decref(line);
	return text && stream_write(fd, text, strlen(text)) && stream_write(fd, "\n", 1);
}

json_t *stream_read_short_line(int fd, int timeout_ms, size_t max)
{
	_cleanup_(buf_free) struct buf line = { 0 };
	uint64_t end_ms = clock_ms() + (uint64_t)timeout_ms;
	const uint8_t *end = NULL;

	while (!end && line.len < max) {
		uint8_t *part = buf_reserve(&line, PART);
		ssize_t n;

		if (poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1,
			 timeout_ms < 0 ? -1 : clock_until(end_ms)) <= 0 ||
		    (n = recv(fd, part, PART, MSG_PEEK)) <= 0)
			return NULL;
		end = memchr(part, '\n', (size_t)n);
		n = recv(fd, part, (size_t)(end ? end - part + 1 : n), MSG_WAITALL);
		if (n <= 0)
			return NULL;
		line.len += (size_t)n;
	}
	return end && line.len <= max ? json_loadb((char *)line.data, line.len, 0, NULL) : NULL;
}

json_t *stream_read_line(int fd, int timeout_ms)
{
	return stream_read_short_line(fd, timeout_ms, LINE_MAX_SIZE);
}

struct direction {
	const struct stream_end *from, *to;
	size_t done, size;
	char part[PART];
};

/* False: an end has closed. */
static bool pass_on(struct direction *way)
{
	const struct stream_end *from = way->from, *to = way->to;
	ssize_t n;

	if (way->done == way->size) {
		n = from->read ? from->read(from->context, way->part, PART)
			       : read(from->in, way->part, PART);
		if (n <= 0)
			return n < 0 && (errno == EAGAIN || errno == EINTR);
		way->done = 0;
		way->size = (size_t)n;
	}
	n = to->write ? to->write(to->context, way->part + way->done, way->size - way->done)
		      : write(to->out, way->part + way->done, way->size - way->done);
	if (n > 0)
		way->done += (size_t)n;
	return n >= 0 || errno == EAGAIN || errno == EINTR;
}

void stream_join(const struct stream_end *a, const struct stream_end *b)
{
	struct direction ways[2] = { { a, b }, { b, a } };
	const int fds[4] = { a->in, a->out, b->in, b->out };
	bool goes_on = true;
	int flags[4];

	for (int i = 0; i < 4; i++) {
		flags[i] = fcntl(fds[i], F_GETFL);
		fcntl(fds[i], F_SETFL, flags[i] | O_NONBLOCK);
	}
	while (goes_on) {
		struct pollfd waits[2];

		for (int i = 0; i < 2; i++)
			waits[i] = ways[i].done == ways[i].size
					   ? (struct pollfd){ ways[i].from->in, POLLIN, 0 }
					   : (struct pollfd){ ways[i].to->out, POLLOUT, 0 };
		goes_on = poll(waits, 2, -1) >= 0 || errno == EINTR;
		for (int i = 0; i < 2; i++)
			if (waits[i].revents && !pass_on(&ways[i]))
				goes_on = false;
	}
	for (int i = 4; i-- > 0;)
		fcntl(fds[i], F_SETFL, flags[i]);
}
