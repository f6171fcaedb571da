/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/departure.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "migrate/libvirt/qemu_process.h"

/* A note has these lines; the last one is added when the guest has handed over. */
enum { LINE_ID, LINE_PID, LINE_FROM, LINE_LOG, LINE_RECORD, LINE_RESULT, LINES };

#define CONFIRMED "handed over"

DEFINE_CLEANUP(DIR *, closedir);

const char *departure_notes = "/run/clusterd-departures";

struct note {
	char text[2 * PATH_MAX + 100];
	char *lines[LINES]; /* within text; NULL: the note ends before */
};

static char *path_of(const char *uuid)
{
	return mem_printf("%s/%s", departure_notes, uuid);
}

/* A line without its end does not count. */
static void read_note(const char *uuid, struct note *ret)
{
	_cleanup_(freep) char *path = path_of(uuid);
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	char *line = ret->text, *end;
	ssize_t n;

	*ret = (struct note){ 0 };
	if (fd < 0)
		return;
	n = read(fd, ret->text, sizeof(ret->text) - 1);
	close(fd);
	ret->text[n > 0 ? n : 0] = '\0';
	for (size_t i = 0; i < LINES && (end = strchr(line, '\n')); i++) {
		*end = '\0';
		ret->lines[i] = line;
		line = end + 1;
	}
}

/* False: it failed, and errno says why. */
static bool write_note(const char *uuid, int flags, const char *text)
{
	_cleanup_(freep) char *path = path_of(uuid);
	int fd = open(path, O_WRONLY | O_CLOEXEC | flags, 0600);
	bool whole = fd >= 0 && write(fd, text, strlen(text)) == (ssize_t)strlen(text);

	if (fd >= 0)
		close(fd);
	return whole;
}

void departure_forget(const char *uuid)
{
	_cleanup_(freep) char *path = path_of(uuid);

	unlink(path);
}

void departure_begin(const char *uuid, int libvirt_id, const struct final_status *mark)
{
	_cleanup_(freep) char *text = NULL;

	departure_forget(uuid);
	if (!mark->log)
		return;
	text = mem_printf("%d\n%d\n%" PRIu64 "\n%s\n%s\n", libvirt_id, (int)mark->pid, mark->from,
			  mark->log, mark->record);
	mkdir(departure_notes, 0700);
	if (!write_note(uuid, O_CREAT | O_EXCL, text))
		fprintf(stderr, "departure not-noted uuid=%s reason=\"%m\"\n", uuid);
}

void departure_confirm(const char *uuid)
{
	write_note(uuid, O_APPEND, CONFIRMED "\n");
}

static bool line_is(const char *line, int number)
{
	uint64_t value;

	return line && text_parse_uint(line, 0, INT_MAX, &value) == 0 && (int)value == number;
}

/* libvirt counts its ids from 1 again if it restarts without guests, so the process counts, too. */
void departure_seen(const char *uuid, int libvirt_id)
{
	struct note note;
	pid_t pid;

	read_note(uuid, &note);
	if (note.lines[LINE_ID] &&
	    (!line_is(note.lines[LINE_ID], libvirt_id) ||
	     (qemu_process_find(uuid, &pid) == 0 && !line_is(note.lines[LINE_PID], (int)pid))))
		departure_forget(uuid);
}

static void thaw_noted(const char *uuid)
{
	struct note note;
	uint64_t noted;
	pid_t pid;

	read_note(uuid, &note);
	if (!note.lines[LINE_PID] || text_parse_uint(note.lines[LINE_PID], 1, INT_MAX, &noted) < 0)
		return;
	/* Most notes are of guests that have left, and need no search of /proc. */
	if (kill((pid_t)noted, 0) == 0 && qemu_process_find(uuid, &pid) == 0 && pid == (pid_t)noted)
		kill(pid, SIGCONT);
}

void departure_thaw_all(void)
{
	_cleanup_(closedirp) DIR *dir = opendir(departure_notes);
	const struct dirent *entry;

	while (dir && (entry = readdir(dir)))
		thaw_noted(entry->d_name);
}

bool departure_is_confirmed(const char *uuid)
{
	struct final_status mark = { 0 };
	struct note note;
	uint64_t pid;

	read_note(uuid, &note);
	if (note.lines[LINE_RESULT] && strcmp(note.lines[LINE_RESULT], CONFIRMED) == 0)
		return true;
	if (!note.lines[LINE_RECORD] ||
	    text_parse_uint(note.lines[LINE_PID], 1, INT_MAX, &pid) < 0 ||
	    text_parse_uint(note.lines[LINE_FROM], 0, INT64_MAX, &mark.from) < 0)
		return false;
	mark.log = note.lines[LINE_LOG];
	mark.record = note.lines[LINE_RECORD];
	mark.pid = (pid_t)pid;
	return final_status_is_migrated(&mark);
}
