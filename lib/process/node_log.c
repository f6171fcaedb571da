/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "process/node_log.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <time.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/secret_text.h"
#include "process/node_updates.h"
#include "process/run.h"

enum { QEMU_FILE_MAX = 256 << 10, CONF_FILE_MAX = 64 << 10, WHY_MAX = 200, NOT_FOUND = 127 };
enum { READING_MAX = 256 << 10 };

const char *const node_log_sources[] = { "clusterd", "system",  "corosync", "libvirt",
					 "qemu",     "storage", "kernel",   NULL };

/* journalctl fails if all of its units are patterns that match nothing. */
static const struct journal {
	const char *source;
	const char *matches[5];
} journals[] = {
	{ "clusterd", { "--unit=clusterd.service", "--unit=clusterd-*" } },
	{ "corosync", { "--unit=corosync.service" } },
	{ "patching", { "--unit=clusterd-maintain.service" } },
	{ "libvirt", { "--unit=libvirtd.service", "--unit=virtqemud.service",
		       "--unit=virtproxyd.service", "--unit=virtlogd.service" } },
	{ "storage", { "--unit=iscsid.service", "--unit=multipathd.service",
		       "--unit=dlm.service" } },
	/* --dmesg would leave out earlier boots, such as the one that ended by fencing. */
	{ "kernel", { "_TRANSPORT=kernel" } },
};

void node_log_free(struct node_log *log)
{
	buf_free(&log->text);
	buf_free(&log->why);
}

static const char *root_of(const struct node_log_query *query)
{
	return query->root ? query->root : "";
}

static void begin_command(const struct node_log_query *query, const char *program,
			  struct argv *argv)
{
	argv_add(argv, "/usr/bin/env");
	argv_addf(argv, "PATH=%s/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin", root_of(query));
	argv_add(argv, program);
}

static int run_command(const struct argv *argv, uint64_t timeout_ms, struct run_result *ret)
{
	const struct run run = { .argv = argv, .output_max = NODE_LOG_BYTES_MAX,
				 .errors_max = WHY_MAX, .death_signal = SIGKILL };

	return run_program(&run, NULL, 0, timeout_ms, ret);
}

/* ---------------------------------------------------------------- the journal */

/* Further lines of an entry are indented, and stay below its first one. */
static void append_reversed(const char *text, size_t len, struct buf *out)
{
	size_t end;

	while (len > 0 && text[len - 1] != '\n')
		len--;
	end = len;
	for (size_t at = len; at-- > 0;) {
		if (at > 0 && (text[at - 1] != '\n' || text[at] == ' ' || text[at] == '\n'))
			continue;
		buf_append(out, text + at, end - at);
		end = at;
	}
}

static size_t count_entries(const struct buf *text)
{
	size_t n = 0;

	for (size_t at = 0; at < text->len; at++)
		n += (at == 0 || text->data[at - 1] == '\n') && text->data[at] != ' ';
	return n;
}

static void add_window(const struct node_log_query *query, struct argv *argv)
{
	argv_addf(argv, "--lines=%d", NODE_LOG_ENTRIES_MAX);
	argv_addf(argv, "--since=@%" PRIu64, query->since_ms / 1000);
	argv_addf(argv, "--until=@%" PRIu64 ".%03" PRIu64, query->until_ms / 1000,
		  query->until_ms % 1000);
}

/* The journal has the kernel's boot id without its dashes. */
static void add_boot(const char *boot, struct argv *argv)
{
	_cleanup_(buf_free) struct buf id = { 0 };

	for (const char *c = boot; *c; c++)
		if (*c != '-')
			buf_append_byte(&id, (uint8_t)*c);
	argv_addf(argv, "--lines=%d", NODE_LOG_BOOT_ENTRIES);
	argv_addf(argv, "_BOOT_ID=%s", buf_str(&id));
}

/* Only with --reverse do all versions of journalctl apply --lines to the end of a window. */
static bool read_journal(const struct node_log_query *query, const struct journal *journal,
			 struct buf *raw, struct node_log *log)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv argv = { 0 };
	int r;

	begin_command(query, "journalctl", &argv);
	argv_add_all(&argv, "--no-pager", "--quiet", "--utc", "--output=short-iso-precise",
		     "--priority=info", "--reverse", NULL);
	if (query->boot)
		add_boot(query->boot, &argv);
	else
		add_window(query, &argv);
	for (const char *const *match = journal->matches; *match; match++)
		argv_add(&argv, *match);
	r = run_command(&argv, query->timeout_ms, &result);
	if (r < 0)
		buf_printf(&log->why, "journalctl cannot be run: %s", strerror(-r));
	else if (result.timed_out && !result.output.len)
		buf_append_str(&log->why, "journalctl did not respond in time");
	else if (result.exited && result.status == NOT_FOUND)
		buf_append_str(&log->why, "journalctl is not installed");
	else if (!result.timed_out && (!result.exited || result.status != 0))
		buf_printf(&log->why, "journalctl failed: %.*s",
			   (int)strcspn(buf_str(&result.errors), "\n"), buf_str(&result.errors));
	if (log->why.len)
		return false;
	log->is_truncated = result.timed_out || result.output.len >= NODE_LOG_BYTES_MAX ||
			    count_entries(&result.output) >= NODE_LOG_ENTRIES_MAX;
	append_reversed(buf_str(&result.output), result.output.len, raw);
	return true;
}

/* ---------------------------------------------------------------- files */

/* Appends the last bytes of a plain file. 1: it has more than max; else 0 or -errno. */
static int read_tail(const char *path, size_t max, struct buf *out)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK), r;
	struct stat st;
	off_t from;
	ssize_t n;

	if (fd < 0)
		return -errno;
	if (fstat(fd, &st) < 0 || !S_ISREG(st.st_mode)) {
		close(fd);
		return -EINVAL;
	}
	from = st.st_size > (off_t)max ? st.st_size - (off_t)max : 0;
	n = pread(fd, buf_reserve(out, max), max, from);
	r = n < 0 ? -errno : from > 0;
	out->len += n < 0 ? 0 : (size_t)n;
	out->data[out->len] = 0;
	close(fd);
	return r;
}

/* libvirt writes "2026-12-29 16:00:00.123+0000" and QEMU "2026-12-29T16:00:00.123456Z". */
static bool parse_stamp(const char *line, uint64_t *ret_s)
{
	struct tm tm = { 0 };
	const char *rest = strptime(line, "%Y-%m-%d", &tm);

	if (!rest || (*rest != ' ' && *rest != 'T') || !strptime(rest + 1, "%H:%M:%S.", &tm))
		return false;
	*ret_s = (uint64_t)timegm(&tm);
	return true;
}

/*
 * The command line of QEMU is left out, because it can hold any data for the guest. A line without
 * a time, such as a failed assertion, was written between the times around it. True: the text
 * begins before the window.
 */
static bool filter_qemu_log(const struct node_log_query *query, char *text, struct buf *out)
{
	_cleanup_(buf_free) struct buf undated = { 0 };
	uint64_t since_s = query->since_ms / 1000, at_s = UINT64_MAX;
	bool is_command = true, begins_before = false;
	char *line;

	while ((line = strsep(&text, "\n"))) {
		if (!parse_stamp(line, &at_s)) {
			if (!is_command && *line)
				buf_printf(&undated, "%s\n", line);
			is_command = is_command && strcmp(line, "-msg timestamp=on") != 0;
			continue;
		}
		begins_before = begins_before || at_s < since_s;
		if (at_s >= since_s)
			buf_append_str(out, buf_str(&undated));
		buf_reset(&undated);
		if (at_s > query->until_ms / 1000)
			break;
		if (at_s >= since_s)
			buf_printf(out, "%s\n", line);
		is_command = strstr(line, ": starting up ") != NULL;
	}
	buf_append_str(out, buf_str(&undated));
	return begins_before;
}

static void append_qemu_log(const struct node_log_query *query, const char *path, struct buf *raw,
			    struct node_log *log)
{
	_cleanup_(buf_free) struct buf text = { 0 }, lines = { 0 };
	struct stat st;
	int r;

	if (stat(path, &st) == 0 && (uint64_t)st.st_mtime < query->since_ms / 1000)
		return;
	r = read_tail(path, QEMU_FILE_MAX, &text);
	if (r < 0)
		buf_printf(&lines, "The log cannot be read: %s\n", strerror(-r));
	else if (!filter_qemu_log(query, (char *)text.data, &lines) && r > 0)
		log->is_truncated = true;
	if (lines.len)
		buf_printf(raw, "==> %s <==\n%s", strrchr(path, '/') + 1, buf_str(&lines));
}

static void read_qemu(const struct node_log_query *query, struct buf *raw, struct node_log *log)
{
	_cleanup_(freep) char *pattern = mem_printf("%s/var/log/libvirt/qemu/*.log",
						    root_of(query));
	glob_t found = { 0 };

	if (glob(pattern, 0, NULL, &found) == 0)
		for (size_t i = 0; i < found.gl_pathc; i++) {
			if (raw->len < NODE_LOG_BYTES_MAX)
				append_qemu_log(query, found.gl_pathv[i], raw, log);
			else
				log->is_truncated = true;
		}
	globfree(&found);
}

/* Only what the kernel already knows: nothing here waits for a BMC, a switch or an array. */
static void add_readings(const struct node_log_query *query, struct buf *raw)
{
	static const char *const commands[][5] = {
		{ "ip", "-details", "-statistics", "address" },
		{ "ip", "route", "show", "table", "all" },
		{ "lsblk", "--output", "KNAME,TYPE,SIZE,LOG-SEC,TRAN,VENDOR,MODEL,REV,WWN,STATE" },
	};
	static const char hardware[] = CLUSTERD_RUN_DIR "/" NODE_LOG_HARDWARE_FILE;
	static const char *const patterns[] = {
		hardware,
		"/sys/devices/system/edac/mc/mc*/?e_count",
		"/proc/net/bonding/*",
		"/sys/class/net/*/speed",
		"/sys/block/*/device/access_state",
	};

	for (size_t i = 0; i < ARRAY_SIZE(commands); i++) {
		_cleanup_(run_result_free) struct run_result result = { 0 };
		_cleanup_(argv_free) struct argv argv = { 0 };

		begin_command(query, commands[i][0], &argv);
		for (size_t k = 1; k < ARRAY_SIZE(commands[i]) && commands[i][k]; k++)
			argv_add(&argv, commands[i][k]);
		if (run_command(&argv, query->timeout_ms / 8, &result) == 0 && result.output.len)
			buf_printf(raw, "==> %s %s <==\n%.*s", commands[i][0], commands[i][1],
				   READING_MAX, buf_str(&result.output));
	}
	for (size_t i = 0; i < ARRAY_SIZE(patterns); i++) {
		_cleanup_(freep) char *pattern = mem_printf("%s%s", root_of(query), patterns[i]);
		_cleanup_(globfree) glob_t found = { 0 };

		glob(pattern, 0, NULL, &found);
		for (size_t k = 0; k < found.gl_pathc; k++) {
			_cleanup_(buf_free) struct buf text = { 0 };

			/* A link without a speed refuses to be read. */
			if (read_tail(found.gl_pathv[k], READING_MAX, &text) >= 0)
				buf_printf(raw, "==> %s <==\n%s\n", found.gl_pathv[k],
					   buf_str(&text));
		}
	}
}

static void read_system(const struct node_log_query *query, struct buf *raw)
{
	static const char *const files[] = { "/etc/os-release", "/etc/corosync/corosync.conf",
					     CLUSTERD_CONF_DIR "/clusterd.conf" };
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv argv = { 0 };
	struct utsname name;

	buf_printf(raw, "clusterd %s\n", PACKAGE_VERSION);
	if (uname(&name) == 0)
		buf_printf(raw, "%s %s %s %s\n", name.sysname, name.release, name.version,
			   name.machine);
	begin_command(query, "dpkg-query", &argv);
	argv_add_all(&argv, "--show", "cluster*", "corosync", "libknet*", "libvirt*", "qemu*",
		     "ovmf", "swtpm", "fence-agents*", "dlm-controld", "gfs2-utils", "lvm2",
		     "multipath-tools", "open-iscsi", "systemd", NULL);
	/* It fails for each package that is not installed, and is missing on other systems. */
	if (run_command(&argv, query->timeout_ms, &result) == 0 && result.output.len)
		buf_printf(raw, "==> packages <==\n%s", buf_str(&result.output));
	for (size_t i = 0; i < ARRAY_SIZE(files); i++) {
		_cleanup_(freep) char *path = mem_printf("%s%s", root_of(query), files[i]);
		_cleanup_(buf_free) struct buf text = { 0 };
		int r = read_tail(path, CONF_FILE_MAX, &text);

		buf_printf(raw, "==> %s <==\n", files[i]);
		if (r == 0)
			buf_printf(raw, "%s\n", buf_str(&text));
		else
			buf_printf(raw,
				   "The log cannot be read: %s\n", strerror(r < 0 ? -r : EFBIG));
	}
	add_readings(query, raw);
}

static bool read_source(const struct node_log_query *query, struct buf *raw, struct node_log *log)
{
	if (query->boot)
		return read_journal(query, &(const struct journal){ 0 }, raw, log);
	for (size_t i = 0; i < ARRAY_SIZE(journals); i++)
		if (strcmp(query->source, journals[i].source) == 0)
			return read_journal(query, &journals[i], raw, log);
	if (strcmp(query->source, "qemu") == 0)
		read_qemu(query, raw, log);
	else if (strcmp(query->source, "system") == 0)
		read_system(query, raw);
	else
		buf_append_str(&log->why, "this version of clusterd has no such log");
	return !log->why.len;
}

bool node_log_read(const struct node_log_query *query, struct node_log *log)
{
	_cleanup_(buf_free) struct buf raw = { 0 };

	/* Names of packages are no secrets, but some look like the names of secrets. */
	if (strcmp(query->source, "updates") == 0)
		return node_updates_read(query->timeout_ms, &log->text, &log->why);
	if (!read_source(query, &raw, log))
		return false;
	secret_text_remove(buf_str(&raw), raw.len, &log->text);
	if (log->text.len > NODE_LOG_BYTES_MAX) {
		buf_consume(&log->text, log->text.len - NODE_LOG_BYTES_MAX);
		log->is_truncated = true;
	}
	return true;
}
