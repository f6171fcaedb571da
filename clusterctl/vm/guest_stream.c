/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/vm/guest_stream.h"

#include <signal.h>
#include <termios.h>
#include <unistd.h>

#include "api/json_field.h"
#include "api/stream.h"

enum { ESCAPE = 0x1d };

int guest_stream_open(struct ctl *ctl, json_t *request, struct ctl_error *ret_error)
{
	json_auto_t *opened = NULL, *line = NULL;
	json_t *error;
	int fd;

	if (!ctl_ask_file(ctl, request, &opened, &fd, ret_error))
		return -1;
	ctl_disconnect(ctl);
	line = stream_read_line(fd, -1);
	if (json_object_get(line, "data"))
		return fd;
	close(fd);
	if (!line)
		line = stream_error("not-ready", "libvirt does not answer on the VM's node");
	error = json_incref(json_object_get(line, "error"));
	*ret_error = (struct ctl_error){ exit_of_code(field_text(error, "code")),
					 field_text(error, "code"), field_text(error, "text"),
					 error };
	return -1;
}

static ssize_t read_keys(void *context, void *data, size_t size)
{
	ssize_t n = read(STDIN_FILENO, data, size);

	return n > 0 && memchr(data, ESCAPE, (size_t)n) ? 0 : n;
}

void guest_stream_use(int fd)
{
	struct termios before = { 0 }, raw;
	bool is_terminal = tcgetattr(STDIN_FILENO, &before) == 0;

	/* The session's own sentences end without a carriage return. */
	raw = before;
	cfmakeraw(&raw);
	raw.c_oflag = before.c_oflag;
	signal(SIGPIPE, SIG_IGN);
	if (is_terminal)
		tcsetattr(STDIN_FILENO, TCSANOW, &raw);
	stream_join(&(struct stream_end){ STDIN_FILENO, STDOUT_FILENO,
					  is_terminal ? read_keys : NULL },
		    &(struct stream_end){ fd, fd });
	if (is_terminal)
		tcsetattr(STDIN_FILENO, TCSAFLUSH, &before);
	close(fd);
}
