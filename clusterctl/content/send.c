/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/content/send.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "api/json_field.h"
#include "api/stream.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterctl/relay/remote.h"
#include "file/file.h"

enum { PIECE = 256 << 10 };

static json_t *send_order(const struct reception *reception, const char *volume)
{
	json_t *args = json_pack("[s,s,s,s+,o,s*]", "image", "upload", "--acknowledge", "--name=",
				 reception->name, json_sprintf("--size=%" PRIu64, reception->bytes),
				 cli_has(reception->ctl->call, "plan") ? "--plan" : NULL);
	json_auto_t *words = json_pack("[s,s,s]", "--", volume, "-");

	if (reception->checksum)
		json_array_append_new(args, json_sprintf("--checksum=%s", reception->checksum));
	json_array_extend(args, words);
	return json_pack("{s:o,s:b}", "args", args, "streams", true);
}

/* Returns the last line of the session, or NULL. No byte is sent before the session is ready. */
static json_t *send_all(const struct reception *reception, int session, int stream)
{
	struct pollfd fds[] = { { .fd = session, .events = POLLIN },
				{ .fd = -1, .events = POLLIN } };
	_cleanup_(freep) uint8_t *piece = mem_array(1, PIECE);

	while (poll(fds, ARRAY_SIZE(fds), -1) >= 0) {
		json_auto_t *line = fds[0].revents ? stream_read_line(session, -1) : NULL;
		ssize_t n;

		if (fds[0].revents && !json_object_get(line, "received"))
			return json_incref(line);
		if (line && reception->acknowledges)
			dprintf(STDOUT_FILENO, "{\"received\":%lld}\n",
				field_number(line, "received"));
		fds[1].fd = stream;
		if (line)
			continue;
		n = read(stream, piece, PIECE);
		if ((n < 0 && errno == EAGAIN) ||
		    (n > 0 && stream_write(session, piece, (size_t)n)))
			continue;
		shutdown(session, SHUT_WR);
		fds[1].fd = stream = -1;
	}
	return NULL;
}

json_t *send_to_session(const struct reception *reception, const char *volume, int stream,
			struct ctl_error *ret_error)
{
	json_auto_t *opened = NULL, *line = NULL;
	_cleanup_(closep) int session = -1;

	if (!ctl_ask_file(reception->ctl, ctl_request("as-root"), &opened, &session, ret_error))
		return NULL;
	ctl_disconnect(reception->ctl);
	signal(SIGPIPE, SIG_IGN);
	stream_write_line(session, send_order(reception, volume));
	line = send_all(reception, session, stream)
		       ?: stream_error("unknown-outcome", "the upload has ended without an answer: "
				       "clusterctl image list shows whether the file was stored");
	if (!remote_has_succeeded(line, false, ret_error))
		return NULL;
	return json_incref(json_object_get(json_object_get(line, "data"), "result"));
}
