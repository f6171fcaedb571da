/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm rehearse, and vm rehearsal-screen. */
#include <errno.h>
#include <fcntl.h>
#include <gnutls/gnutls.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api/json_field.h"
#include "backup/file.h"
#include "base/mem.h"
#include "clusterctl/backup/forecast.h"
#include "clusterctl/backup/store_watch.h"
#include "clusterctl/cli/table.h"
#include "clusterctl/client/wait_operation.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/change.h"
#include "clusterctl/report/snapshot_steps.h"
#include "file/file.h"

enum { SCREEN_MAX = 33 * 1024 * 1024, TIMEOUT_MAX_MS = 24 * 3600 * 1000 };

static bool ask_about(struct ctl *ctl, const char *verb, const char *name, json_t **ret,
		      struct ctl_error *ret_error)
{
	return ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", verb, "name", name), ret,
			      ret_error);
}

static const char *last_part(const char *path)
{
	return strrchr(path, '/') ? strrchr(path, '/') + 1 : path;
}

/* ---------------------------------------------------------------- vm rehearse */

static json_t *backup_request(const struct cli_call *call)
{
	return json_pack("{s:s,s:s,s:b}", "do", "vm-backup", "name", cli_word(call, 0), "freeze",
			 !cli_has(call, "no-freeze"));
}

static bool backup_may_begin(struct ctl *ctl, struct ctl_error *ret_error)
{
	json_t *request = backup_request(ctl->call);
	json_auto_t *verdict = NULL, *vm = NULL;

	json_object_set_new(request, "plan", json_true());
	return ctl_change(ctl, request, &verdict, ret_error) &&
	       ask_about(ctl, "vm", cli_word(ctl->call, 0), &vm, ret_error) &&
	       (!cli_has(ctl->call, "plan") || snapshot_steps_point_may_fit(vm, ret_error));
}

/* *ret is the answer to the question "rehearsal", which the caller frees in any case. */
static bool find_node(struct ctl *ctl, const char *name, json_t **ret, struct ctl_error *ret_error)
{
	if (!ask_about(ctl, "rehearsal", name, ret, ret_error))
		return false;
	if (!field_true(*ret, "can_record"))
		return CTL_REFUSE(ret_error, "wrong-state", "a rehearsal needs feature level 4: "
				  "upgrade all nodes and raise the level, or run clusterctl vm "
				  "backup verify %s on the node that you want to test", name);
	if (*field_text(*ret, "obstacle"))
		return CTL_REFUSE(ret_error, "busy", "%s cannot be rehearsed now, because %s; "
				  "repeat the command later", name, field_text(*ret, "obstacle"));
	if (!*field_text(*ret, "node"))
		return CTL_REFUSE(ret_error, "not-ready", "%s cannot be rehearsed, because no node "
				  "that is up and not drained reaches its backup store; see "
				  "clusterctl volume list", name);
	return true;
}

static int tell_row(struct ctl *ctl, const char *name, json_t *row)
{
	_cleanup_(freep) char *text = table_clean(field_text(row, "text"));
	int exit = field_is(row, "result", "failed")    ? EXIT_FAILED
		   : field_is(row, "result", "unknown") ? EXIT_UNKNOWN
							: EXIT_OK;

	json_object_set_new(row, "vm", json_string(name));
	if (ctl->json)
		return ctl_print_json(json_incref(row)) ?: exit;
	printf("%s on %s: %s: %s\n", name, field_text(row, "node_name"), field_text(row, "result"),
	       text);
	fflush(stdout);
	if (*field_text(row, "screenshot"))
		ctl_say("To see its screen, run clusterctl vm rehearsal-screen %s", name);
	return exit;
}

static int tell_plan(struct ctl *ctl, const char *name, const json_t *plan)
{
	const char *node = field_text(plan, "node");
	json_auto_t *row = json_pack(
		"{s:s,s:s,s:s,s:b}", "result", "planned", "text",
		"a new restore point would be booted there, without a network", "node_name", node,
		"on_failover_node", field_is(plan, "failover_node", node));

	return tell_row(ctl, name, row);
}

/* *ret_op is the job as it has ended. */
static bool boot_there(struct ctl *ctl, const char *name, const char *point, const char *node,
		       json_t **ret_op, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *key = mem_printf("%016" PRIx64, ctl_random_number());
	json_auto_t *verdict = NULL;

	if (ctl->live)
		ctl_say("Booting restore point %s on %s, without a network …", point, node);
	return ctl_change(ctl, json_pack("{s:s,s:{s:{s:s,s:s,s:s,s:s,s:I}}}", "do", "command",
					 "command", "test_boot_ask", "name", name, "point", point,
					 "node", node, "key", key, "timeout_s",
					 (json_int_t)(ctl->timeout_ms + 999) / 1000),
			  &verdict, ret_error) &&
	       wait_operation(ctl, field_number(verdict, "op"), ret_op, ret_error);
}

static void warn_of_stand_in(const char *name, const json_t *plan)
{
	if (*field_text(plan, "why"))
		ctl_warn("%s is rehearsed on %s, because %s", name, field_text(plan, "node"),
			 field_text(plan, "why"));
}

/* The backup may take hours, so the node is chosen again after it. */
static bool rehearse(struct ctl *ctl, const char *name, json_t **ret_row,
		     struct ctl_error *ret_error)
{
	json_auto_t *before = NULL, *after = NULL, *plan = NULL, *op = NULL;
	const json_t *last;
	const char *point;
	json_t *row;

	if (!wait_change(ctl, backup_request(ctl->call), ret_error) ||
	    !ask_about(ctl, "vm", name, &before, ret_error) ||
	    !find_node(ctl, name, &plan, ret_error))
		return false;
	last = json_object_get(json_object_get(before, "backup"), "last");
	point = last_part(field_text(last, "point"));
	warn_of_stand_in(name, plan);
	if (!boot_there(ctl, name, point, field_text(plan, "node"), &op, ret_error) ||
	    !ask_about(ctl, "vm", field_text(before, "uuid"), &after, ret_error))
		return false;
	row = json_object_get(after, "rehearsal");
	if (field_is(row, "point", point)) {
		*ret_row = json_incref(row);
		return true;
	}
	*ret_error = ctl_error_make(wait_exit(op, false) ?: EXIT_UNKNOWN, "not-ready",
				    "the rehearsal of %s on %s has no result: %s", name,
				    field_text(plan, "node"), field_text(op, "text"));
	return false;
}

int cmd_vm_rehearse(struct ctl *ctl, const struct cli_call *call)
{
	const char *name = cli_word(call, 0);
	json_auto_t *plan = NULL, *row = NULL;
	struct ctl_error error = { 0 };

	/* --timeout is the guest's time, and not that of the whole command. */
	ctl->end_ms = 0;
	if (ctl->timeout_ms > TIMEOUT_MAX_MS) {
		error = ctl_error_input(EXIT_USAGE, "--timeout", "--timeout can be at most 24h");
		return ctl_fail(ctl, &error);
	}
	if (!backup_may_begin(ctl, &error) || !find_node(ctl, name, &plan, &error))
		return ctl_fail(ctl, &error);
	forecast_removals(ctl, name);
	if (cli_has(call, "plan")) {
		warn_of_stand_in(name, plan);
		return tell_plan(ctl, name, plan);
	}
	if (!rehearse(ctl, name, &row, &error))
		return ctl_fail(ctl, &error);
	return tell_row(ctl, name, row);
}

/* ---------------------------------------------------------------- vm rehearsal-screen */

static bool read_screen(struct ctl *ctl, const char *name, const json_t *rehearsal,
			struct buf *picture, struct ctl_error *ret_error)
{
	const char *path = field_text(rehearsal, "screenshot");
	_cleanup_(freep) char *directory = NULL;
	struct store_watch *watch;
	int r;

	if (!*path)
		return CTL_REFUSE(ret_error, "not-ready", "%s has no screenshot: %s", name,
				  json_is_object(rehearsal)
					  ? "its last rehearsal has left none"
					  : "it was never rehearsed; see clusterctl vm rehearse");
	if (!strstr(last_part(path), "screen.p"))
		return CTL_REFUSE(ret_error, "failed", "%s is not the name of a screenshot", path);
	directory = file_path_above(path);
	watch = store_watch_begin(ctl, directory);
	r = backup_file_read(path, SCREEN_MAX, picture);
	store_watch_end(watch);
	if (r == -ENOENT)
		return CTL_REFUSE(ret_error, "not-ready", "this node does not have the screenshot "
				  "%s: run the command on %s, or rehearse %s again if the restore "
				  "point has expired", path, field_text(rehearsal, "node_name"),
				  name);
	if (r < 0)
		return CTL_REFUSE(ret_error, "failed", "the screenshot %s cannot be read%s: %s",
				  path, r == -EACCES ? ", except by root" : "", strerror(-r));
	return true;
}

/* A screen may show secrets, and anybody can guess the name that the user has not chosen. */
static bool write_screen(const char *path, bool is_chosen, const struct buf *picture,
			 struct ctl_error *ret_error)
{
	int flags = O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | (is_chosen ? 0 : O_NOFOLLOW);
	int fd = open(path, flags, 0600);
	FILE *file = fd < 0 ? NULL : fdopen(fd, "w");
	bool is_written = file && fwrite(picture->data, 1, picture->len, file) == picture->len;

	if (file && fclose(file) == 0 && is_written)
		return true;
	return CTL_REFUSE(ret_error, "failed", "%s cannot be written: %s", path, strerror(errno));
}

static int print_screen(const struct buf *picture, bool is_png)
{
	gnutls_datum_t text;
	json_t *json;

	if (gnutls_base64_encode2(&(gnutls_datum_t){ picture->data, (unsigned)picture->len },
				  &text) < 0)
		return EXIT_FAILED;
	json = json_pack("{s:s,s:s%}", "type", is_png ? "image/png" : "image/x-portable-pixmap",
			 "base64", text.data, (size_t)text.size);
	gnutls_free(text.data);
	return ctl_print_json(json);
}

int cmd_vm_rehearsal_screen(struct ctl *ctl, const struct cli_call *call)
{
	const char *name = cli_word(call, 0), *to = cli_word(call, 1);
	_cleanup_(buf_free) struct buf picture = { 0 };
	_cleanup_(freep) char *usual = NULL;
	struct ctl_error error = { 0 };
	json_auto_t *vm = NULL;
	const json_t *rehearsal;
	bool is_png;

	if (!ask_about(ctl, "vm", name, &vm, &error))
		return ctl_fail(ctl, &error);
	rehearsal = json_object_get(vm, "rehearsal");
	is_png = !strstr(last_part(field_text(rehearsal, "screenshot")), ".ppm");
	usual = mem_printf("%s-rehearsal.%s", field_text(vm, "name"), is_png ? "png" : "ppm");
	if (!read_screen(ctl, name, rehearsal, &picture, &error) ||
	    ((to || !ctl->json) && !write_screen(to ?: usual, to, &picture, &error)))
		return ctl_fail(ctl, &error);
	if (ctl->json)
		return print_screen(&picture, is_png);
	ctl_say("The screenshot is in %s", to ?: usual);
	return EXIT_OK;
}
