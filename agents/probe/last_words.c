/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/probe/last_words.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "agents/common/excerpt.h"
#include "agents/probe/pstore.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/secret_text.h"
#include "base/text.h"
#include "process/node_log.h"
#include "wire/message.h"

enum {
	PSTORE_LINES = 40,
	JOURNAL_LINES = 20,
	JOURNAL_MS = 20000,
	/* What a node has outlived for longer is no sign of its death. */
	BEFORE_MS = 120000,
	/* A watchdog needs up to a minute to end a hang, which the other nodes notice at once. */
	SAVE_SLACK_MS = 75000,
	/* A shutdown ends a node for certain, whereas it may outlive what the kernel reports. */
	RANK_PANIC = 0,
	RANK_SHUTDOWN,
	RANK_REPORT,
};

#define SIGN(name) WIRE__LAST_WORDS__SIGN__##name
#define PANIC "Kernel panic - not syncing: "

struct sign {
	const char *words;
	Wire__LastWords__Sign sign;
};

/* Words in the reason of a panic, in any case. */
static const struct sign panics[] = {
	{ "machine check", SIGN(MACHINE_CHECK) },
	{ "hardware error", SIGN(MACHINE_CHECK) },
	{ "lockup", SIGN(WATCHDOG) },
	{ "watchdog", SIGN(WATCHDOG) },
	{ "out of memory", SIGN(OUT_OF_MEMORY) },
	{ "deadlocked on memory", SIGN(OUT_OF_MEMORY) },
	{ 0 },
};

/* Words in a line of the kernel. An earlier row says more than a later one. */
static const struct sign reports[] = {
	{ "[Hardware Error]: CPU", SIGN(MACHINE_CHECK) },
	{ "[Hardware Error]: event severity: fatal", SIGN(MACHINE_CHECK) },
	{ "[Hardware Error]", SIGN(MACHINE_CHECK) },
	{ "detected hard LOCKUP", SIGN(WATCHDOG) },
	{ "BUG: soft lockup", SIGN(WATCHDOG) },
	{ "softdog: Initiating", SIGN(WATCHDOG) },
	{ "BUG: kernel NULL pointer", SIGN(OOPS) },
	{ "BUG: unable to handle", SIGN(OOPS) },
	{ "kernel BUG at", SIGN(OOPS) },
	{ "general protection fault, ", SIGN(OOPS) },
	{ "Oops: ", SIGN(OOPS) },
	{ "out of memory: Killed process", SIGN(OUT_OF_MEMORY) },
	{ 0 },
};

struct reading {
	Wire__LastWords *words;
	size_t rank;			/* of the quote; from RANK_REPORT on by reports[] */
};

static void offer(struct reading *reading, size_t rank, Wire__LastWords__Sign sign,
		  const char *quote)
{
	if (rank >= reading->rank)
		return;
	reading->rank = rank;
	reading->words->sign = sign;
	reading->words->panicked = rank == RANK_PANIC;
	excerpt_set(&reading->words->quote, quote);
}

static const struct sign *find_sign(const struct sign *sign, const char *text)
{
	while (sign->words && !strcasestr(text, sign->words))
		sign++;
	return sign;
}

static void hear_kernel(struct reading *reading, const char *text)
{
	const struct sign *report = find_sign(reports, text);

	if (strncmp(text, PANIC, strlen(PANIC)) == 0)
		offer(reading, RANK_PANIC, find_sign(panics, text)->sign, text);
	else if (report->words)
		offer(reading, RANK_REPORT + (size_t)(report - reports), report->sign, text);
}

/* Registers, and frames that the unwinder only guesses, would push the first lines out. */
static bool is_noise(const char *text)
{
	static const char *const starts[] = {
		"RSP: ", "RAX: ", "RDX: ", "RBP: ", "R10: ", "R13: ", "FS:  ", "CS:  ", "CR2: ",
		"DR0: ", "DR3: ", "PKRU: ", "Code: ", " ? ", " <", "Modules linked in:", NULL,
	};

	return text_begins_with_any(text, starts);
}

/* The lines begin like "[ 1234.567890] ". Earlier ones may tell of faults that are long over. */
static void hear_end(struct reading *reading, const Wire__Excerpt *excerpt)
{
	const char *last = excerpt->lines[excerpt->n_lines - 1];
	unsigned long long end_s = strtoull(last + 1, NULL, 10);

	for (size_t i = 0; i < excerpt->n_lines; i++) {
		const char *line = excerpt->lines[i], *text = strstr(line, "] ");

		if (text && strtoull(line + 1, NULL, 10) + BEFORE_MS / 1000 >= end_s)
			hear_kernel(reading, text + 2);
	}
	/* The kernel saves its log only at a fault, so a record is never silence. */
	offer(reading, RANK_REPORT + ARRAY_SIZE(reports), SIGN(OOPS), last);
}

static void read_pstore(const char *root, const Wire__Inquiry *inquiry, uint64_t since_ms,
			struct reading *reading)
{
	_cleanup_(buf_free) struct buf raw = { 0 }, clean = { 0 };
	uint64_t saved_ms;
	const char *why = pstore_read(root, inquiry, since_ms, &raw, &saved_ms);
	bool is_late = saved_ms > inquiry->lost_ms + SAVE_SLACK_MS;
	Wire__Excerpt *excerpt = reading->words->pstore;
	_cleanup_(freep) char *copy = NULL;
	char *rest, *line;

	excerpt_set(&excerpt->why, why ?: "");
	secret_text_remove(buf_str(&raw), raw.len, &clean);
	copy = mem_strdup(buf_str(&clean));
	rest = copy;
	while ((line = strsep(&rest, "\n"))) {
		const char *stamp = *line == '<' ? strstr(line, ">[") : NULL;
		const char *text = stamp ? strstr(stamp, "] ") : NULL;

		if (!text || is_noise(text + 2))
			continue;
		excerpt_add(excerpt, stamp + 1, PSTORE_LINES);
		if (!is_late && strncmp(text + 2, PANIC, strlen(PANIC)) == 0)
			hear_kernel(reading, text + 2);
	}
	reading->words->saved_late = is_late;
	if (excerpt->n_lines && !is_late)
		hear_end(reading, excerpt);
}

/* "2027-01-08T22:10:03.123456+0000 n3 kernel: text". Returns its sender; NULL: it has no date. */
static const char *parse_entry(const char *line, uint64_t *ret_ms)
{
	struct tm tm = { 0 };
	const char *at = *line == ' ' ? NULL : strptime(line, "%FT%T.", &tm);
	const char *host = at ? strchr(at, ' ') : NULL;
	const char *sender = host ? strchr(host + 1, ' ') : NULL;

	if (!sender)
		return NULL;
	*ret_ms = (uint64_t)timegm(&tm) * 1000 + strtoul(at, NULL, 10) / 1000;
	return sender + 1;
}

static bool tells_of_shutdown(const char *entry)
{
	return strncmp(entry, "systemd-shutdown[1]: ", strlen("systemd-shutdown[1]: ")) == 0 ||
	       (strncmp(entry, "systemd-logind[", strlen("systemd-logind[")) == 0 &&
		(strstr(entry, "]: System is powering down") ||
		 strstr(entry, "]: System is rebooting")));
}

static void read_journal(const char *root, const Wire__Inquiry *inquiry, uint64_t since_ms,
			 struct reading *reading)
{
	const struct node_log_query query = { .source = "", .timeout_ms = JOURNAL_MS, .root = root,
					      .boot = inquiry->boot };
	_cleanup_(node_log_free) struct node_log log = { 0 };
	Wire__LastWords *words = reading->words;
	_cleanup_(freep) char *copy = NULL;
	char *rest, *line;

	if (!node_log_read(&query, &log) || !log.text.len) {
		excerpt_set(&words->journal->why,
			    log.why.len ? buf_str(&log.why)
					: "the journal has nothing of that boot");
		return;
	}
	copy = mem_strdup(buf_str(&log.text));
	rest = copy;
	while ((line = strsep(&rest, "\n"))) {
		const char *entry = parse_entry(line, &words->journal_end_ms);

		if (*line)
			excerpt_add(words->journal, line, JOURNAL_LINES);
		/* What came after the loss did not cause it, and may be the work of fencing. */
		if (!entry || words->journal_end_ms > inquiry->lost_ms)
			continue;
		/* A node that has left cleanly may be called lost much later. */
		if (tells_of_shutdown(entry))
			offer(reading, RANK_SHUTDOWN, SIGN(SHUTDOWN), entry);
		else if (words->journal_end_ms >= since_ms &&
			 strncmp(entry, "kernel: ", strlen("kernel: ")) == 0)
			hear_kernel(reading, entry + strlen("kernel: "));
	}
}

Wire__LastWords *last_words_read(const char *root, const Wire__Inquiry *inquiry)
{
	struct reading reading = { wire_new(&wire__last_words__descriptor), SIZE_MAX };
	uint64_t since_ms = inquiry->failed_ms > BEFORE_MS ? inquiry->failed_ms - BEFORE_MS : 0;

	reading.words->pstore = wire_new(&wire__excerpt__descriptor);
	reading.words->journal = wire_new(&wire__excerpt__descriptor);
	read_pstore(root, inquiry, since_ms, &reading);
	read_journal(root, inquiry, since_ms, &reading);
	return reading.words;
}
