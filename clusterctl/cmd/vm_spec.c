/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm spec and vm apply: a VM as one typed document, which is read and written. */
#include <errno.h>
#include <string.h>

#include "api/json_field.h"
#include "api/vm_spec.h"
#include "base/mem.h"
#include "clusterctl/cli/table.h"
#include "clusterctl/client/arguments.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/content/deadline.h"
#include "clusterctl/spec/command.h"
#include "clusterctl/spec/plan.h"
#include "clusterctl/spec/settings.h"

enum { DOCUMENT_MAX = 1 << 20 };

int cmd_vm_spec(struct ctl *ctl, const struct cli_call *call)
{
	struct ctl_error error = { 0 };
	json_t *vm;

	content_deadline_begin(ctl);
	vm = spec_ask_vm(ctl, cli_word(call, 0), &error);
	content_deadline_end();
	return vm ? ctl_print_json(vm) : ctl_fail(ctl, &error);
}

/* The output of vm spec is a valid input, so its other fields are allowed. */
static bool document_check(json_t *document, struct ctl_error *ret_error)
{
	_cleanup_(vm_spec_fault_free) struct vm_spec_fault fault = { 0 };

	json_object_del(document, "name");
	json_object_del(document, "status");
	if (json_object_size(document) != (json_object_get(document, "etag") ? 2 : 1) ||
	    !json_object_get(document, "spec"))
		return CTL_REFUSE(ret_error, "invalid", "the document must have the VM's fields "
				  "below \"spec\", as in {\"spec\": {\"vcpus\": 2}}");
	if (vm_spec_check(json_object_get(document, "spec"), &fault))
		return true;
	return CTL_BLAME(ret_error, fault.field, "%s", buf_str(&fault.why));
}

/* The parser's own message quotes the text, which may be a secret for cloud-init. */
static bool document_read(const char *path, json_t **ret, struct ctl_error *ret_error)
{
	_cleanup_(buf_free) struct buf text = { 0 };
	int r = arguments_read_text(path, DOCUMENT_MAX, &text);
	const char *name = strcmp(path, "-") == 0 ? "the input" : path;
	json_error_t flaw;

	if (r < 0)
		return CTL_REFUSE(ret_error, "invalid", "%s cannot be read: %s", name,
				  r == -EFBIG	 ? "it exceeds the limit of 1 MiB"
				  : r == -EILSEQ ? "it is not UTF-8 text"
						 : strerror(-r));
	*ret = json_loads(buf_str(&text), JSON_REJECT_DUPLICATES, &flaw);
	if (!*ret)
		return CTL_REFUSE(ret_error, "invalid", "%s %s in line %d, column %d", name,
				  json_error_code(&flaw) == json_error_duplicate_key
					  ? "repeats a field" : "is not valid JSON",
				  flaw.line, flaw.column);
	return document_check(*ret, ret_error);
}

static void print_changes(const struct ctl *ctl, const json_t *changes)
{
	static const char *const columns[] = { "FIELD", "WHEN", "CHANGE", NULL };
	_cleanup_(table_freep) struct table *table = table_new(columns);
	const json_t *change;
	size_t i;

	json_array_foreach(changes, i, change) {
		const json_t *old = json_object_get(change, "from");
		_cleanup_(freep) char *from = json_dumps(old, JSON_ENCODE_ANY);
		_cleanup_(freep) char *to =
			json_dumps(json_object_get(change, "to"), JSON_ENCODE_ANY);

		table_cell(table, field_text(change, "field"));
		table_cell(table, field_text(change, "when"));
		if (json_is_null(old))
			table_cell(table, to);
		else
			table_cellf(table, "%s -> %s", from, to);
	}
	if (json_array_size(changes))
		table_write(table, stdout, ctl->colour);
}

/* The name and the options are those of ctl->call, which is a call of vm apply. */
static int document_apply(struct ctl *ctl, const json_t *document)
{
	const struct cli_call *call = ctl->call;
	_cleanup_(spec_plan_free) struct spec_plan plan = { 0 };
	struct ctl_error error = { 0 };
	json_auto_t *result = NULL;

	if (spec_plan_make(&plan, ctl, cli_word(call, 0), document, &error))
		result = spec_plan_run(&plan, &error);
	if (!result) {
		spec_settings_blame(plan.given, cli_word(call, 0), &error);
		return ctl_fail(ctl, &error);
	}
	json_object_set_new(result, "warnings", told_warnings());
	if (!ctl->json)
		print_changes(ctl, plan.changes);
	fflush(stdout);
	ctl_say_as(field_true(result, "restarted") ? SEVERITY_OUTAGE : SEVERITY_NOTE, "%s",
		   field_text(result, "text"));
	return ctl->json ? ctl_print_json(json_incref(result)) : EXIT_OK;
}

int cmd_vm_apply(struct ctl *ctl, const struct cli_call *call)
{
	json_auto_t *document = NULL;
	struct ctl_error error = { 0 };

	if (cli_has(call, "linked") && !cli_has(call, "clone-of")) {
		error = ctl_error_make(EXIT_USAGE, "invalid", "--linked needs --clone-of");
		return ctl_fail(ctl, &error);
	}
	if (!document_read(cli_word(call, 1), &document, &error))
		return ctl_fail(ctl, &error);
	return document_apply(ctl, document);
}

int cmd_vm_set_by_spec(struct ctl *ctl, const struct cli_call *call)
{
	static const char *const words[] = { "vm", "apply" }, *const passed[] = { "plan",
										  "restart" };
	const struct cli_call *own = ctl->call;
	json_auto_t *vm = NULL, *document = NULL;
	struct ctl_error error = { 0 };
	struct cli_call apply;
	json_t *spec;
	size_t used;
	int exit;

	if (cli_has(call, "next-start") && cli_has(call, "restart")) {
		error = ctl_error_make(EXIT_USAGE, "invalid", "--next-start leaves the running "
				       "guest alone, and --restart does not: give one of them");
		return ctl_fail(ctl, &error);
	}
	content_deadline_begin(ctl);
	vm = spec_ask_vm(ctl, cli_word(call, 0), &error);
	content_deadline_end();
	spec = vm ? spec_command_translate(call, json_object_get(vm, "spec"), &error) : NULL;
	document = spec ? json_pack("{s:o}", "spec", spec) : NULL;
	if (!document || !document_check(document, &error))
		return ctl_fail(ctl, &error);
	apply = (struct cli_call){ call->cli, cli_find(call->cli, words, ARRAY_SIZE(words), &used),
				   { cli_word(call, 0) }, 1 };
	/* The lists of devices are those that were just read, and would detach a newer one. */
	cli_give(&apply, "if-match", field_text(vm, "etag"));
	for (size_t i = 0; i < ARRAY_SIZE(passed); i++)
		if (cli_has(call, passed[i]))
			cli_give(&apply, passed[i], NULL);
	ctl->call = &apply;
	exit = document_apply(ctl, document);
	ctl->call = own;
	return exit;
}
