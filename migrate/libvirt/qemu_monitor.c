/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/qemu_monitor.h"

#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "process/clock.h"

enum { ANSWER_MAX = 64 << 20, READ_BYTES = 65536 };

void qemu_monitor_close(struct qemu_monitor *monitor)
{
	if (monitor->fd >= 0)
		close(monitor->fd);
	buf_free(&monitor->input);
	*monitor = (struct qemu_monitor){ .fd = -1 };
}

static bool read_more(struct qemu_monitor *monitor)
{
	struct pollfd wait = { monitor->fd, POLLIN };
	char bytes[READ_BYTES];
	ssize_t n;

	if (monitor->input.len > ANSWER_MAX || clock_ms() >= monitor->until_ms ||
	    poll(&wait, 1, clock_until(monitor->until_ms)) != 1 ||
	    (n = read(monitor->fd, bytes, sizeof(bytes))) <= 0)
		return false;
	buf_append(&monitor->input, bytes, (size_t)n);
	return true;
}

/*
 * The next message that has this key, with that text unless it is NULL. Events are passed over, and
 * so is a late answer to the libvirtd that has died.
 */
static json_t *await_message(struct qemu_monitor *monitor, const char *key, const char *text)
{
	while (monitor->fd >= 0) {
		const char *line = buf_str(&monitor->input);
		const char *end = memchr(line, '\n', monitor->input.len);
		json_t *message, *value;

		if (!end) {
			if (!read_more(monitor))
				qemu_monitor_close(monitor);
			continue;
		}
		/* Counters of 64 bits do not fit jansson's integers. */
		message = json_loadb(line, (size_t)(end - line), JSON_DECODE_INT_AS_REAL, NULL);
		buf_consume(&monitor->input, (size_t)(end - line) + 1);
		value = json_object_get(message, key);
		if (value && (!text || strcmp(json_string_value(value) ?: "", text) == 0))
			return message;
		json_decref(message);
	}
	return NULL;
}

json_t *qemu_monitor_ask(struct qemu_monitor *monitor, const char *command, json_t *arguments)
{
	_cleanup_(freep) char *id = mem_printf("clusterd-%u", ++monitor->id);
	json_t *order =
		json_pack("{ss so* ss}", "execute", command, "arguments", arguments, "id", id);
	_cleanup_(freep) char *text = order ? json_dumps(order, 0) : NULL;
	json_t *answer, *result;

	json_decref(order);
	/* The next libvirtd must not find a command that is still at work. */
	if (!text || monitor->fd < 0 || clock_ms() >= monitor->until_ms ||
	    send(monitor->fd, text, strlen(text), MSG_NOSIGNAL) != (ssize_t)strlen(text))
		qemu_monitor_close(monitor);
	answer = await_message(monitor, "id", id);
	result = json_incref(json_object_get(answer, "return"));
	json_decref(answer);
	return result;
}

struct qemu_monitor qemu_monitor_open(const char *socket_path, uint64_t until_ms)
{
	struct qemu_monitor monitor = {
		socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0), until_ms
	};
	struct sockaddr_un address = { AF_UNIX };

	if (monitor.fd < 0 || !*socket_path ||
	    text_copy(address.sun_path, sizeof(address.sun_path), socket_path) < 0 ||
	    connect(monitor.fd, (struct sockaddr *)&address, sizeof(address)) < 0)
		qemu_monitor_close(&monitor);
	json_decref(await_message(&monitor, "QMP", NULL));
	json_decref(qemu_monitor_ask(&monitor, "qmp_capabilities", NULL));
	return monitor;
}
