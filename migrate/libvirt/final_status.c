/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/final_status.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <libxml/parser.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "file/file.h"

enum {
	READ_MAX = 64 << 10,  /* of what was written last; a guest's end is a few lines */
	RECORD_MAX = 1 << 20, /* it has the whole definition */
};

static const char logs[] = "/var/log/libvirt/qemu", records[] = "/run/libvirt/qemu";

void final_status_forget(struct final_status *mark)
{
	free(mark->log);
	free(mark->record);
	*mark = (struct final_status){ 0 };
}

void final_status_mark(struct final_status *mark, const char *name, pid_t pid)
{
	struct stat st;

	final_status_forget(mark);
	if (!name)
		return;
	mark->log = mem_printf("%s/%s.log", logs, name);
	mark->record = mem_printf("%s/%s.xml", records, name);
	mark->pid = pid;
	/* If there is no log, libvirt creates it with the first line. */
	if (stat(mark->log, &st) == 0)
		mark->from = (uint64_t)st.st_size;
	else if (errno != ENOENT)
		final_status_forget(mark);
}

/* libvirt's lines begin with the time, 2026-01-31 10:20:30.123+0000: , QEMU's lines do not. */
static const char *skip_time(const char *line, size_t len)
{
	static const char form[] = "0000-00-00 00:00:00.000+0000: ";
	size_t n = 0;

	while (form[n] && n < len &&
	       (form[n] == '0' ? line[n] >= '0' && line[n] <= '9' : line[n] == form[n]))
		n++;
	return form[n] ? NULL : line + n;
}

static bool begins_with(const char *at, const char *end, const char *with)
{
	size_t len = strlen(with);

	return (size_t)(end - at) >= len && memcmp(at, with, len) == 0;
}

/*
 * Where libvirtd was killed in the midst of it, the next one says once more that it ended it, for
 * another reason. If the guest was started again, the earlier lines are about an earlier life.
 */
bool final_status_says_migrated(const char *log, size_t len)
{
	const char *end = log + len, *line = log, *next;
	bool migrated = false;

	while (line < end && (next = memchr(line, '\n', (size_t)(end - line)))) {
		const char *said = skip_time(line, (size_t)(next - line));

		if (said && begins_with(said, next + 1, "shutting down, reason=migrated\n"))
			migrated = true;
		else if (said && begins_with(said, next, "starting up"))
			migrated = false;
		line = next + 1;
	}
	return migrated;
}

static bool is_attribute(xmlNode *node, const char *name, const char *value)
{
	xmlChar *found = xmlGetNoNsProp(node, (const xmlChar *)name);
	bool is = found && strcmp((const char *)found, value) == 0;

	xmlFree(found);
	return is;
}

/* <domstatus pid='1234' …><job async='migration out' phase='confirm3' …/>…<domain …> */
bool final_status_says_confirmed(const char *record, size_t len, pid_t pid)
{
	_cleanup_(freep) char *wanted = mem_printf("%d", (int)pid);
	xmlDoc *doc = xmlReadMemory(record, (int)len, NULL, NULL,
				    XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
	xmlNode *root = doc ? xmlDocGetRootElement(doc) : NULL;
	bool confirmed = false;

	if (root && is_attribute(root, "pid", wanted)) {
		for (xmlNode *node = root->children; node; node = node->next)
			confirmed |= node->type == XML_ELEMENT_NODE &&
				     strcmp((const char *)node->name, "job") == 0 &&
				     is_attribute(node, "async", "migration out") &&
				     is_attribute(node, "phase", "confirm3");
	}
	xmlFreeDoc(doc);
	return confirmed;
}

/* The last of what a file has behind that place, max at most; 0: nothing. NULL: no such file. */
static char *read_end(const char *path, uint64_t from, size_t max, size_t *ret_len)
{
	_cleanup_(closep) int fd = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	uint64_t size;
	struct stat st;
	char *text;
	ssize_t n;

	if (fd < 0 || fstat(fd, &st) < 0)
		return NULL;
	size = (uint64_t)st.st_size;
	/* It was rotated: all of it is new. */
	if (size < from)
		from = 0;
	if (size > from + max)
		from = size - max;
	text = mem_new_array(char, max);
	n = pread(fd, text, max, (off_t)from);
	*ret_len = n > 0 ? (size_t)n : 0;
	return text;
}

bool final_status_is_migrated(const struct final_status *mark)
{
	size_t log_len = 0, record_len = 0;
	_cleanup_(freep) char *log = read_end(mark->log, mark->from, READ_MAX, &log_len);
	_cleanup_(freep) char *record = read_end(mark->record, 0, RECORD_MAX, &record_len);

	return (log && final_status_says_migrated(log, log_len)) ||
	       (record && final_status_says_confirmed(record, record_len, mark->pid));
}
