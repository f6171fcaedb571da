/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/common/serve.h"

#include <errno.h>
#include <unistd.h>

#include "config.h"

#include "wire/message.h"

enum { FLUSH_MS = 5000 }; /* for each packet that waits */

int serve_hello(struct channel *channel, const char *kind)
{
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__AgentHello hello = WIRE__AGENT_HELLO__INIT;

	hello.kind = (char *)kind;
	hello.version = (char *)PACKAGE_VERSION;
	hello.pid = (uint32_t)getpid();
	news.body_case = WIRE__AGENT_NEWS__BODY_HELLO;
	news.hello = &hello;
	return channel_send(channel, FRAME_AGENT_NEWS, 0, &news.base);
}

/* Waits until the socket is readable, or writable, and then writes what is queued. */
static int wait_for_socket(struct channel *channel)
{
	struct pollfd fds[2];

	channel_poll_fds(channel, fds);
	return poll(fds, 2, -1) < 0 && errno != EINTR ? -errno : channel_flush(channel);
}

/* The next request, for wire_free(). */
static int next_request(struct channel *channel, uint64_t *ret_id, Wire__AgentRequest **ret)
{
	for (;;) {
		struct frame_header header;
		ProtobufCMessage *body = NULL;
		int r = channel_receive(channel, &header, &body);

		if (r == 0 && header.type == FRAME_AGENT_REQUEST) {
			*ret_id = header.request;
			*ret = (Wire__AgentRequest *)(void *)body;
			return 0;
		}
		if (r == 0)
			frame_body_free(body);
		if (r == -EAGAIN)
			r = wait_for_socket(channel);
		if (r < 0)
			return r;
	}
}

int serve_flush(struct channel *channel)
{
	for (;;) {
		struct pollfd fds[2];
		int r;

		channel_poll_fds(channel, fds);
		if (!(fds[0].events & POLLOUT))
			return 0;
		fds[0].events = POLLOUT;
		if (poll(fds, 1, FLUSH_MS) <= 0)
			return -ETIMEDOUT;
		r = channel_flush(channel);
		if (r < 0)
			return r;
	}
}

int serve_requests(struct channel *channel, const char *kind, serve_answer *answer, void *context)
{
	int r = serve_hello(channel, kind);

	while (r == 0) {
		Wire__AgentRequest *request;
		uint64_t id;

		r = next_request(channel, &id, &request);
		if (r < 0)
			return r;
		r = answer(channel, id, request, context);
		wire_free(request);
	}
	return r == SERVE_DONE ? serve_flush(channel) : r;
}
