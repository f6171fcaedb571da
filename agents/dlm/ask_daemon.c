/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/dlm/ask_daemon.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include <jansson.h>

#include "base/text.h"
#include "process/clock.h"

enum { REPLY_MAX = 8 * 1024, ANSWER_S = 5, NODE_MAX = 65535 };

bool dlm_read_node(const char *input, uint32_t *ret_node)
{
	for (const char *line = input; line; line = strchr(line, '\n')) {
		char number[16] = "";
		uint64_t node;

		line += *line == '\n';
		if (sscanf(line, "node=%15[^\n]", number) == 1 &&
		    text_parse_uint(number, 1, NODE_MAX, &node) == 0) {
			*ret_node = (uint32_t)node;
			return true;
		}
	}
	return false;
}

bool dlm_judge(const char *reply, size_t len, char ret_why[DLM_WHY_SIZE])
{
	json_t *json = json_loadb(reply, len, 0, NULL), *data = json_object_get(json, "data");
	const json_t *error = json_object_get(json, "error");
	const char *text = json_string_value(json_object_get(data ? data : json, "text"));
	bool yes = !json_is_false(json_object_get(json, "ok")) && !error &&
		   json_is_true(json_object_get(data ? data : json, "fenced"));

	if (error)
		text = json_string_value(json_object_get(error, "text"));
	if (!yes)
		snprintf(ret_why, DLM_WHY_SIZE, "%s",
			 text ? text : "clusterd's reply cannot be parsed");
	json_decref(json);
	return yes;
}

/* The socket's timeouts bound the wait for a hung daemon. */
static int daemon_socket_connect(const char *path)
{
	const struct timeval limit = { .tv_sec = ANSWER_S };
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int fd, r;

	r = text_copy(address.sun_path, sizeof(address.sun_path), path);
	if (r < 0)
		return r;
	fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return -errno;
	if (setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit)) == 0 &&
	    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit)) == 0 &&
	    connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0)
		return fd;
	r = -errno;
	close(fd);
	return r;
}

static bool ask_once(const char *path, uint32_t node, char ret_why[DLM_WHY_SIZE])
{
	char request[80], reply[REPLY_MAX];
	int fd = daemon_socket_connect(path), len;
	ssize_t n = -1;

	if (fd < 0) {
		snprintf(ret_why, DLM_WHY_SIZE, "clusterd is not responding at %s: %s", path,
			 strerror(-fd));
		return false;
	}
	len = snprintf(request, sizeof(request), "{\"id\":1,\"do\":\"fenced\",\"node\":%u}", node);
	if (send(fd, request, (size_t)len, MSG_NOSIGNAL) == len)
		n = recv(fd, reply, sizeof(reply), 0);
	close(fd);
	if (n > 0)
		return dlm_judge(reply, (size_t)n, ret_why);
	snprintf(ret_why, DLM_WHY_SIZE, "clusterd did not reply at %s", path);
	return false;
}

bool dlm_ask(const char *path, uint32_t node, uint64_t limit_ms, uint64_t every_ms,
	     char ret_why[DLM_WHY_SIZE])
{
	uint64_t end_ms = clock_ms() + limit_ms;

	while (!ask_once(path, node, ret_why)) {
		if (clock_ms() + every_ms >= end_ms)
			return false;
		clock_sleep(every_ms);
	}
	return true;
}
