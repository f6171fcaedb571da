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
#include <unistd.h>

#include "agents/common/serve.h"
#include "agents/common/worker.h"
#include "agents/peer/steps.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "process/clock.h"
#include "process/priority.h"

enum { GREET_LONGEST_MS = 60000 };

struct errand {
	struct channel *channel;
	const Wire__AgentRequest *request;
	struct peer_board *board;
	struct buf *why; /* the worker was ended */
};

static bool is_overdue(struct worker_watch *watch)
{
	const struct errand *errand = watch->context;
	const Wire__PeerOrder *order = errand->request->peer;
	uint64_t stall_ms = (order->stall_s ?: PEER_STALL_DEFAULT_S) * UINT64_C(1000);
	uint64_t longest_ms = errand->request->deadline_ms;
	char time[TEXT_QUANTITY_SIZE];

	if (order->step == WIRE__PEER_ORDER__STEP__LISTEN)
		return false;
	if (!longest_ms && order->step == WIRE__PEER_ORDER__STEP__GREET)
		longest_ms = GREET_LONGEST_MS;
	if (longest_ms && clock_ms() - watch->begun_ms >= longest_ms)
		buf_printf(errand->why, "the peer did not respond within %s",
			   text_format_ms(time, longest_ms));
	else if (clock_ms() - watch->moved_ms >= stall_ms)
		buf_printf(errand->why,
			   "no progress for %s: the link or a backup store is not responding",
			   text_format_ms(time, stall_ms));
	return errand->why->len;
}

/* Until the worker has ended, or why says that it is to be ended. -EPIPE: the daemon is gone. */
static int await_worker(struct errand *errand, const struct worker *worker)
{
	struct peer_board *board = errand->board;
	struct worker_watch watch = {
		.channel = errand->channel, .job = errand->request->peer->job, .to_peer = true,
		.steps = &board->steps, .done = &board->done, .total = &board->total,
		.stop_fds = { -1, -1 }, .is_overdue = is_overdue, .context = errand,
	};
	int r = worker_await(worker, &watch);

	return r < 0 ? r : worker_tell_progress(&watch);
}

static int run_errand(struct errand *errand, const char *key_file)
{
	struct worker worker = { 0 };
	int forked, r = 0;

	if (errand->request->body_case != WIRE__AGENT_REQUEST__BODY_PEER) {
		buf_append_str(errand->why, "this is not a valid request for the peer agent");
		return 0;
	}
	forked = worker_fork(&worker);
	if (forked == 0) {
		if (errand->request->peer->step == WIRE__PEER_ORDER__STEP__SEND)
			priority_give_way();
		peer_step_run(errand->request, key_file, errand->board);
		_exit(0);
	}
	if (forked < 0)
		buf_printf(errand->why, "cannot start a process: %s", strerror(-forked));
	else
		r = await_worker(errand, &worker);
	worker_signal(&worker, SIGKILL, WORKER_DEATH_MS);
	return r;
}

static int answer_order(struct channel *channel, uint64_t id, const Wire__AgentRequest *request,
			void *key_file)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	struct errand errand = { channel, request,
				 mmap(NULL, sizeof(struct peer_board), PROT_READ | PROT_WRITE,
				      MAP_SHARED | MAP_ANONYMOUS, -1, 0), &why };
	Wire__AgentReply *reply;
	int r = errand.board == MAP_FAILED ? -errno : run_errand(&errand, key_file);

	if (r < 0)
		return r;
	if (!errand.board->has_reply)
		peer_board_fail(errand.board, WIRE__AGENT_REPLY__CODE__FAILED,
				why.len ? buf_str(&why) : "the agent's worker process died");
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
