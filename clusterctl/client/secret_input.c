/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/client/secret_input.h"

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/user_input.h"
#include "clusterctl/cli/parse.h"
#include "clusterctl/client/session.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

/* Whether a line is KEY=VALUE with a key of letters, digits, '_' and '-'. */
static bool valid_line(const char *line, size_t len)
{
	size_t key = 0;

	while (key < len &&
	       (isalnum((unsigned char)line[key]) || line[key] == '_' || line[key] == '-'))
		key++;
	return key > 0 && key < len && line[key] == '=' && !memchr(line, '\0', len);
}

/* Empties the lines that have only blanks, so that whoever reads them later need not know these. */
static size_t empty_blank_lines(char *text, size_t len)
{
	size_t to = 0;

	for (size_t from = 0; from < len; from++) {
		size_t end = from + strspn(text + from, " \t");

		if ((to == 0 || text[to - 1] == '\n') && (end == len || text[end] == '\n'))
			from = end;
		if (from < len)
			text[to++] = text[from];
	}
	memset(text + to, 0, len - to);
	return to;
}

static int check_lines(struct buf *lines, unsigned *ret_line)
{
	unsigned number = 0;
	bool any = false;

	if (lines->len && lines->data[lines->len - 1] != '\n')
		buf_append_byte(lines, '\n');
	for (const char *at = buf_str(lines), *end; (end = strchr(at, '\n')); at = end + 1) {
		number++;
		if (end == at)
			continue;
		any = true;
		if (!valid_line(at, (size_t)(end - at))) {
			*ret_line = number;
			return -EINVAL;
		}
	}
	if (strlen(buf_str(lines)) != lines->len) {
		*ret_line = number + 1;
		return -EINVAL;
	}
	return any ? 0 : -ENODATA;
}

int secret_read(int fd, struct buf *ret_lines, unsigned *ret_line)
{
	/* All the room at once: a buf that grows leaves copies behind in freed memory. */
	_cleanup_(secret_wipe) struct buf lines = { 0 };
	int r;

	buf_reserve(&lines, SECRET_MAX + 2);
	for (;;) {
		ssize_t n = read(fd, lines.data + lines.len, SECRET_MAX + 1 - lines.len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return -errno;
		if (n == 0)
			break;
		lines.len += (size_t)n;
		if (lines.len > SECRET_MAX)
			return -E2BIG;
	}
	if (lines.len >= 2 && (memcmp(lines.data, "\xff\xfe", 2) == 0 ||
			       memcmp(lines.data, "\xfe\xff", 2) == 0))
		return -EILSEQ;
	lines.len = input_file((char *)lines.data, lines.len);
	lines.data[lines.len] = '\0';
	lines.len = empty_blank_lines((char *)lines.data, lines.len);
	r = check_lines(&lines, ret_line);
	if (r < 0)
		return r;
	*ret_lines = lines;
	lines = (struct buf){ 0 };
	return 0;
}

static int secret_read_line(int fd, struct buf *line)
{
	for (;;) {
		char c;
		ssize_t n = read(fd, &c, 1);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return -errno;
		if (n == 0 || c == '\n')
			return 0;
		if (line->len >= SECRET_MAX)
			return -E2BIG;
		buf_append_byte(line, (uint8_t)c);
	}
}

int secret_ask(const char *question, struct buf *ret_lines)
{
	static const char key[] = "password=";
	_cleanup_(secret_wipe) struct buf line = { 0 };
	struct termios echoing, quiet;
	int fd, r;

	fd = open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY);
	if (fd < 0)
		return -ENOTTY;
	if (tcgetattr(fd, &echoing) < 0) {
		close(fd);
		return -ENOTTY;
	}
	buf_reserve(&line, SECRET_MAX + sizeof(key) + 1);
	buf_append_str(&line, key);
	quiet = echoing;
	quiet.c_lflag &= ~(tcflag_t)ECHO;
	/* Signals are off as well: a Ctrl-C here would leave the terminal without echo. */
	quiet.c_lflag &= ~(tcflag_t)ISIG;
	tcsetattr(fd, TCSAFLUSH, &quiet);
	dprintf(fd, "%s", question);
	r = secret_read_line(fd, &line);
	tcsetattr(fd, TCSAFLUSH, &echoing);
	dprintf(fd, "\n");
	close(fd);
	if (r == 0 && line.len == strlen(key))
		r = -ENODATA;
	if (r == 0 && memchr(line.data, 3, line.len))
		r = -EINTR;
	if (r < 0)
		return r;
	buf_append_byte(&line, '\n');
	*ret_lines = line;
	line = (struct buf){ 0 };
	return 0;
}

static bool read_stdin(struct buf *secret, struct ctl_error *ret_error)
{
	unsigned line = 0;
	int r = secret_read(STDIN_FILENO, secret, &line);

	if (r == 0)
		return true;
	if (r == -EINVAL)
		*ret_error = ctl_error_make(EXIT_USAGE, "invalid",
					    "line %u of stdin is not of the form KEY=VALUE: for a "
					    "password write password=…",
					    line);
	else if (r == -E2BIG)
		*ret_error = ctl_error_make(EXIT_USAGE, "invalid",
					    "the secrets on stdin are too large: the limit is %d "
					    "bytes", SECRET_MAX);
	else
		*ret_error = ctl_error_make(EXIT_USAGE, "invalid", "no secret on stdin: %s",
					    r == -ENODATA  ? "the input is empty"
					    : r == -EILSEQ ? "the input is UTF-16, as saved by "
							     "Windows; convert it to UTF-8"
							   : strerror(-r));
	return false;
}

static bool ask_terminal(const char *name, struct buf *secret, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *question = mem_printf("Password for %s: ", name);
	int r = secret_ask(question, secret);

	if (r == 0)
		return true;
	*ret_error =
		ctl_error_make(EXIT_USAGE, "invalid", "no password: %s",
			       r == -ENOTTY ? "cannot prompt without a terminal; use --secret-stdin"
			       : r == -ENODATA ? "nothing was typed"
			       : r == -E2BIG   ? "the input is too long"
			       : r == -EINTR   ? "interrupted"
					       : strerror(-r));
	return false;
}

bool secret_get(const struct cli_call *call, const char *name, struct buf *secret,
		struct ctl_error *ret_error)
{
	bool from_stdin = cli_has(call, "secret-stdin"), ask = cli_has(call, "ask-secret");

	if (from_stdin && ask) {
		*ret_error = ctl_error_make(EXIT_USAGE, "invalid",
					    "--secret-stdin and --ask-secret cannot be used "
					    "together");
		return false;
	}
	if (from_stdin)
		return read_stdin(secret, ret_error);
	return !ask || ask_terminal(name, secret, ret_error);
}

void secret_wipe(struct buf *lines)
{
	if (lines->data)
		explicit_bzero(lines->data, lines->cap);
	buf_free(lines);
}
