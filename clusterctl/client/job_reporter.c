/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/client/job_reporter.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/buf.h"
#include "base/mem.h"
#include "clusterctl/cli/table.h"
#include "clusterctl/client/session.h"
#include "messages/message.h"
#include "process/clock.h"
#include "wire/limits.h"

enum { REPORT_MS = 1000, LINGER_MS = 600000, COMMAND_FD = 3 };

struct reporter {
	struct job_board *board;
	const char *socket;
	pid_t command;
	char key[JOB_LINE_SIZE], cancelled_by[JOB_LINE_SIZE];
	bool may_be_recorded;
	bool is_refused;	/* for good, as by an older daemon */
};

/* Takes the request. Each one has its own connection, since a daemon has few places for clients. */
static json_t *ask(struct reporter *reporter, json_t *request)
{
	static const char *const lasting[] = { "bad-request", "invalid", "denied", "wrong-state" };
	struct client_reply reply = { 0 };
	struct client *client = NULL;
	json_t *answer;

	if (client_open(reporter->socket, &client) == 0)
		client_ask(client, request, CTL_READ_MS, &reply);
	for (size_t i = 0; i < ARRAY_SIZE(lasting); i++)
		reporter->is_refused |= field_is(reply.error, "code", lasting[i]);
	answer = json_incref(json_array_get(reply.records, 0));
	json_decref(reply.records);
	json_decref(reply.error);
	json_decref(request);
	client_free(client);
	return answer;
}

/* A text of the board may be cut within a character, and may quote any file name. */
static json_t *clean_text(const char *text, size_t max)
{
	_cleanup_(freep) char *copy = mem_strndup(text, max), *clean = NULL;

	message_clean(copy);
	clean = table_clean(copy);
	clean[wire_text_fit(clean, max)] = '\0';
	wire_text_repair(clean);
	return json_string(clean);
}

static bool record_state(struct reporter *reporter, const char *outcome, const char *text)
{
	struct job_board *board = reporter->board;
	json_auto_t *verdict =
		ask(reporter, json_pack("{s:s,s:{s:{s:s,s:s,s:o,s:s,s:o}}}", "do", "command",
					"command", "job_state", "key", reporter->key, "kind",
					board->kind, "subject",
					clean_text(board->subject, WIRE_NAME_MAX), "outcome",
					outcome, "text", clean_text(text, WIRE_TEXT_MAX)));

	reporter->may_be_recorded = true;
	if (verdict)
		board->operation = field_number(verdict, "op");
	return verdict;
}

static json_t *report_progress(struct reporter *reporter)
{
	const struct job_board *board = reporter->board;

	return ask(reporter, json_pack("{s:s,s:s,s:o,s:I,s:I}", "do", "job-report", "key",
				       reporter->key, "step",
				       clean_text(board->step, JOB_LINE_SIZE - 1), "done",
				       (json_int_t)board->done, "total", (json_int_t)board->total));
}

static void report_running(struct reporter *reporter)
{
	json_auto_t *answer = report_progress(reporter);
	const char *who = field_text(answer, "cancelled_by");

	if (field_true(answer, "can_record") && !field_true(answer, "running"))
		record_state(reporter, "running", "");
	if (!*who || atomic_exchange(&reporter->board->is_cancelled, true))
		return;
	snprintf(reporter->cancelled_by, sizeof(reporter->cancelled_by), "%s", who);
	if (getppid() != reporter->command)
		return;
	kill(reporter->command, JOB_CANCEL_SIGNAL);
	/* It may have been suspended with Ctrl-Z. */
	kill(reporter->command, SIGCONT);
}

/* Returns the outcome, and appends the text that goes with it. */
static const char *judge_end(const struct reporter *reporter, struct buf *text)
{
	const struct job_board *board = reporter->board;
	bool is_done = board->has_ended && board->exit == EXIT_OK;
	const char *output = *board->summary || (board->has_many && is_done) ? board->summary
									     : board->said;
	const char *outcome = is_done ? "done" : "unknown";

	if (!is_done && board->was_interrupted && !board->is_past_return) {
		outcome = "cancelled";
		buf_printf(text, "stopped by %s while %s",
			   board->is_cancelled ? reporter->cancelled_by : "Ctrl-C or a signal",
			   board->step);
	} else if (!board->has_ended) {
		buf_printf(text, "the command was killed while %s", board->step);
		if (!*board->advice)
			buf_append_str(text, "; check the VM, and repeat the command if needed");
	} else if (!is_done && board->exit != EXIT_UNKNOWN) {
		outcome = "failed";
	}
	if (*output)
		buf_printf(text, text->len ? " (last output: %s)" : "%s", output);
	if (*board->advice && !is_done)
		buf_printf(text, "%s%s", text->len ? "; " : "", board->advice);
	return outcome;
}

/* False: the cluster lists the job, and has not yet heard of its end. */
static bool report_end(struct reporter *reporter)
{
	_cleanup_(buf_free) struct buf text = { 0 };
	const char *outcome = judge_end(reporter, &text);
	json_auto_t *answer = report_progress(reporter);

	if (field_true(answer, "can_record") && record_state(reporter, outcome, buf_str(&text)))
		return true;
	return reporter->is_refused || !reporter->may_be_recorded;
}

/* The reporter must not keep the command's file locks, nor the pipes on which its caller waits. */
static bool detach(int command_fd)
{
	if (dup2(command_fd, COMMAND_FD) < 0 || close_range(COMMAND_FD + 1, ~0U, 0) < 0)
		return false;
	close_range(0, COMMAND_FD - 1, 0);
	for (int fd = 0; fd < COMMAND_FD; fd++)
		if (open("/dev/null", O_RDWR) != fd)
			return false;
	prctl(PR_SET_NAME, "clusterctl-job");
	return setsid() >= 0;
}

static void report_job(struct reporter *reporter)
{
	struct pollfd command = { .fd = COMMAND_FD, .events = POLLIN };
	uint64_t end_ms;
	sigset_t signals;

	/* A shutdown sends SIGTERM to both processes, and the command's end is still to be told. */
	sigfillset(&signals);
	sigprocmask(SIG_BLOCK, &signals, NULL);
	report_running(reporter);
	send(COMMAND_FD, "", 1, MSG_NOSIGNAL);
	while (!reporter->is_refused && poll(&command, 1, REPORT_MS) <= 0)
		report_running(reporter);
	if (reporter->is_refused || report_end(reporter))
		return;
	close(COMMAND_FD);
	sigprocmask(SIG_UNBLOCK, &signals, NULL);
	for (end_ms = clock_ms() + LINGER_MS; clock_ms() < end_ms && !report_end(reporter);)
		clock_sleep(REPORT_MS);
}

int job_reporter_start(struct job_board *board, const char *daemon_socket)
{
	struct reporter reporter = { .board = board, .socket = daemon_socket, .command = getpid() };
	int pair[2], error;
	pid_t pid;

	reporter.may_be_recorded = board->key != NULL;
	if (board->key)
		snprintf(reporter.key, sizeof(reporter.key), "%s", board->key);
	else
		snprintf(reporter.key, sizeof(reporter.key), "%016" PRIx64, ctl_random_number());
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0)
		return -errno;
	pid = fork();
	if (pid == 0) {
		if (detach(pair[1]))
			report_job(&reporter);
		_exit(0);
	}
	error = errno;
	close(pair[1]);
	if (pid > 0)
		return pair[0];
	close(pair[0]);
	return -error;
}
