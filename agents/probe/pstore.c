/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/probe/pstore.h"

#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "validate/probe/files.h"
#include "validate/probe/probe.h"

enum {
	RECORDS_MAX = 256,
	/* The parts of a log are saved within this time, and the first one has its end. */
	SAVING_S = 60,
	PARTS_MAX = 8,
	/* The uptime is not corrected by NTP, so it may be wrong by this part of it. */
	DRIFT_DIVISOR = 100,
};

/* One file, which begins like "Panic#2 Part1". */
struct record {
	char *text;
	const char *body;
	int64_t saved_s;
	bool is_panic;
	unsigned long count, part;
};

struct records {
	struct record items[RECORDS_MAX];
	size_t n;
	bool has_unread;
};

static bool parse_head(struct record *record)
{
	char *at = strchr(record->text, '#');

	record->is_panic = strncmp(record->text, "Panic#", strlen("Panic#")) == 0;
	if (!record->is_panic && strncmp(record->text, "Oops#", strlen("Oops#")) != 0)
		return false;
	record->count = strtoul(at + 1, &at, 10);
	if (strncmp(at, " Part", strlen(" Part")) != 0)
		return false;
	record->part = strtoul(at + strlen(" Part"), &at, 10);
	record->body = at;
	return true;
}

static void add_file(struct records *records, const char *path, const Wire__Inquiry *inquiry)
{
	struct record record = { 0 };
	struct stat st;

	if (lstat(path, &st) < 0 || !S_ISREG(st.st_mode) ||
	    st.st_mtime < (int64_t)(inquiry->booted_ms / 1000))
		return;
	record.saved_s = st.st_mtime;
	record.text = records->n < RECORDS_MAX ? file_text("", path) : NULL;
	if (record.text && parse_head(&record)) {
		records->items[records->n++] = record;
		return;
	}
	/* The kernel leaves a record compressed if it cannot unpack it. */
	records->has_unread |= !record.text || strstr(path, ".enc.z");
	free(record.text);
}

/* Lines begin like "<0>[ 1234.567890] ". */
static int64_t last_uptime_s(const char *text)
{
	int64_t uptime_s = -1;

	for (const char *line = text; (line = strstr(line, "\n<")); line++) {
		const char *stamp = line + 2 + strspn(line + 2, "0123456789");

		if (strncmp(stamp, ">[", 2) == 0)
			uptime_s = (int64_t)(strtoull(stamp + 2, NULL, 10) & UINT32_MAX);
	}
	return uptime_s;
}

static bool is_of_boot(const struct record *record, const Wire__Inquiry *inquiry)
{
	int64_t uptime_s = last_uptime_s(record->body);

	return uptime_s >= 0 && record->saved_s - uptime_s - uptime_s / DRIFT_DIVISOR - 1 <=
					(int64_t)(inquiry->booted_ms / 1000);
}

/* The first part of the boot's panic, or else of its last oops. */
static const struct record *find_end(struct records *records, const Wire__Inquiry *inquiry,
				     uint64_t since_ms)
{
	const struct record *oops = NULL;

	for (size_t i = 0; i < records->n; i++) {
		const struct record *record = &records->items[i];

		if (record->part != 1)
			continue;
		if (!is_of_boot(record, inquiry))
			records->has_unread = true;
		else if (record->is_panic)
			return record;
		else if (record->saved_s >= (oops ? oops->saved_s : (int64_t)(since_ms / 1000)))
			oops = record;
	}
	return oops;
}

static void append_part(const struct records *records, const struct record *end, unsigned part,
			struct buf *text)
{
	for (size_t i = 0; i < records->n; i++) {
		const struct record *record = &records->items[i];

		if (record->part == part && record->count == end->count &&
		    record->is_panic == end->is_panic && record->saved_s >= end->saved_s &&
		    record->saved_s - end->saved_s <= SAVING_S && (part > 1 || record == end)) {
			buf_append_str(text, record->body);
			return;
		}
	}
}

const char *pstore_read(const char *root, const Wire__Inquiry *inquiry, uint64_t since_ms,
			struct buf *text, uint64_t *ret_saved_ms)
{
	static const char *const places[] = { "sys/fs/pstore", "var/lib/systemd/pstore",
					      "var/lib/systemd/pstore/*",
					      "var/lib/systemd/pstore/*/*" };
	_cleanup_(freep) struct records *records = mem_new(struct records);
	const struct record *end;

	for (size_t i = 0; i < ARRAY_SIZE(places); i++) {
		_cleanup_(freep) char *pattern = mem_printf("%s/%s/dmesg-*", root, places[i]);
		_cleanup_(globfree) glob_t found = { 0 };

		glob(pattern, 0, NULL, &found);
		for (size_t k = 0; k < found.gl_pathc; k++)
			add_file(records, found.gl_pathv[k], inquiry);
	}
	end = find_end(records, inquiry, since_ms);
	*ret_saved_ms = end ? (uint64_t)end->saved_s * 1000 : 0;
	for (unsigned part = PARTS_MAX; end && part > 0; part--)
		append_part(records, end, part, text);
	for (size_t i = 0; i < records->n; i++)
		free(records->items[i].text);
	if (end)
		return NULL;
	return records->has_unread ? "pstore has records that are unreadable, or seem to be of "
				     "a later boot"
				   : probe_why_no_pstore(root);
}
