/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/cli/subprocess.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/cli/table.h"
#include "process/clock.h"
#include "process/run.h"
#include "wire/limits.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

enum { GRACE_MS = 5000 }; /* between SIGTERM and SIGKILL */
enum { SILENCE_MS = 5 * 60 * 1000, LOOK_MS = 200, WATCH_MS = 20 };
enum { LAST_WORDS_MAX = 4096, CAUSE_MAX = 300 }; /* of a tool that talks */

/* ---- signals ---- */

static const int held[] = { SIGINT, SIGTERM, SIGHUP };
static struct sigaction before[ARRAY_SIZE(held)];
static int interruption; /* a descriptor that is readable after it; 0: signals are not held */
static unsigned holders;

static void subprocess_on_signal(int signal)
{
	int error = errno;

	eventfd_write(interruption, 1);
	errno = error;
}

bool subprocess_interrupt(void)
{
	if (interruption > 0)
		subprocess_on_signal(0);
	return interruption > 0;
}

void subprocess_hold_signals(void)
{
	struct sigaction action = { .sa_handler = subprocess_on_signal };

	if (holders++)
		return;
	interruption = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	sigemptyset(&action.sa_mask);
	for (size_t i = 0; i < ARRAY_SIZE(held); i++) {
		sigaction(held[i], &action, &before[i]);
		/* Under nohup and in a job, clusterctl must survive the closing of its terminal. */
		if (before[i].sa_handler == SIG_IGN)
			sigaction(held[i], &before[i], NULL);
	}
}

static bool was_interrupted;

bool subprocess_was_interrupted(void)
{
	return was_interrupted;
}

void subprocess_let_signals(void)
{
	was_interrupted = subprocess_interrupted();
	if (--holders)
		return;
	for (size_t i = 0; i < ARRAY_SIZE(held); i++)
		sigaction(held[i], &before[i], NULL);
	close(interruption);
	interruption = 0;
}

bool subprocess_interrupted(void)
{
	struct pollfd fd = { .fd = interruption, .events = POLLIN };

	return interruption > 0 && poll(&fd, 1, 0) > 0;
}

/* ---- running ---- */

/* A tool that wrote to the terminal itself would fail when that closes. */
static void pass_on(void *context, const char *text)
{
	struct buf *last = context;

	fputs(text, stderr);
	buf_append_str(last, text);
	if (last->len > LAST_WORDS_MAX) {
		_cleanup_(freep) char *all = buf_steal_str(last);

		buf_append_str(last, all + strlen(all) - LAST_WORDS_MAX);
	}
}

int subprocess_run(struct subprocess *tool)
{
	const struct subprocess_limits *limits = &tool->limits;
	_cleanup_(buf_free) struct buf last = { 0 };
	const struct run run = {
		.argv = &tool->words,
		.output_max = TOOL_TEXT_MAX,
		.errors_max = TOOL_TEXT_MAX,
		.memory_bytes = limits->memory_bytes,
		.cpu_s = limits->cpu_s,
		.stop_fds = { interruption },
		.term_ms = GRACE_MS,
		.keeps_environment = true,
		.is_private = true,
		/* A tool that talks has children, and ends them on SIGTERM. */
		.death_signal = tool->talks ? SIGTERM : SIGKILL,
		.directory = tool->directory,
		.joins_errors = tool->talks,
		.heard = tool->talks ? pass_on : tool->heard,
		.context = tool->talks ? &last : tool->context,
	};
	struct run_result result;
	struct running *running;
	int r = run_start(&run, &running);

	if (r < 0)
		return r;
	while (tool->may_go_on && !run_has_ended(running) && !subprocess_interrupted()) {
		if (!tool->may_go_on(tool->context)) {
			run_drop(running);
			return -ECANCELED;
		}
		poll(NULL, 0, WATCH_MS);
	}
	r = run_finish(running, NULL, 0, limits->time_ms ?: RUN_FOREVER, &result);
	if (r < 0)
		return r;
	buf_free(&tool->out);
	buf_free(&tool->err);
	tool->out = result.output;
	tool->err = result.errors;
	buf_append_str(&tool->err, buf_str(&last));
	tool->status = result.exited ? result.status : -1;
	if (result.timed_out)
		return subprocess_interrupted() ? -EINTR : -ETIMEDOUT;
	return tool->status ? -ECHILD : 0;
}

ssize_t subprocess_read(int stream, uint8_t *piece, size_t size)
{
	uint64_t heard_ms = clock_ms();
	size_t len = 0;

	while (len < size) {
		ssize_t n;

		if (subprocess_interrupted())
			return -ECANCELED;
		if (clock_ms() > heard_ms + SILENCE_MS)
			return -ETIMEDOUT;
		if (poll(&(struct pollfd){ .fd = stream, .events = POLLIN }, 1, LOOK_MS) <= 0)
			continue;
		n = read(stream, piece + len, size - len);
		if (n == 0)
			break;
		if (n < 0 && errno != EINTR && errno != EAGAIN)
			return -errno;
		len += n > 0 ? (size_t)n : 0;
		heard_ms = clock_ms();
	}
	return (ssize_t)len;
}

void subprocess_free(struct subprocess *tool)
{
	argv_free(&tool->words);
	buf_free(&tool->out);
	buf_free(&tool->err);
}

char *subprocess_why(const struct subprocess *tool, int error)
{
	const char *name = tool->words.items[0], *said = buf_str(&tool->err);
	char time[TEXT_QUANTITY_SIZE];
	_cleanup_(freep) char *line = NULL;

	if (error == -ENOENT)
		return mem_printf("%s is not installed on this machine", name);
	if (error == -ETIMEDOUT)
		return mem_printf("%s did not finish within %s", name,
				  text_format_ms(time, tool->limits.time_ms));
	if (error == -EINTR)
		return mem_strdup("it was interrupted");
	if (error != -ECHILD)
		return mem_printf("%s cannot be run: %s", name, strerror(-error));
	/* The terminal with its output may be gone. */
	if (tool->talks && strstr(said, "error: ")) {
		said = strstr(said, "error: ") + strlen("error: ");
		line = mem_printf("%s failed: %.*s", name, (int)wire_text_fit(said, CAUSE_MAX),
				  said);
		if (strstr(line, "\n\n"))
			*strstr(line, "\n\n") = '\0';
		return table_clean(line);
	}
	if (tool->talks)
		return mem_printf("%s failed; see its output above", name);
	/* The first line is the cause, and begins with the program's name. */
	line = mem_printf("%.*s", (int)strcspn(said, "\n"), said);
	if (!*line)
		return mem_printf("%s failed with no error message%s", name,
				  tool->limits.memory_bytes ? "; it may have exceeded the memory "
							      "or time limit for processing an "
							      "image"
							    : "");
	return table_clean(line);
}

bool subprocess_is_there(const char *name)
{
	const char *path = getenv("PATH");

	for (path = path ? path : "/usr/bin:/bin"; *path; path += *path == ':') {
		size_t len = strcspn(path, ":");
		_cleanup_(freep) char *file = mem_printf("%.*s/%s", (int)len, path, name);

		if (access(file, X_OK) == 0)
			return true;
		path += len;
	}
	return false;
}
