/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clusterd-agent-backup: carries out one BackupOrder from descriptor 3, replies, and ends. This
 * process touches no volume and no store, and waits for no worker's end, so it always answers.
 */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "agents/backup/merge_room.h"
#include "agents/backup/work.h"
#include "agents/common/serve.h"
#include "agents/common/worker.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "process/activity.h"
#include "process/clock.h"
#include "process/priority.h"
#include "wire/deadline.h"
#include "wire/limits.h"

enum {
	STALL_DEFAULT_S = 600,
	PROGRAM_MS = 86400 * 1000, /* the program of AFTER may wait so long for another machine */
	TIDY_MS = 2000, /* between SIGTERM and SIGKILL to the program of AFTER */
};

struct watch {
	struct channel *channel;
	const Wire__AgentRequest *request;
	const char *key_file;
	struct backup_board *board;
	struct worker worker, room;
	int signal_fd;
	uint64_t activity;
	struct buf why; /* the worker was ended */
};

static void count_step(void *context, uint64_t bytes)
{
	((struct backup_board *)context)->steps++;
}

static void __attribute__((noreturn))
become_worker(const struct watch *watch, void (*run)(struct backup_work *work))
{
	struct backup_work work = { watch->request->domain, watch->request->backup, watch->board,
				    { count_step, watch->board }, .key_file = watch->key_file };
	sigset_t none;

	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	if (run != merge_room_watch)
		priority_give_way();
	run(&work);
	if (run != merge_room_watch)
		backup_work_end(&work);
	_exit(0);
}

static int start_worker(struct watch *watch, void (*run)(struct backup_work *work),
			struct worker *worker)
{
	int r;

	worker->has_group = true;
	r = worker_fork(worker);
	if (r == 0)
		become_worker(watch, run);
	if (r < 0)
		return backup_fail(&watch->why, r, "cannot start a process: %s", strerror(-r));
	return 0;
}

static bool is_overdue(struct worker_watch *times)
{
	struct watch *watch = times->context;
	const Wire__BackupOrder *order = watch->request->backup;
	bool is_after = order->step == WIRE__BACKUP_ORDER__STEP__AFTER;
	uint64_t stall_ms = (order->stall_s ?: STALL_DEFAULT_S) * UINT64_C(1000);
	uint64_t now_ms = clock_ms(), deadline_ms = deadline_span_ms(watch->request->deadline_ms);
	uint64_t quiet_ms = watch->request->deadline_ms == DEADLINE_NONE ? PROGRAM_MS : 0;
	char time[TEXT_QUANTITY_SIZE];

	if (is_after && activity_has_moved(watch->worker.pid, &watch->activity))
		times->moved_ms = now_ms;
	if (deadline_ms && now_ms - times->begun_ms >= deadline_ms)
		buf_printf(&watch->why, "%s did not finish within %s",
			   is_after ? order->program : "the job on the backup store",
			   text_format_ms(time, deadline_ms));
	else if (now_ms - times->moved_ms < stall_ms)
		return false;
	else if (is_after && now_ms - times->begun_ms >= quiet_ms)
		buf_printf(&watch->why, "%s has not finished, and has copied nothing for %s",
			   order->program, text_format_ms(time, now_ms - times->moved_ms));
	else if (!is_after)
		buf_printf(&watch->why, "no progress for %s: %s",
			   text_format_ms(time, stall_ms),
			   watch->board->waits_for_lock ? "an older backup is still being removed"
			   : order->step == WIRE__BACKUP_ORDER__STEP__COPY
				   ? "the backup store or the VM's volume is not responding"
				   : "the backup store is not responding");
	return watch->why.len;
}

/* Until the worker has ended, or is to be ended. -EPIPE: the daemon is gone. */
static int watch_worker(struct watch *watch)
{
	struct backup_board *board = watch->board;
	struct worker_watch loop = {
		.channel = watch->channel, .job = watch->request->backup->job,
		.steps = &board->steps, .done = &board->done, .total = &board->total,
		.stop_fds = { watch->room.pidfd, watch->signal_fd },
		.is_overdue = is_overdue, .context = watch,
	};
	int r = worker_await(&watch->worker, &loop);

	if (r == WORKER_FIRST_STOP && *board->room_text)
		buf_append_str(&watch->why, board->room_text);
	else if (r == WORKER_FIRST_STOP)
		buf_append_str(&watch->why, "the process that monitors the volume died");
	else if (r == WORKER_SECOND_STOP)
		buf_append_str(&watch->why, "the agent was told to stop");
	return r < 0 ? r : 0;
}

static int run_order(struct watch *watch)
{
	static void (*const steps[])(struct backup_work *work) = {
		[WIRE__BACKUP_ORDER__STEP__COPY] = backup_work_copy,
		[WIRE__BACKUP_ORDER__STEP__KEEP] = backup_work_keep,
		[WIRE__BACKUP_ORDER__STEP__AFTER] = backup_work_after,
	};
	const Wire__BackupOrder *order = watch->request->backup;
	int r = 0;

	if (watch->request->body_case != WIRE__AGENT_REQUEST__BODY_BACKUP ||
	    (size_t)order->step >= ARRAY_SIZE(steps) || order->path[0] != '/')
		return backup_fail(&watch->why, 0,
				   "this is not a valid request for a backup store");
	if (order->step == WIRE__BACKUP_ORDER__STEP__COPY && order->snapshot)
		start_worker(watch, merge_room_watch, &watch->room);
	if (!watch->why.len && start_worker(watch, steps[order->step], &watch->worker) == 0)
		r = watch_worker(watch);
	if (r == 0 && order->step == WIRE__BACKUP_ORDER__STEP__AFTER)
		worker_signal(&watch->worker, SIGTERM, TIDY_MS);
	worker_signal(&watch->room, SIGKILL, 0);
	worker_signal(&watch->worker, SIGKILL, WORKER_DEATH_MS);
	return r;
}

static void explain(const struct watch *watch, bool is_ok, struct buf *text)
{
	const struct backup_board *board = watch->board;
	const char *why = watch->why.len ? buf_str(&watch->why) : "the agent's worker process died";

	if (board->ended && (is_ok || !watch->why.len))
		buf_append_str(text, board->text);
	else if (!is_ok)
		buf_append_str(text, why);
	else if (watch->request->backup->step == WIRE__BACKUP_ORDER__STEP__KEEP)
		buf_printf(text, "older backups may not have been checked and removed: %s", why);
	if (!is_ok && *board->errors_end)
		buf_printf(text, ": %.*s", (int)sizeof(board->errors_end), board->errors_end);
}

static int send_reply(const struct watch *watch, uint64_t id)
{
	struct backup_board *board = watch->board;
	Wire__AgentReply reply = WIRE__AGENT_REPLY__INIT;
	Wire__BackupPoint point = WIRE__BACKUP_POINT__INIT;
	_cleanup_(buf_free) struct buf text = { 0 };
	_cleanup_(freep) char *line = NULL;
	/* A program may end with status 0 when it is told to stop. */
	bool is_ok = board->succeeded &&
		     !(watch->why.len &&
		       watch->request->backup->step == WIRE__BACKUP_ORDER__STEP__AFTER);

	explain(watch, is_ok, &text);
	while (text.len && text.data[text.len - 1] == ' ')
		buf_truncate(&text, text.len - 1);
	reply.text = line = buf_steal_str(&text);
	line[wire_text_fit(line, WIRE_TEXT_MAX)] = '\0';
	wire_text_line(line);
	reply.code = is_ok ? WIRE__AGENT_REPLY__CODE__OK : WIRE__AGENT_REPLY__CODE__FAILED;
	reply.damaged = board->damaged;
	if (is_ok) {
		point.point = board->point;
		point.job = board->job;
		point.at_ms = board->at_ms;
		point.kind = (Wire__BackupPoint__Kind)board->kind;
		point.read_bytes = board->read_bytes;
		point.stored_bytes = board->stored_bytes;
		point.frozen = board->frozen;
		reply.point = &point;
		reply.removed = board->removed;
	}
	return channel_send(watch->channel, FRAME_AGENT_REPLY, id, &reply.base);
}

static int answer_order(struct channel *channel, uint64_t id, const Wire__AgentRequest *request,
			void *context)
{
	struct watch watch = { .channel = channel, .request = request, .key_file = context,
			       .worker.pidfd = -1, .room.pidfd = -1 };
	sigset_t stop;
	int r;

	sigemptyset(&stop);
	sigaddset(&stop, SIGTERM);
	sigaddset(&stop, SIGINT);
	sigprocmask(SIG_BLOCK, &stop, NULL);
	watch.signal_fd = signalfd(-1, &stop, SFD_CLOEXEC);
	watch.board = mmap(NULL, sizeof(*watch.board), PROT_READ | PROT_WRITE,
			   MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (watch.signal_fd < 0 || watch.board == MAP_FAILED)
		return -errno;
	r = run_order(&watch);
	if (r == 0)
		r = send_reply(&watch, id);
	buf_free(&watch.why);
	return r < 0 ? r : SERVE_DONE;
}

int main(int argc, char **argv)
{
	struct channel *channel;
	int r;

	signal(SIGPIPE, SIG_IGN);
	signal(SIGCHLD, SIG_DFL);
	if ((argc != 1 && (argc != 3 || strcmp(argv[1], "--key") != 0)) ||
	    channel_new(CHANNEL_FD, &channel) < 0) {
		fprintf(stderr, "usage: clusterd-agent-backup [--key FILE] (it is started by "
				"clusterd, which talks to it on descriptor 3)\n");
		return 2;
	}
	r = serve_requests(channel, "backup", answer_order, argc == 3 ? argv[2] : NULL);
	if (r < 0 && r != -EPIPE)
		fprintf(stderr, "agent kind=backup ended reason=\"%s\"\n", strerror(-r));
	channel_free(channel);
	return r < 0 && r != -EPIPE;
}
