/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/client/wait_operation.h"

#include "api/json_field.h"
#include "api/json_message.h"
#include "base/buf.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/cli/table.h"
#include "clusterctl/client/job.h"
#include "process/clock.h"
#include "wire/limits.h"

#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>

enum { POLL_MS = 100, WAITED_PART = 50, LINE_MS = 500, ALONE_MS = 30000 };

static volatile sig_atomic_t interrupted;

static void on_interrupt(int signal)
{
	interrupted = 1;
	job_note_interrupt();
}

/* Ctrl-C ends the wait with a message, instead of killing the process silently. */
static void catch_interrupt(struct sigaction *ret_before)
{
	struct sigaction action = { .sa_handler = on_interrupt };

	interrupted = 0;
	sigemptyset(&action.sa_mask);
	sigaction(SIGINT, &action, ret_before);
}

enum ctl_exit wait_exit(const json_t *operation, bool cancelled_is_good)
{
	const char *outcome = field_text(operation, "outcome");

	if (strcmp(outcome, "done") == 0)
		return cancelled_is_good ? EXIT_FAILED : EXIT_OK;
	if (strcmp(outcome, "cancelled") == 0)
		return cancelled_is_good ? EXIT_OK : EXIT_FAILED;
	return strcmp(outcome, "failed") == 0 ? EXIT_FAILED : EXIT_UNKNOWN;
}

static void append_subject(struct buf *line, const json_t *operation)
{
	if (*field_text(operation, "vm_name"))
		buf_printf(line, "%s: ", field_text(operation, "vm_name"));
	else if (json_is_object(json_object_get(operation, "job")))
		buf_printf(line, "%s: ", field_text(operation, "subject"));
	else if (*field_text(operation, "device_name"))
		buf_printf(line, "%s: ", field_text(operation, "device_name"));
	buf_append_str(line, field_text(operation, "kind"));
	if (*field_text(operation, "to_name") && *field_text(operation, "vm_name"))
		buf_printf(line, " to %s", field_text(operation, "to_name"));
}

/* For other operations the daemon's last figures mean nothing. */
static bool copies_something(const json_t *operation)
{
	return field_is(operation, "kind", "live") || field_is(operation, "kind", "quick") ||
	       field_is(operation, "kind", "merge") || field_is(operation, "kind", "disk-move") ||
	       field_is(operation, "kind", "backup");
}

static void append_progress(struct buf *line, const json_t *operation, const json_t *progress)
{
	json_int_t total = field_number(progress, "total"), done = field_number(progress, "done");
	json_int_t eta_ms = field_number(progress, "eta_ms");
	char text[TEXT_QUANTITY_SIZE];

	if (!copies_something(operation) || total <= 0 || done < 0)
		return;
	if (json_is_true(json_object_get(progress, "of_disks")))
		buf_append_str(line, ", disks");
	buf_printf(line, " %d %%", done >= total ? 100 : (int)((double)done * 100 / (double)total));
	if (field_number(progress, "pass") > 1)
		buf_printf(line, " pass %" JSON_INTEGER_FORMAT, field_number(progress, "pass"));
	if (eta_ms > 0)
		buf_printf(line, ", %s left", text_format_ms(text, (uint64_t)eta_ms));
	if (field_number(progress, "slowed_percent") <= 0)
		return;
	buf_printf(line, ", slowed by %d %% for %s", (int)field_number(progress, "slowed_percent"),
		   text_format_ms(text, (uint64_t)field_number(progress, "slowed_ms")));
	buf_printf(line, " in stalls of %s",
		   text_format_ms(text, (uint64_t)field_number(progress, "stall_ms")));
}

/* A VM agent that waits for its libvirt has no deadline, and nothing else would show the wait. */
static void append_obstacle(struct buf *line, const json_t *node)
{
	const json_t *facts = json_object_get(node, "facts");
	const char *name = field_text(node, "name"), *why = field_text(node, "why");

	if (!*name || field_true(node, "witness"))
		return;
	if (!field_is(node, "state", "up"))
		buf_printf(line, "; %s is not up%s%s", name, *why ? ": " : "", why);
	else if (json_is_object(facts) && !field_true(facts, "agent_ok"))
		buf_printf(line, "; libvirt on %s is not ready%s%s", name, *why ? ": " : "", why);
}

static void append_drain(struct buf *line, const json_t *node)
{
	const json_t *drain = json_object_get(node, "drain");
	json_int_t about_ms = field_number(drain, "about_ms");
	char text[TEXT_QUANTITY_SIZE];

	buf_printf(line, " of %s", field_text(node, "name"));
	if (!json_is_object(drain))
		return;
	buf_printf(line, ", VMs left: %" JSON_INTEGER_FORMAT " of %" JSON_INTEGER_FORMAT,
		   field_number(drain, "left"), field_number(drain, "vms"));
	if (about_ms > 0)
		buf_printf(line, ", %s %s", field_true(drain, "partly") ? "more than" : "about",
			   text_format_ms(text, (uint64_t)about_ms));
}

char *wait_line(const json_t *operation, const json_t *vm, const json_t *node,
		const json_t *progress, uint64_t waited_ms, uint64_t hard_ms)
{
	const json_t *job = json_object_get(json_object_get(vm, "backup"), "job");
	_cleanup_(freep) char *step = job_describe_progress(operation);
	char text[TEXT_QUANTITY_SIZE], *clean;
	struct buf line = { 0 };

	append_subject(&line, operation);
	if (*step)
		buf_printf(&line, ", %s", step);
	else if (json_is_object(json_object_get(vm, "queued")) && field_is(vm, "phase", "run"))
		buf_append_str(&line, ", waiting for its turn");
	else if (*field_text(operation, "text") && field_is(vm, "phase", "off"))
		buf_printf(&line, ", %s", field_text(operation, "text"));
	else if (field_is(operation, "kind", "backup") && job)
		buf_printf(&line, ", %s", field_text(job, "state"));
	else if (strcmp(field_message(vm, "detail"), "vm.postcopy-runs") == 0)
		buf_append_str(&line, ", post-copy (needs both nodes)");
	else if (*field_text(vm, "phase"))
		buf_printf(&line, ", %s", field_text(vm, "phase"));
	append_progress(&line, operation, field_is(operation, "kind", "backup") ? job : progress);
	if (field_is(operation, "kind", "drain"))
		append_drain(&line, node);
	buf_printf(&line, " (%" PRIu64 " s)", waited_ms / 1000);
	if (hard_ms > waited_ms)
		buf_printf(&line, "; forced power-off in %s, or now with --force",
			   text_format_ms(text, (hard_ms - waited_ms) / 1000 * 1000));
	append_obstacle(&line, node);
	clean = table_clean(buf_str(&line));
	buf_free(&line);
	return clean;
}

static json_t *ask_quietly(struct ctl *ctl, const char *verb, const char *name)
{
	json_t *request = json_pack("{s:s,s:s}", "do", verb, "name", name);
	struct ctl_error error = { 0 };
	json_t *object = NULL;

	if (!ctl_ask_object(ctl, request, &object, &error))
		ctl_error_free(&error);
	return object;
}

/* The time after which a guest that does not shut down is stopped hard; 0: does not apply. */
static uint64_t hard_after_ms(struct ctl *ctl, const json_t *operation, const json_t *vm)
{
	json_int_t seconds = field_number(vm, "stop_timeout_s");
	struct ctl_error error = { 0 };
	json_t *settings = NULL;
	const json_t *setting;
	size_t i;

	if (!field_is(operation, "kind", "stop") || !vm || cli_has(ctl->call, "force") ||
	    field_true(vm, "is_windows"))
		return 0;
	if (!seconds && !ctl_ask_list(ctl, ctl_request("settings"), &settings, &error))
		ctl_error_free(&error);
	json_array_foreach(settings, i, setting)
		if (field_is(setting, "name", "vm.stop_timeout_s"))
			seconds = strtol(field_text(setting, "value"), NULL, 10);
	json_decref(settings);
	return seconds > 0 ? (uint64_t)seconds * 1000 : 0;
}

static void show_line(struct ctl *ctl, const json_t *operation, uint64_t waited_ms)
{
	const char *name = field_text(operation, "vm_name");
	json_t *vm = *name ? ask_quietly(ctl, "vm", name) : NULL;
	json_t *progress = *name ? ask_quietly(ctl, "progress", name) : NULL;
	const char *owner = field_text(field_is(operation, "kind", "drain") ? operation : vm,
				       *name ? "owner_name" : "node_name");
	json_t *node = *owner ? ask_quietly(ctl, "node", owner) : NULL;
	_cleanup_(freep) char *line = wait_line(operation, vm, node, progress, waited_ms,
						     hard_after_ms(ctl, operation, vm));
	struct winsize size = { 0 };
	int columns = 79;

	/*
	 * A line that wraps can not be overwritten. Cut by bytes, between characters: shorter than
	 * it could be is fine.
	 */
	if (ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 1)
		columns = size.ws_col - 1;
	fprintf(stderr, "\r\033[K%.*s", (int)wire_text_fit(line, (size_t)columns), line);
	fflush(stderr);
	json_decref(vm);
	json_decref(node);
	json_decref(progress);
}

static bool wait_give_up(struct ctl *ctl, json_int_t id, struct ctl_error *ret_error)
{
	char text[TEXT_QUANTITY_SIZE];
	const char *goes_on = "it continues in the background: clusterctl operation wait";

	if (interrupted) {
		*ret_error = ctl_error_make(EXIT_UNKNOWN, "unknown-outcome",
					    "no longer waiting for operation %" JSON_INTEGER_FORMAT
					    "; %s %" JSON_INTEGER_FORMAT,
					    id, goes_on, id);
		return true;
	}
	if (ctl->end_ms && clock_ms() >= ctl->end_ms) {
		*ret_error = ctl_error_make(EXIT_UNKNOWN, "unknown-outcome",
					    "operation %" JSON_INTEGER_FORMAT " did not finish "
					    "within %s; %s %" JSON_INTEGER_FORMAT,
					    id, text_format_ms(text, ctl->timeout_ms), goes_on, id);
		return true;
	}
	return false;
}

/* Errors that a query may meet although the operation is fine. */
static bool passes_by(const struct ctl_error *error)
{
	return error->exit == EXIT_NO_QUORUM || error->exit == EXIT_UNKNOWN;
}

static bool operation_poll(struct ctl *ctl, json_int_t id, json_t **ret_operation,
			   struct ctl_error *ret_error)
{
	json_t *request = json_pack("{s:s,s:I}", "do", "operation", "operation", id);
	struct ctl_error error = { 0 };
	json_t *operation = NULL;

	if (ctl_ask_object(ctl, request, &operation, &error)) {
		json_decref(*ret_operation);
		*ret_operation = operation;
		return true;
	}
	if (passes_by(&error)) {
		ctl_error_free(&error);
		return true;
	}
	*ret_error = error;
	return false;
}

/*
 * The time until the next query, or until the deadline if that comes first. It grows with the wait,
 * because the queries take time from a node that is slow already.
 */
static uint64_t poll_pause_ms(const struct ctl *ctl, uint64_t waited_ms)
{
	uint64_t part_ms = waited_ms / WAITED_PART;
	uint64_t pause_ms = part_ms < POLL_MS ? POLL_MS : part_ms < LINE_MS ? part_ms : LINE_MS;
	uint64_t left_ms = ctl->end_ms ? (uint64_t)clock_until(ctl->end_ms) : pause_ms;

	return left_ms < pause_ms ? left_ms : pause_ms;
}

/*
 * A node that shuts down waits for its VMs to leave, but not for a majority that shuts down, too.
 */
static bool shutdown_lacks_quorum(struct ctl *ctl, json_int_t id, uint64_t *since_ms,
				  struct ctl_error *ret_error)
{
	struct ctl_error error = { 0 };
	json_t *status = NULL;
	bool have;

	if (!cli_has(ctl->call, "shutdown"))
		return false;
	if (!ctl_ask_object(ctl, ctl_request("status"), &status, &error))
		ctl_error_free(&error);
	have = field_true(json_object_get(status, "quorum"), "have");
	json_decref(status);
	if (have || !*since_ms)
		*since_ms = clock_ms();
	if (clock_ms() - *since_ms < ALONE_MS)
		return false;
	*ret_error = ctl_error_make(EXIT_NO_QUORUM, "no-quorum",
				    "there is no quorum, so no VM can leave this node; operation "
				    "%" JSON_INTEGER_FORMAT " continues when quorum returns", id);
	return true;
}

/* Each obstacle is said once, also without a terminal, where no line shows the progress. */
static void say_obstacle(struct ctl *ctl, const json_t *operation, char **said)
{
	const char *text = field_text(operation, "text");

	if (strcmp(field_message(operation, "text"), "stuck.waits") != 0 ||
	    (*said && strcmp(*said, text) == 0))
		return;
	if (ctl->live)
		fprintf(stderr, "\r\033[K");
	ctl_say("operation %" JSON_INTEGER_FORMAT ": %s", field_number(operation, "id"), text);
	free(*said);
	*said = mem_strdup(text);
}

static bool wait_for_end(struct ctl *ctl, json_int_t id, json_t **operation,
			 struct ctl_error *ret_error)
{
	uint64_t begun_ms = clock_ms(), shown_ms = begun_ms, quorum_ms = 0;
	_cleanup_(freep) char *said = NULL;

	for (;;) {
		struct ctl_error late = { 0 };

		if (!operation_poll(ctl, id, operation, ret_error)) {
			/* A query that ran into our own deadline is no fault of the daemon. */
			if (wait_give_up(ctl, id, &late)) {
				ctl_error_free(ret_error);
				*ret_error = late;
			}
			return false;
		}
		if (*operation && !field_is(*operation, "outcome", "running"))
			return true;
		say_obstacle(ctl, *operation, &said);
		if (wait_give_up(ctl, id, ret_error) ||
		    shutdown_lacks_quorum(ctl, id, &quorum_ms, ret_error))
			return false;
		if (ctl->live && *operation && clock_ms() - shown_ms >= LINE_MS) {
			shown_ms = clock_ms();
			show_line(ctl, *operation, shown_ms - begun_ms);
		}
		clock_sleep(poll_pause_ms(ctl, clock_ms() - begun_ms));
	}
}

bool wait_operation(struct ctl *ctl, json_int_t id, json_t **ret_operation,
		    struct ctl_error *ret_error)
{
	json_t *operation = NULL;
	struct sigaction before;
	bool ended;

	catch_interrupt(&before);
	ended = wait_for_end(ctl, id, &operation, ret_error);
	sigaction(SIGINT, &before, NULL);
	if (ctl->live)
		fprintf(stderr, "\r\033[K");
	if (ended)
		*ret_operation = operation;
	else
		json_decref(operation);
	return ended;
}

bool wait_success(struct ctl *ctl, const json_t *verdict, struct ctl_error *ret_error)
{
	json_auto_t *operation = NULL;
	enum ctl_exit exit;

	if (!field_number(verdict, "op"))
		return true;
	if (!wait_operation(ctl, field_number(verdict, "op"), &operation, ret_error))
		return false;
	exit = wait_exit(operation, false);
	if (exit != EXIT_OK)
		*ret_error =
			ctl_error_make(exit, exit == EXIT_UNKNOWN ? "unknown-outcome" : "failed",
				       "%s", field_text(operation, "text"));
	return exit == EXIT_OK;
}

bool wait_change(struct ctl *ctl, json_t *request, struct ctl_error *ret_error)
{
	json_auto_t *verdict = NULL;

	return ctl_change(ctl, request, &verdict, ret_error) &&
	       wait_success(ctl, verdict, ret_error);
}
