/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/peer/connect.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "file/file.h"
#include "process/clock.h"

enum { HEAD_START_MS = 300, SYN_MS = 5000, CALLS_MAX = 2 * PEER_ADDRESSES_MAX };

struct calling {
	const struct peer_identity *identity;
	const struct peer_place *place;
	struct pollfd fds[CALLS_MAX]; /* -1: that call has failed */
	size_t addresses[CALLS_MAX], n, n_open;
	uint64_t end_ms;
	int error;
	struct buf why; /* of the failure that tells most */
};

static void calling_free(struct calling *calling)
{
	for (size_t i = 0; i < calling->n; i++)
		closep(&calling->fds[i].fd);
	buf_free(&calling->why);
}

static void note_failure(struct calling *calling, size_t address, int error, const char *text)
{
	if (calling->why.len && (error != -EKEYREJECTED || calling->error == error))
		return;
	buf_reset(&calling->why);
	calling->error = error == -EKEYREJECTED ? error : -EHOSTUNREACH;
	buf_printf(&calling->why, "%s, port %u: %s", calling->place->addresses[address],
		   calling->place->port, text);
}

static void dial(struct calling *calling, size_t address)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV };
	struct addrinfo *all = NULL;
	char port[8];
	int error;

	snprintf(port, sizeof(port), "%u", calling->place->port);
	error = getaddrinfo(calling->place->addresses[address], port, &hints, &all);
	if (error) {
		note_failure(calling, address, 0, gai_strerror(error));
		return;
	}
	for (const struct addrinfo *at = all; at && calling->n < CALLS_MAX; at = at->ai_next) {
		int fd = socket(at->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

		if (fd < 0 ||
		    (connect(fd, at->ai_addr, at->ai_addrlen) < 0 && errno != EINPROGRESS)) {
			note_failure(calling, address, 0, strerror(errno));
			closep(&fd);
			continue;
		}
		calling->addresses[calling->n] = address;
		calling->fds[calling->n++] = (struct pollfd){ fd, POLLOUT, 0 };
		calling->n_open++;
	}
	freeaddrinfo(all);
}

static int shake_hands(const struct calling *calling, int fd, struct peer_line **ret,
		       struct buf *why)
{
	_cleanup_(peer_line_freep) struct peer_line *line = NULL;
	_cleanup_(json_decrefp) json_t *welcome = NULL;
	uint64_t end_ms = clock_ms() + PEER_HANDSHAKE_MS;
	int r = peer_line_open(fd, calling->identity, false,
			       end_ms < calling->end_ms ? end_ms : calling->end_ms, &line, why);

	if (r < 0)
		return r;
	if (!peer_key_matches(line->key, calling->place->key, calling->place->new_key))
		return backup_fail(why, -EKEYREJECTED,
				   "the peer's key does not match its token: check the address, or "
				   "add the peer with its current token and --new-token");
	r = peer_line_hear(line, &welcome, why);
	if (r < 0)
		return r;
	if (!json_is_true(json_object_get(welcome, "ok")))
		return backup_fail(why,
				   json_object_get(welcome, "stranger") ? -EKEYREJECTED : -EBUSY,
				   "%s", json_string_value(json_object_get(welcome, "text")) ?: "");
	if (json_integer_value(json_object_get(welcome, "protocol")) != PEER_PROTOCOL)
		return backup_fail(why, -EPROTO,
				   "the peer uses a newer protocol: upgrade this site");
	line->end_ms = 0;
	*ret = steal_ptr(line);
	return 0;
}

/* Whether the call with that index has become a line. */
static bool take_call(struct calling *calling, size_t index, struct peer_line **ret)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	int fd = calling->fds[index].fd, error = 0;

	calling->fds[index].fd = -1;
	calling->n_open--;
	getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){ sizeof(error) });
	if (error) {
		buf_append_str(&why, strerror(error));
		closep(&fd);
	} else if ((error = shake_hands(calling, fd, ret, &why)) == 0) {
		return true;
	}
	note_failure(calling, calling->addresses[index], error, buf_str(&why));
	return false;
}

int peer_connect(const struct peer_identity *identity, const struct peer_place *place,
		 uint64_t *used, struct peer_line **ret, struct buf *why)
{
	_cleanup_(calling_free) struct calling calling = { identity, place,
							   .end_ms = clock_ms() + PEER_CONNECT_MS };
	size_t all = place->n_addresses, next = 0;
	uint64_t wait_ms = 0;

	all = all < PEER_ADDRESSES_MAX ? all : PEER_ADDRESSES_MAX;
	while (clock_until(calling.end_ms) &&
	       (next < all || (calling.n_open && clock_until(wait_ms)))) {
		if (next < all && (!calling.n_open || !clock_until(wait_ms))) {
			if (!used || !(*used >> next & 1))
				dial(&calling, next);
			wait_ms = clock_ms() + (++next < all ? HEAD_START_MS : SYN_MS);
			wait_ms = wait_ms < calling.end_ms ? wait_ms : calling.end_ms;
		}
		if (!calling.n_open || poll(calling.fds, calling.n, clock_until(wait_ms)) <= 0)
			continue;
		for (size_t i = 0; i < calling.n; i++) {
			if (!calling.fds[i].revents || !take_call(&calling, i, ret))
				continue;
			if (used)
				*used |= UINT64_C(1) << calling.addresses[i];
			return 0;
		}
		/* Other calls may have got through during a handshake that hung. */
		if (next == all && !clock_until(wait_ms))
			wait_ms = clock_ms() + HEAD_START_MS;
	}
	for (size_t i = 0; i < calling.n; i++)
		if (calling.fds[i].fd >= 0)
			note_failure(&calling, calling.addresses[i], 0, "no answer");
	if (!calling.why.len)
		return backup_fail(why, -EHOSTUNREACH, "no address is left to try");
	return backup_fail(why, calling.error, "%s%s", buf_str(&calling.why),
			   all > 1 ? "; no other address responds" : "");
}
