/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/import/warm/reader.h"

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"

#include <errno.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum { ANSWER_MAX = 8 * 1024 * 1024, BANNER_LINES_MAX = 1000 };

static const char *const program_lines[] = {
#include "clusterctl/import/warm/reader.py.h"
};

struct warm_reader {
	pid_t pid;
	FILE *stream; /* a socket, which is its stdin and stdout */
	int errors;   /* a file, which is its stderr */
};

/* The last line is the cause, of ssh as of Python. */
static bool reader_explain_end(const struct warm_reader *reader, struct buf *why)
{
	char text[1024];
	off_t size = lseek(reader->errors, 0, SEEK_END), room = sizeof(text) - 1;
	ssize_t n = pread(reader->errors, text, (size_t)room, size > room ? size - room : 0);
	const char *line;

	while (n > 0 && (text[n - 1] == '\n' || text[n - 1] == '\r'))
		n--;
	text[n > 0 ? n : 0] = '\0';
	for (char *at = text; *at; at++)
		if (*at != '\n' && (*at < ' ' || *at > '~'))
			*at = '?';
	line = strrchr(text, '\n');
	buf_printf(why, "the connection was closed%s%s", *text ? ": " : "", line ? line + 1 : text);
	return false;
}

static bool reader_write(struct warm_reader *reader, const char *text, struct buf *why)
{
	for (size_t left = strlen(text); left;) {
		ssize_t n = send(fileno(reader->stream), text, left, MSG_NOSIGNAL);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return reader_explain_end(reader, why);
		text += n;
		left -= (size_t)n;
	}
	return true;
}

static bool reader_read_line(struct warm_reader *reader, struct buf *line, struct buf *why)
{
	int byte;

	buf_reset(line);
	while ((byte = getc(reader->stream)) != '\n') {
		if (byte == EOF)
			return reader_explain_end(reader, why);
		if (line->len == ANSWER_MAX) {
			buf_append_str(why, "the reply from the source host is too long");
			return false;
		}
		buf_append_byte(line, (uint8_t)byte);
	}
	return true;
}

static int reader_spawn(struct warm_reader *reader, const struct argv *words)
{
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attributes;
	sigset_t hang_up;
	int ends[2], r;

	reader->errors = memfd_create("errors", MFD_CLOEXEC);
	if (reader->errors < 0 || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return -errno;
	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_adddup2(&actions, ends[1], STDIN_FILENO);
	posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
	posix_spawn_file_actions_adddup2(&actions, reader->errors, STDERR_FILENO);
	/* ssh shares the terminal, to ask for a password, and must outlive it as the job does. */
	sigemptyset(&hang_up);
	sigaddset(&hang_up, SIGHUP);
	posix_spawnattr_init(&attributes);
	posix_spawnattr_setsigmask(&attributes, &hang_up);
	posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
	r = posix_spawnp(&reader->pid, words->items[0], &actions, &attributes, argv_items(words),
			 environ);
	posix_spawnattr_destroy(&attributes);
	posix_spawn_file_actions_destroy(&actions);
	close(ends[1]);
	reader->stream = r == 0 ? fdopen(ends[0], "r") : NULL;
	if (reader->stream)
		return 0;
	close(ends[0]);
	return r ? -r : -ENOMEM;
}

/* The login scripts there may write before the reader does. */
static bool reader_await_greeting(struct warm_reader *reader, struct buf *why)
{
	_cleanup_(buf_free) struct buf line = { 0 };

	for (int i = 0; i < BANNER_LINES_MAX; i++) {
		if (!reader_read_line(reader, &line, why))
			return false;
		if (strcmp(buf_str(&line), "clusterd-warm") == 0)
			return true;
	}
	buf_append_str(why, "something other than python3 responded on the source host");
	return false;
}

bool warm_reader_start(const struct warm_source *source, struct warm_reader **ret, struct buf *why)
{
	struct warm_reader *reader = mem_new(struct warm_reader);
	_cleanup_(buf_free) struct buf program = { 0 };
	_cleanup_(argv_free) struct argv words = { 0 };
	_cleanup_(freep) char *line = NULL;
	int r;

	for (size_t i = 0; i < ARRAY_SIZE(program_lines); i++)
		buf_printf(&program, "%s\n", program_lines[i]);
	line = mem_printf("import sys; exec(sys.stdin.buffer.read(%zu))", program.len);
	warm_source_add_python(source, line, &words);
	r = reader_spawn(reader, &words);
	if (r < 0)
		buf_printf(why, "%s cannot be run here: %s", words.items[0], strerror(-r));
	if (r < 0 || !reader_write(reader, buf_str(&program), why) ||
	    !reader_await_greeting(reader, why)) {
		warm_reader_stop(reader);
		return false;
	}
	*ret = reader;
	return true;
}

void warm_reader_stop(struct warm_reader *reader)
{
	if (!reader)
		return;
	if (reader->stream) {
		fclose(reader->stream);
		waitpid(reader->pid, NULL, 0);
	}
	if (reader->errors >= 0)
		close(reader->errors);
	free(reader);
}

bool warm_reader_send(struct warm_reader *reader, json_t *request, struct buf *why)
{
	_cleanup_(freep) char *text = json_dumps(request, JSON_COMPACT);

	json_decref(request);
	if (text)
		return reader_write(reader, text, why) && reader_write(reader, "\n", why);
	buf_append_str(why, "a name is not UTF-8 text");
	return false;
}

static bool reader_read_bytes(struct warm_reader *reader, json_int_t n, struct buf *data,
			      struct buf *why)
{
	if (n < 0 || n > (data ? WARM_BLOCKS_MAX : 0)) {
		buf_append_str(why, "the reply from the source host is too long");
		return false;
	}
	if (!data)
		return true;
	buf_reset(data);
	if (fread(buf_reserve(data, (size_t)n), 1, (size_t)n, reader->stream) != (size_t)n)
		return reader_explain_end(reader, why);
	data->len = (size_t)n;
	return true;
}

bool warm_reader_receive(struct warm_reader *reader, json_t **ret, struct buf *data,
			 struct buf *why)
{
	_cleanup_(buf_free) struct buf line = { 0 };
	json_t *answer;

	if (!reader_read_line(reader, &line, why))
		return false;
	answer = json_loads(buf_str(&line), 0, NULL);
	if (!json_is_object(answer)) {
		buf_append_str(why, "the reply from the source host cannot be parsed");
	} else if (json_object_get(answer, "error")) {
		buf_append_str(why, field_text(answer, "error"));
	} else if (reader_read_bytes(reader, field_number(answer, "bytes"), data, why)) {
		*ret = answer;
		return true;
	}
	json_decref(answer);
	return false;
}

bool warm_reader_ask(struct warm_reader *reader, json_t *request, json_t **ret, struct buf *why)
{
	json_t *answer = NULL;

	if (!warm_reader_send(reader, request, why) ||
	    !warm_reader_receive(reader, &answer, NULL, why))
		return false;
	if (ret)
		*ret = answer;
	else
		json_decref(answer);
	return true;
}
