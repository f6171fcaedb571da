/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clusterd-agent-peer: carries out one PeerOrder from descriptor 3, replies, and ends. This process
 * touches neither a store nor the network, so it always answers.
 */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/common/serve.h"
#include "agents/peer/steps.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "process/clock.h"
#include "process/priority.h"

enum { TICK_MS = 1000, DEATH_MS = 500, GREET_LONGEST_MS = 60000 };

struct errand {
	struct channel *channel;
	const Wire__AgentRequest *request;
	struct peer_board *board;
	int pidfd;
	uint64_t told_done, told_total;
};

static pid_t start_worker(const struct errand *errand, const char *key_file)
{
	pid_t parent = getpid(), pid = fork();

	if (pid != 0)
		return pid;
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	/* The daemon sees the agent's end by the socket, so the worker must not hold that. */
	close_range(CHANNEL_FD, ~0U, 0);
	umask(077);
	if (errand->request->peer->step == WIRE__PEER_ORDER__STEP__SEND)
		priority_give_way();
	if (getppid() == parent)
		peer_step_run(errand->request, key_file, errand->board);
	_exit(0);
}

static int tell_sending(struct errand *errand)
{
	Wire__Progress progress = WIRE__PROGRESS__INIT;
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;

	progress.to_peer = true;
	progress.job = errand->request->peer->job;
	progress.done = errand->board->done;
	progress.total = errand->board->total;
	if (channel_is_backlogged(errand->channel) ||
	    (errand->told_done == progress.done && errand->told_total == progress.total))
		return channel_flush(errand->channel);
	errand->told_done = progress.done;
	errand->told_total = progress.total;
	news.progress = &progress;
	news.body_case = WIRE__AGENT_NEWS__BODY_PROGRESS;
	return channel_send(errand->channel, FRAME_AGENT_NEWS, 0, &news.base);
}

/* Until the worker has ended, or why says that it is to be ended. -EPIPE: the daemon is gone. */
static int await_worker(struct errand *errand, struct buf *why)
{
	const Wire__PeerOrder *order = errand->request->peer;
	bool listens = order->step == WIRE__PEER_ORDER__STEP__LISTEN;
	uint64_t stall_ms = (order->stall_s ?: PEER_STALL_DEFAULT_S) * UINT64_C(1000);
	uint64_t begun_ms = clock_ms(), moved_ms = begun_ms, steps = 0;
	uint64_t longest_ms = listens ? 0 : errand->request->deadline_ms;
	char time[TEXT_QUANTITY_SIZE];
	int r = 0;

	if (!longest_ms && order->step == WIRE__PEER_ORDER__STEP__GREET)
		longest_ms = GREET_LONGEST_MS;
	while (r == 0 && !why->len) {
		struct pollfd fds[] = { { CHANNEL_FD, POLLRDHUP, 0 },
					{ errand->pidfd, POLLIN, 0 } };

		poll(fds, ARRAY_SIZE(fds), TICK_MS);
		if (fds[0].revents || fds[1].revents)
			return fds[0].revents ? -EPIPE : tell_sending(errand);
		if (steps != errand->board->steps || listens) {
			steps = errand->board->steps;
			moved_ms = clock_ms();
		}
		if (longest_ms && clock_ms() - begun_ms >= longest_ms)
			buf_printf(why, "it has not answered within %s",
				   text_format_ms(time, longest_ms));
		else if (clock_ms() - moved_ms >= stall_ms)
			buf_printf(why,
				   "nothing has moved for %s: the line or a store does not answer",
				   text_format_ms(time, stall_ms));
		r = tell_sending(errand);
	}
	return r;
}

static int run_errand(struct errand *errand, const char *key_file, struct buf *why)
{
	pid_t pid;
	int r = 0;

	if (errand->request->body_case != WIRE__AGENT_REQUEST__BODY_PEER) {
		buf_append_str(why, "this is no order about a peer");
		return 0;
	}
	pid = start_worker(errand, key_file);
	errand->pidfd = pid > 0 ? pidfd_open(pid, 0) : -1;
	if (errand->pidfd < 0)
		buf_printf(why, "no process can be started: %s", strerror(errno));
	else
		r = await_worker(errand, why);
	if (pid > 0) {
		kill(pid, SIGKILL);
		poll(&(struct pollfd){ errand->pidfd, POLLIN, 0 }, 1, DEATH_MS);
	}
	return r;
}

static int answer_order(struct channel *channel, uint64_t id, const Wire__AgentRequest *request,
			void *key_file)
{
	struct errand errand = { channel, request,
				 mmap(NULL, sizeof(struct peer_board), PROT_READ | PROT_WRITE,
				      MAP_SHARED | MAP_ANONYMOUS, -1, 0) };
	_cleanup_(buf_free) struct buf why = { 0 };
	Wire__AgentReply *reply;
	int r = errand.board == MAP_FAILED ? -errno : run_errand(&errand, key_file, &why);

	if (r < 0)
		return r;
	if (!errand.board->has_reply)
		peer_board_fail(errand.board, WIRE__AGENT_REPLY__CODE__FAILED,
				why.len ? buf_str(&why) : "the agent's worker has died");
	reply = wire__agent_reply__unpack(NULL, errand.board->reply_len, errand.board->reply);
	r = reply ? channel_send(channel, FRAME_AGENT_REPLY, id, &reply->base) : -EBADMSG;
	wire__agent_reply__free_unpacked(reply, NULL);
	return r < 0 ? r : SERVE_DONE;
}

int main(int argc, char **argv)
{
	struct channel *channel;
	int r;

	signal(SIGCHLD, SIG_DFL);
	signal(SIGPIPE, SIG_IGN);
	if (argc != 3 || strcmp(argv[1], "--key") != 0 || channel_new(CHANNEL_FD, &channel) < 0) {
		fprintf(stderr, "usage: clusterd-agent-peer --key FILE (it is started by clusterd, "
				"which talks to it on descriptor 3)\n");
		return 2;
	}
	r = serve_requests(channel, "peer", answer_order, argv[2]);
	channel_free(channel);
	if (r == 0 || r == -EPIPE)
		return 0;
	fprintf(stderr, "agent kind=peer ended reason=\"%s\"\n", strerror(-r));
	return 1;
}
