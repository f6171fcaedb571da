/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/recovery/old_nodes.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/buf.h"
#include "base/mem.h"
#include "process/clock.h"

enum { ANSWER_MS = 3000 };

const json_t *old_nodes_choose(const json_t *nodes, const char *name, const char *host,
			       struct ctl_error *ret_error)
{
	_cleanup_(buf_free) struct buf names = { 0 };
	const json_t *node, *first = NULL;
	size_t i;

	json_array_foreach(nodes, i, node) {
		if (field_is(node, "name", name ? name : host))
			return node;
		if (!first && !field_true(node, "witness"))
			first = node;
		buf_printf(&names, "%s%s", i ? ", " : "", field_text(node, "name"));
	}
	if (!name && first)
		return first;
	*ret_error = ctl_error_make(EXIT_NO_SUCH, "no-such",
				    "the backup has no node '%s': use --as with one of %s",
				    name ? name : host, buf_str(&names));
	return NULL;
}

/* A socket that is connecting, or -1. */
static int begin_connecting(const char *address, unsigned port)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV };
	_cleanup_(freep) char *service = mem_printf("%u", port);
	struct addrinfo *found;
	int fd;

	if (!*address || getaddrinfo(address, service, &hints, &found) != 0)
		return -1;
	fd = socket(found->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd >= 0 && connect(fd, found->ai_addr, found->ai_addrlen) < 0 && errno != EINPROGRESS) {
		close(fd);
		fd = -1;
	}
	freeaddrinfo(found);
	return fd;
}

static bool has_connected(int fd, uint64_t end_ms)
{
	struct pollfd wait = { .fd = fd, .events = POLLOUT };
	socklen_t size = sizeof(int);
	int error = 0;

	return poll(&wait, 1, clock_until(end_ms)) == 1 &&
	       getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) == 0 && !error;
}

/* Corosync's addresses count, too: a new server seldom reaches the old network for migrations. */
static json_t *addresses_of(const json_t *nodes)
{
	json_t *places = json_object();
	const json_t *node, *link;
	size_t i, k;

	json_array_foreach(nodes, i, node) {
		json_object_set(places, field_text(node, "address"), (json_t *)node);
		json_array_foreach(json_object_get(node, "links"), k, link)
			json_object_set(places, json_string_value(link) ?: "", (json_t *)node);
	}
	return places;
}

const json_t *old_nodes_find_alive(const json_t *nodes, const json_t *own, unsigned port,
				   char **ret_address)
{
	_cleanup_(json_decrefp) json_t *places = addresses_of(nodes);
	_cleanup_(freep) int *fds = mem_new_array(int, json_object_size(places) + 1);
	const json_t *node, *alive = NULL;
	const char *address;
	uint64_t end_ms;
	size_t n = 0;

	json_object_foreach(places, address, node)
		fds[n++] = field_lists(own, address) ? -1 : begin_connecting(address, port);
	end_ms = clock_ms() + ANSWER_MS;
	n = 0;
	json_object_foreach(places, address, node) {
		int fd = fds[n++];

		if (fd < 0)
			continue;
		if (!alive && has_connected(fd, end_ms)) {
			alive = node;
			*ret_address = mem_strdup(address);
		}
		close(fd);
	}
	return alive;
}
