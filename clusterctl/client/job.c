/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/client/job.h"

#include <inttypes.h>
#include <poll.h>
#include <stdarg.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/buf.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/cli/subprocess.h"
#include "clusterctl/client/job_reporter.h"
#include "wire/limits.h"

enum { REPORTER_MS = 5000 };	/* the command waits so long for its start or end to be recorded */

/* Signal handlers need these, and a process has one job. */
static struct job_board *board;
static int reporter_fd = -1;
static bool owes_json, has_progress_line;
static const char *adopted_key;
static char present_vm[WIRE_NAME_MAX + 1];	/* in a job for several VMs; else "" */

/* ---- signals ---- */

#define CANCELLED "the operation was cancelled"

static bool write_text(int fd, const char *text)
{
	return write(fd, text, strlen(text)) >= 0;
}

static void write_with_advice(int fd, const char *before, const char *after)
{
	if (has_progress_line && fd == STDERR_FILENO)
		write_text(fd, "\r\033[K");
	write_text(fd, before);
	write_text(fd, *board->advice ? "; " : "");
	write_text(fd, board->advice);
	write_text(fd, after);
}

/* Code that has something to clean up holds the signals, and all other code may end at once. */
static void obey_cancel(int signal)
{
	if (!board->is_cancelled || board->is_past_return)
		return;
	board->was_interrupted = true;
	/* NOLINTNEXTLINE(bugprone-signal-handler): it only writes to a descriptor */
	if (subprocess_interrupt())
		return;
	write_with_advice(STDERR_FILENO, "clusterctl: " CANCELLED, "\n");
	if (owes_json)
		write_with_advice(STDOUT_FILENO,
				  "{\"error\": {\"code\": \"wrong-state\", \"text\": \"" CANCELLED,
				  "\"}}\n");
	job_end(EXIT_FAILED);
	_exit(EXIT_FAILED);
}

static void die_of_signal(int number)
{
	board->was_interrupted = true;
	if (*board->advice)
		write_with_advice(STDERR_FILENO, "clusterctl: the command was interrupted", "\n");
	signal(number, SIG_DFL);
	raise(number);
}

static void catch_signals(void)
{
	signal(SIGHUP, SIG_IGN);
	signal(SIGPIPE, SIG_IGN);
	signal(JOB_CANCEL_SIGNAL, SIG_IGN);
	if (signal(SIGINT, die_of_signal) == SIG_IGN)
		signal(SIGINT, SIG_IGN);
	if (signal(SIGTERM, die_of_signal) == SIG_IGN)
		signal(SIGTERM, SIG_IGN);
}

/* ---- the job of this process ---- */

/* True: a byte has come. False: the reporter has closed its side, or is slow. */
static bool await_reporter(void)
{
	struct pollfd fd = { .fd = reporter_fd, .events = POLLIN };
	char byte;

	return reporter_fd >= 0 && poll(&fd, 1, REPORTER_MS) > 0 && read(reporter_fd, &byte, 1) > 0;
}

static void open_job(struct ctl *ctl, const char *vm)
{
	void *shared = mmap(NULL, sizeof(*board), PROT_READ | PROT_WRITE,
			    MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (shared == MAP_FAILED)
		return;
	board = shared;
	board->has_many = ctl->has_many;
	board->kind = ctl->call->command->job;
	board->key = adopted_key;
	snprintf(board->subject, sizeof(board->subject), "%s", ctl->has_many ? "several VMs" : vm);
	snprintf(board->step, sizeof(board->step), "starting");
	owes_json = cli_has(ctl->call, "json");
	has_progress_line = ctl->live;
	catch_signals();
	reporter_fd = job_reporter_start(board, ctl->socket);
	await_reporter();
	if (ctl->live && board->operation)
		ctl_say("This is operation %" PRId64 ". It continues if this terminal closes; "
			"Ctrl-C cancels it.", board->operation);
}

void job_begin(struct ctl *ctl, const char *vm)
{
	/* The daemon closes a connection that is idle for long. */
	ctl_disconnect(ctl);
	if (!board && ctl->call && ctl->call->command && ctl->call->command->job &&
	    !cli_has(ctl->call, "plan"))
		open_job(ctl, vm);
	if (!board)
		return;
	snprintf(present_vm, sizeof(present_vm), "%s", ctl->has_many ? vm : "");
	board->is_past_return = false;
	signal(JOB_CANCEL_SIGNAL, obey_cancel);
	obey_cancel(0);
}

void job_adopt(struct ctl *ctl, const char *vm, const char *key)
{
	adopted_key = key;
	job_begin(ctl, vm);
}

void job_step(uint64_t total, const char *format, ...)
{
	_cleanup_(freep) char *step = NULL;
	va_list args;

	if (!board)
		return;
	/* The last step may have been finished in spite of a cancel. */
	obey_cancel(0);
	va_start(args, format);
	step = mem_vprintf(format, args);
	va_end(args);
	snprintf(board->step, sizeof(board->step), "%s%s%s%s", step, *present_vm ? " (" : "",
		 present_vm, *present_vm ? ")" : "");
	board->done = 0;
	board->total = total;
	board->said[0] = '\0';
}

void job_progress(uint64_t done)
{
	if (board)
		board->done = done;
}

void job_advance(void *context, uint64_t bytes)
{
	if (board)
		board->done += bytes;
}

void job_no_return(void)
{
	if (!board || board->is_past_return)
		return;
	/* Even a handler that does nothing would interrupt a request to the daemon. */
	signal(JOB_CANCEL_SIGNAL, SIG_IGN);
	board->is_past_return = true;
	job_step(0, "finishing");
}

void job_advise(const char *advice)
{
	if (board)
		text_copy(board->advice, sizeof(board->advice), advice);
}

/* The end of the output says what to do, so the beginning gives way. */
static void append_line(char text[JOB_TEXT_SIZE], const char *line)
{
	size_t len = strlen(text);
	_cleanup_(freep) char *all =
		mem_printf("%s%s%s", text, !len ? "" : text[len - 1] == '.' ? " " : ". ", line);

	len = strlen(all);
	if (len < JOB_TEXT_SIZE)
		memcpy(text, all, len + 1);
	else
		snprintf(text, JOB_TEXT_SIZE, "...%s", all + len - JOB_TEXT_SIZE + sizeof("..."));
}

void job_hear(const char *line)
{
	if (board && !board->has_ended)
		append_line(board->said, line);
}

void job_summarize(const char *format, ...)
{
	_cleanup_(freep) char *line = NULL;
	va_list args;

	va_start(args, format);
	line = mem_vprintf(format, args);
	va_end(args);
	if (board && !board->has_ended)
		append_line(board->summary, line);
}

void job_note_interrupt(void)
{
	if (board)
		board->was_interrupted = true;
}

void job_defer_cancel(bool defers)
{
	sigset_t cancel;

	sigemptyset(&cancel);
	sigaddset(&cancel, JOB_CANCEL_SIGNAL);
	if (board)
		sigprocmask(defers ? SIG_BLOCK : SIG_UNBLOCK, &cancel, NULL);
}

bool job_is_listed(void)
{
	return board && board->operation;
}

int64_t job_operation(void)
{
	return board ? board->operation : 0;
}

bool job_has_begun(void)
{
	return board;
}

void job_end(int exit)
{
	if (!board || board->has_ended)
		return;
	signal(JOB_CANCEL_SIGNAL, SIG_IGN);
	/* NOLINTNEXTLINE(bugprone-signal-handler): it only reads a flag */
	if (subprocess_was_interrupted())
		board->was_interrupted = true;
	/* The present VM was finished in spite of the cancel, and the others were skipped. */
	if (board->has_many && exit == EXIT_FAILED)
		board->is_past_return = false;
	board->exit = exit;
	board->has_ended = true;
	shutdown(reporter_fd, SHUT_WR);
	while (await_reporter())
		continue;
}

/* ---- the jobs of others ---- */

char *job_describe_progress(const json_t *operation)
{
	const json_t *job = json_object_get(operation, "job");
	json_int_t done = field_number(job, "done"), total = field_number(job, "total");
	char size[TEXT_QUANTITY_SIZE];

	if (total <= 0 || done < 0)
		return mem_strdup(field_text(job, "step"));
	return mem_printf("%s, %d %% of %s", field_text(job, "step"),
			  done >= total ? 100 : (int)((double)done * 100 / (double)total),
			  text_format_bytes(size, (uint64_t)total));
}

void job_warn_of_running(struct ctl *ctl, const char *node)
{
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	json_auto_t *jobs = NULL;
	const json_t *job;
	size_t i;

	if (!ctl_ask_list(ctl, ctl_request("jobs"), &jobs, &error))
		return;
	json_array_foreach(jobs, i, job)
		if (!node || field_is(job, "node_name", node))
			ctl_warn("the %s of %s is running on %s, and cannot move. Before "
				 "you shut that node down, run clusterctl operation wait %"
				 JSON_INTEGER_FORMAT ", or cancel the operation.",
				 field_text(job, "kind"), field_text(job, "subject"),
				 field_text(job, "node_name"), field_number(job, "id"));
}
