/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests an agent's main loop, and when it ends. */
#include "agents/common/serve.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include "tests/unit/unit.h"
#include "wire/message.h"

struct talk {
	struct channel *agent, *daemon;
	unsigned asked; /* so far */
	unsigned last;	/* is done with that one */
};

static void talk_open(struct talk *talk)
{
	int fds[2];

	CU_ASSERT_EQUAL_FATAL(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds), 0);
	CU_ASSERT_EQUAL_FATAL(channel_new(fds[0], &talk->agent), 0);
	CU_ASSERT_EQUAL_FATAL(channel_new(fds[1], &talk->daemon), 0);
}

static void ask(struct talk *talk, uint64_t id)
{
	Wire__AgentRequest request = WIRE__AGENT_REQUEST__INIT;

	CU_ASSERT_EQUAL(channel_send(talk->daemon, FRAME_AGENT_REQUEST, id, &request.base), 0);
}

static int on_request(struct channel *channel, uint64_t id, const Wire__AgentRequest *request,
		      void *context)
{
	struct talk *talk = context;
	Wire__AgentReply reply = WIRE__AGENT_REPLY__INIT;
	int r;

	CU_ASSERT_PTR_NOT_NULL(request);
	r = channel_send(channel, FRAME_AGENT_REPLY, id, &reply.base);
	return r < 0 ? r : ++talk->asked == talk->last ? SERVE_DONE : 0;
}

/* The request that the next frame answers; 0: a hello; UINT64_MAX: nothing came. */
static uint64_t hear(struct talk *talk, const char *kind)
{
	struct frame_header header;
	ProtobufCMessage *body;

	if (channel_receive(talk->daemon, &header, &body) != 0)
		return UINT64_MAX;
	if (header.type == FRAME_AGENT_NEWS) {
		const Wire__AgentNews *news = (const void *)body;

		CU_ASSERT_EQUAL_FATAL(news->body_case, WIRE__AGENT_NEWS__BODY_HELLO);
		CU_ASSERT_STRING_EQUAL(news->hello->kind, kind);
		CU_ASSERT(news->hello->pid > 0 && *news->hello->version);
	}
	frame_body_free(body);
	return header.request;
}

static void test_until_done(void)
{
	struct talk talk = { .last = 2 };

	talk_open(&talk);
	ask(&talk, 7);
	ask(&talk, 8);
	ask(&talk, 9);
	CU_ASSERT_EQUAL(serve_requests(talk.agent, "ring", on_request, &talk), 0);
	CU_ASSERT_EQUAL(hear(&talk, "ring"), 0);
	CU_ASSERT_EQUAL(hear(&talk, ""), 7);
	CU_ASSERT_EQUAL(hear(&talk, ""), 8);
	CU_ASSERT_EQUAL(hear(&talk, ""), UINT64_MAX);
	channel_free(talk.agent);
	channel_free(talk.daemon);
}

static void test_until_the_daemon_is_gone(void)
{
	struct talk talk = { 0 };

	talk_open(&talk);
	ask(&talk, 7);
	channel_free(talk.daemon);
	CU_ASSERT_EQUAL(serve_requests(talk.agent, "probe", on_request, &talk), -EPIPE);
	channel_free(talk.agent);
}

UNIT_MAIN("agents/common/serve", { "until-done", test_until_done },
	  { "until-the-daemon-is-gone", test_until_the_daemon_is_gone })
