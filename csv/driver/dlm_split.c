/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/driver/dlm_split.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "process/clock.h"
#include "process/run.h"

enum { CONF_MAX = 64 * 1024, STATUS_MAX = 64 * 1024 };

static const char conf_path[] = "/etc/corosync/corosync.conf";

/* ---------------------------------------------------------------- corosync.conf */

/* The number behind "KEY:" in a line; 0: there is none. */
static unsigned line_number_after(const char *line, const char *key)
{
	size_t len = strlen(key);
	unsigned number = 0;

	line += strspn(line, " \t");
	if (strncmp(line, key, len) != 0)
		return 0;
	line += len + strspn(line + len, " \t");
	return *line == ':' && sscanf(line + 1, "%u", &number) == 1 ? number : 0;
}

bool dlm_is_for_two(const char *conf)
{
	unsigned nodes = 0, two_node = 0;

	for (const char *line = conf; line; line = strchr(line, '\n')) {
		line += *line == '\n';
		nodes += line_number_after(line, "nodeid") > 0;
		if (line_number_after(line, "two_node"))
			two_node = line_number_after(line, "two_node");
	}
	return nodes == 2 && two_node == 1;
}

static bool read_conf(bool *ret_for_two, time_t *ret_changed_s)
{
	_cleanup_(freep) char *text = mem_new_array(char, CONF_MAX);
	FILE *file = fopen(conf_path, "re");
	struct stat st;
	size_t n;

	if (!file)
		return false;
	n = fread(text, 1, CONF_MAX - 1, file);
	text[n] = '\0';
	*ret_changed_s = fstat(fileno(file), &st) == 0 ? st.st_mtime : 0;
	fclose(file);
	*ret_for_two = dlm_is_for_two(text);
	return true;
}

/* ---------------------------------------------------------------- which dlm_controld it is */

/* The process that listens on dlm_tool's socket; 0: there is none. */
static pid_t daemon_pid(void)
{
	static const char name[] = "\0dlmc_query_sock";
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	struct ucred peer = { 0 };
	socklen_t size = sizeof(peer);

	if (fd < 0)
		return 0;
	memcpy(address.sun_path, name, sizeof(name) - 1);
	if (connect(fd, (struct sockaddr *)&address,
		    offsetof(struct sockaddr_un, sun_path) + sizeof(name) - 1) < 0 ||
	    getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) < 0)
		peer.pid = 0;
	close(fd);
	return peer.pid;
}

/*
 * The start of a process by the wall clock; 0: not known. In proc(5) starttime is the 22nd field.
 */
static time_t began_s(pid_t pid)
{
	_cleanup_(freep) char *path = mem_printf("/proc/%d/stat", (int)pid);
	long ticks_s = sysconf(_SC_CLK_TCK);
	unsigned long long ticks = 0;
	char text[1024] = "";
	const char *at = text;
	FILE *file = fopen(path, "re");

	if (!file)
		return 0;
	text[fread(text, 1, sizeof(text) - 1, file)] = '\0';
	fclose(file);
	/* The program's name may have blanks in it. */
	at = strrchr(text, ')');
	for (int field = 2; at && field < 22; field++)
		at = strchr(at + 1, ' ');
	if (!at || ticks_s <= 0 || sscanf(at, " %llu", &ticks) != 1)
		return 0;
	return (time_t)(clock_wall_ms() / 1000 - clock_ms() / 1000 +
			ticks / (unsigned long long)ticks_s);
}

/* The choice that the daemon with that pid made when it started; -1: not noted. */
static int read_note(const char *path, pid_t pid)
{
	FILE *file = fopen(path, "re");
	int noted_pid = 0, for_two = 0, n;

	if (!file)
		return -1;
	n = fscanf(file, "%d %d", &noted_pid, &for_two);
	fclose(file);
	return n == 2 && noted_pid == (int)pid ? for_two : -1;
}

static void write_note(const char *path, pid_t pid, bool for_two)
{
	FILE *file = fopen(path, "we");

	if (!file)
		return;
	fprintf(file, "%d %d\n", (int)pid, for_two);
	fclose(file);
}

bool dlm_is_outdated(const char *run_dir)
{
	_cleanup_(freep) char *path = run_dir ? mem_printf("%s/dlm-ring", run_dir) : NULL;
	pid_t pid = path ? daemon_pid() : 0;
	time_t changed_s = 0;
	bool for_two = false;
	int noted;

	if (!pid || !read_conf(&for_two, &changed_s))
		return false;
	noted = read_note(path, pid);
	/* A change after the start does not tell what the file said before. */
	if (noted < 0 && changed_s < began_s(pid))
		write_note(path, pid, for_two);
	return noted >= 0 && noted != for_two;
}

/* ---------------------------------------------------------------- nodes that were apart */

char *dlm_ask_status(uint64_t limit_ms)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv argv = { 0 };
	struct run run = { .argv = &argv, .output_max = STATUS_MAX };

	argv_add_all(&argv, "/usr/sbin/dlm_tool", "status", "-v", NULL);
	if (run_program(&run, NULL, 0, limit_ms, &result) < 0 || !result.exited)
		return mem_strdup("");
	return buf_steal_str(&result.output);
}

/* Whether the text of one node, between from and to, has that line. */
static bool section_has(const char *from, const char *to, const char *line)
{
	const char *at = strstr(from, line);

	return at && at < to;
}

struct dlm_split dlm_read_split(const char *status)
{
	uint32_t first_with = UINT32_MAX, first_against = UINT32_MAX;
	static const char head[] = "\nnodeid ";
	struct dlm_split split = { 0 };
	size_t with = 0, against = 0;
	const char *at = strstr(status, head);

	while (at) {
		const char *next = strstr(at + 1, head), *end = next ? next : at + strlen(at);
		uint32_t node = 0;

		if (sscanf(at + strlen(head), "%" SCNu32, &node) == 1 &&
		    section_has(at, end, " member=1\n")) {
			bool is_against = section_has(at, end, " need_fencing=1\n");
			uint32_t *first = is_against ? &first_against : &first_with;

			*(is_against ? &against : &with) += 1;
			*first = node < *first ? node : *first;
		}
		at = next;
	}
	if (!against)
		return split;
	split.waits_for = first_against;
	split.gives_way = against > with || (against == with && first_against < first_with);
	return split;
}

static bool node_has(const char *status, uint32_t node, const char *line)
{
	_cleanup_(freep) char *head = mem_printf("\nnodeid %" PRIu32 "\n", node);
	const char *at = strstr(status, head), *next = at ? strstr(at + 1, "\nnodeid ") : NULL;

	return at && section_has(at, next ? next : at + strlen(at), line);
}

bool dlm_has_member(const char *status, uint32_t node)
{
	return node_has(status, node, " member=1\n");
}

bool dlm_has_split_member(const char *status, uint32_t node)
{
	return dlm_has_member(status, node) && node_has(status, node, " need_fencing=1\n");
}
