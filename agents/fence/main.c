/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clusterd-agent-fence: makes the one fence call that the daemon asks for on descriptor 3, and
 * ends. With --kind AGENT it only says whether that fence agent switches power: which parameters it
 * takes then, each on a line, or why it does not. --form AGENT describes the parameters in JSON.
 *
 * It is two processes, so that a power device gets no more orders once the call is over, even if
 * one of them is killed: the worker makes the call, and its keeper outlives it for as long as
 * anything is left that the worker started. When the keeper is killed, the worker ends the call.
 */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agents/common/serve.h"
#include "agents/common/subreaper.h"
#include "agents/fence/bmc_log.h"
#include "agents/fence/call.h"
#include "base/cleanup.h"
#include "wire/message.h"

enum { KIND_TIMEOUT_MS = 10000 };

/* Waits for the request; -EPIPE: the daemon is gone. */
static int await_request(struct channel *channel, int signals, uint64_t *ret_id,
			 Wire__AgentRequest **ret_request)
{
	for (;;) {
		struct pollfd fds[3];
		struct frame_header header;
		ProtobufCMessage *body;
		int r = channel_receive(channel, &header, &body);

		if (r == 0 && header.type == FRAME_AGENT_REQUEST) {
			*ret_id = header.request;
			*ret_request = (Wire__AgentRequest *)(void *)body;
			return 0;
		}
		if (r == 0)
			frame_body_free(body);
		if (r < 0 && r != -EAGAIN)
			return r;
		channel_poll_fds(channel, fds);
		fds[2] = (struct pollfd){ .fd = signals, .events = POLLIN };
		if (poll(fds, 3, -1) < 0 && errno != EINTR)
			return -errno;
		if (fds[2].revents)
			return -EINTR;
	}
}

/* SIGTERM, which the daemon sends when the deadline has passed, must reach what we started, too. */
static void block_signals(sigset_t *ret_set)
{
	signal(SIGPIPE, SIG_IGN);
	sigemptyset(ret_set);
	sigaddset(ret_set, SIGTERM);
	sigaddset(ret_set, SIGINT);
	sigprocmask(SIG_BLOCK, ret_set, NULL);
}

static void erase_secret(const Wire__FenceCall *call)
{
	if (call->secret.data)
		explicit_bzero(call->secret.data, call->secret.len);
}

static bool is_stand_by(const Wire__AgentRequest *request)
{
	return request->body_case == WIRE__AGENT_REQUEST__BODY_FENCE &&
	       request->fence->action == WIRE__FENCE_CALL__ACTION__STAND_BY;
}

static Wire__AgentReply *read_event_log(const Wire__FenceCall *call, const int stop_fds[2])
{
	Wire__AgentReply *reply = wire_new(&wire__agent_reply__descriptor);

	reply->found = wire_new(&wire__inquiry_report__descriptor);
	reply->found->bmc_log = bmc_log_read(call, stop_fds);
	return reply;
}

DEFINE_CLEANUP(struct fence_standby *, fence_standby_free);

static int fence_request_serve(struct channel *channel, int signals)
{
	_cleanup_(wire_freep) Wire__AgentRequest *request = NULL;
	_cleanup_(wire_freep) Wire__AgentReply *reply = NULL;
	_cleanup_(fence_standby_freep) struct fence_standby *standby = NULL;
	int stop_fds[2] = { CHANNEL_FD, signals };
	uint64_t id = 0;
	int r = serve_hello(channel, "fence");

	if (r == 0)
		r = await_request(channel, signals, &id, &request);
	if (r == 0 && is_stand_by(request)) {
		standby = fence_stand_by(request->fence, stop_fds);
		erase_secret(request->fence);
		wire_free(steal_ptr(request));
		r = await_request(channel, signals, &id, &request);
	}
	if (r < 0)
		return r;
	if (request->body_case == WIRE__AGENT_REQUEST__BODY_FENCE) {
		reply = request->fence->action == WIRE__FENCE_CALL__ACTION__EVENT_LOG &&
					request->fence->inquiry
				? read_event_log(request->fence, stop_fds)
				: fence_call_with(standby, request->fence, stop_fds);
		fence_standby_free(steal_ptr(standby));
		/*
		 * No leftover process may switch a node off when this call has been answered: a
		 * process that hangs in the kernel is waited for, and the daemon gives the call up
		 * when its time is over.
		 */
		subreaper_end(NULL);
		erase_secret(request->fence);
	} else {
		reply = wire_new(&wire__agent_reply__descriptor);
		reply->code = WIRE__AGENT_REPLY__CODE__REFUSED;
		wire_set(&reply->text, "the fence agent accepts only fence requests");
	}
	r = channel_send(channel, FRAME_AGENT_REPLY, id, &reply->base);
	return r < 0 ? r : serve_flush(channel);
}

static int fence_worker_run(const sigset_t *set)
{
	struct channel *channel;
	int signals = signalfd(-1, set, SFD_CLOEXEC | SFD_NONBLOCK);
	int r = channel_new(CHANNEL_FD, &channel);

	if (r < 0) {
		fprintf(stderr, "clusterd-agent-fence is started by clusterd, which talks to it on "
				"descriptor 3\n");
		return 2;
	}
	r = signals < 0 ? -EMFILE : fence_request_serve(channel, signals);
	if (r < 0 && r != -EPIPE && r != -EINTR)
		fprintf(stderr, "agent kind=fence ended reason=\"%s\"\n", strerror(-r));
	channel_free(channel);
	return r < 0 ? 1 : 0;
}

/*
 * Forwards signals until the worker has ended, and ends what that left. It keeps the channel open
 * meanwhile: the daemon takes the channel's end for the end of the call.
 */
static int fence_worker_supervise(pid_t worker, const sigset_t *set)
{
	sigset_t all = *set;
	int status = 0, number;

	sigaddset(&all, SIGCHLD);
	sigprocmask(SIG_BLOCK, &all, NULL);
	while (waitpid(worker, &status, WNOHANG) == 0)
		if (sigwait(&all, &number) == 0 && number != SIGCHLD)
			kill(worker, number);
	subreaper_end(NULL);
	return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

/* Exit status 0: it does; 1: it does not; 3: that is not known. */
static int tell_kind(const char *agent, fence_describe_fn *describe)
{
	static const int status[] = {
		[FENCE_KIND_POWER] = 0, [FENCE_KIND_OTHER] = 1, [FENCE_KIND_UNKNOWN] = 3
	};
	_cleanup_(freep) char *text = NULL;
	enum fence_kind kind = fence_call_kind(agent, KIND_TIMEOUT_MS, describe, &text);

	if (text)
		printf("%s%s", text, kind == FENCE_KIND_POWER ? "" : "\n");
	return status[kind];
}

int main(int argc, char **argv)
{
	pid_t keeper = getpid(), worker;
	sigset_t set;

	if (argc == 3 && strcmp(argv[1], "--kind") == 0)
		return tell_kind(argv[2], fence_metadata_params);
	if (argc == 3 && strcmp(argv[1], "--form") == 0)
		return tell_kind(argv[2], fence_metadata_form);
	block_signals(&set);
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	worker = fork();
	if (worker != 0)
		return worker < 0 ? 1 : fence_worker_supervise(worker, &set);
	/*
	 * A process group of its own: a kill of the keeper's group must leave the worker to tidy
	 * up.
	 */
	setpgid(0, 0);
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	prctl(PR_SET_PDEATHSIG, SIGTERM);
	return getppid() == keeper ? fence_worker_run(&set) : 1;
}
