/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The programs of a turn. None has a deadline: a dpkg that is killed is worse than a late one. */
#include <unistd.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "clusterctl/maintain/turn.h"
#include "process/clock.h"
#include "process/node_updates.h"
#include "process/run.h"
#include "wire/limits.h"

enum { TAIL_MAX = 400, VERSIONS_MAX = 1 << 20 };

static void log_and_keep_tail(void *context, const char *text)
{
	struct buf *tail = context;

	fputs(text, stderr);
	buf_append_str(tail, text);
	if (tail->len > TAIL_MAX)
		buf_consume(tail, tail->len - TAIL_MAX);
}

static const char *last_line(struct buf *text)
{
	const char *line;

	while (text->len && strchr("\r\n ", buf_str(text)[text->len - 1]))
		buf_truncate(text, text->len - 1);
	line = strrchr(buf_str(text), '\n');
	return line ? line + 1 : buf_str(text);
}

static bool has_succeeded(struct turn *turn, const char *what, int error,
			  const struct run_result *result, struct buf *said)
{
	const char *line = last_line(said);

	if (error)
		return turn_fail(turn, "%s cannot be run: %s", what, strerror(-error));
	return (result->exited && !result->status) ||
	       turn_fail(turn, "%s exited with %s %d%s%s", what,
			 result->exited ? "status" : "signal", result->status, *line ? ": " : "",
			 line);
}

/* The first word that is NULL ends the words. */
static bool run_logged(struct turn *turn, const char *what, const char *program, const char *first,
		       const char *second)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv argv = { 0 };
	_cleanup_(buf_free) struct buf tail = { 0 };
	const struct run run = { .argv = &argv, .keeps_environment = true, .directory = "/",
				 .leaves_processes = true, .heard = log_and_keep_tail,
				 .context = &tail };
	int r;

	setenv("CLUSTERD_NODE", turn_name(turn), 1);
	argv_add_all(&argv, "/bin/sh", "-c", "exec \"$@\" 2>&1", "sh", program, first, second,
		     NULL);
	r = run_program(&run, "", 0, RUN_FOREVER, &result);
	return has_succeeded(turn, what, r, &result, &tail);
}

bool turn_run_command(struct turn *turn, const char *key)
{
	_cleanup_(freep) char *what = mem_printf("the --%s command", key);
	const char *command = field_text(turn_order(turn), key);

	return !*command || run_logged(turn, what, "/bin/sh", "-ec", command);
}

/* ---------------------------------------------------------------- packages */

static bool report_versions(struct turn *turn, const char *program)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv argv = { 0 };
	const struct run run = { &argv, VERSIONS_MAX, TAIL_MAX };
	int r;

	argv_add_all(&argv, program, "list", NULL);
	r = run_program(&run, "", 0, RUN_FOREVER, &result);
	if (!has_succeeded(turn, "dpkg-query", r, &result, &result.errors))
		return false;
	for (size_t at = 0; at < result.output.len; at += WIRE_FILE_MAX) {
		_cleanup_(freep) char *part =
			mem_printf("%.*s", WIRE_FILE_MAX, buf_str(&result.output) + at);

		if (!turn_report(turn, "versions", "versions", part))
			return false;
	}
	return true;
}

static bool fetch_versions(struct turn *turn, const char *path)
{
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	json_auto_t *parts = NULL;
	bool is_whole = true;
	FILE *file;

	if (!ctl_ask_list(turn->ctl, ctl_request("maintenance-versions"), &parts, &error))
		return turn_fail(turn, "%s", error.text);
	file = fopen(path, "we");
	for (size_t i = 0; file && i < json_array_size(parts); i++)
		is_whole &= fputs(json_string_value(json_array_get(parts, i)) ?: "", file) >= 0;
	return (file && fclose(file) == 0 && is_whole) ||
	       turn_fail(turn, "%s cannot be written: %m", path);
}

static bool upgrade_packages(struct turn *turn)
{
	_cleanup_(freep) char *program = mem_printf("%s/clusterd-apt", turn->conf.agent_dir);
	_cleanup_(freep) char *path = mem_printf("%s/maintain.versions", turn->conf.state_dir);

	if (field_true(turn->record, "is_first"))
		return run_logged(turn, "apt", program, "upgrade", NULL) &&
		       report_versions(turn, program);
	return fetch_versions(turn, path) && run_logged(turn, "apt", program, "upgrade", path);
}

/* A drained node keeps its volumes mounted, and GFS2 does not outlive a restart of Corosync. */
bool turn_patch(struct turn *turn)
{
	static const char name[] = "clusterd-hold-restarts";
	_cleanup_(freep) char *hold = mem_printf("%s/%s", turn->conf.agent_dir, name);
	bool is_patched;

	if (!run_logged(turn, name, hold, "begin", "maintain"))
		return false;
	is_patched = field_true(turn_order(turn), "packages") ? upgrade_packages(turn)
							      : turn_run_command(turn, "run");
	return run_logged(turn, name, hold, "end", "maintain") && is_patched;
}

/* ---------------------------------------------------------------- the reboot */

bool turn_needs_reboot(const struct turn *turn)
{
	const char *why = NULL;

	if (!field_is(turn_order(turn), "reboot", "auto"))
		return field_is(turn_order(turn), "reboot", "yes");
	why = node_updates_reboot_reason();
	if (why)
		ctl_say("needs a reboot: %s", why);
	return why;
}

bool turn_reboot(struct turn *turn)
{
	FILE *file = fopen("/proc/sys/kernel/random/boot_id", "re");
	char boot[40];
	bool is_known = file && fscanf(file, "%39s", boot) == 1;

	if (file)
		fclose(file);
	if (!is_known)
		return turn_fail(turn, "the kernel's boot id cannot be read");
	if (!field_is(turn->record, "boot", boot))
		return true;
	if (turn_powers_off(turn)
		    ? run_logged(turn, "systemctl poweroff", "systemctl", "poweroff", NULL)
		    : run_logged(turn, "systemctl reboot", "systemctl", "reboot", NULL))
		while (turn_goes_on(turn))
			continue;
	return false;
}
