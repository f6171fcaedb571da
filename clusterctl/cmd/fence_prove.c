/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/cmd/fence_prove.h"

#include "api/json_field.h"
#include "base/buf.h"
#include "clusterctl/client/arguments.h"
#include "clusterctl/client/wait_operation.h"
#include "clusterctl/report/fence_test.h"

/*
 * One test for each node of the device, one after the other: many devices take one login at a time.
 */
struct testing {
	const char *name;
	json_t *tests;		/* of --json: {"node", "op", "operation" or "error"} of each */
	struct buf failed;	/* nodes whose test failed, with commas in between */
	const char *first;	/* the first of those */
	size_t nodes_n, failed_n;
};

static json_t *begin_test(struct ctl *ctl, const char *device, const char *node,
			  struct ctl_error *ret_error)
{
	json_t *verdict = NULL;
	json_int_t id = 0;

	if (!arguments_node_id(ctl, node, &id, ret_error))
		return NULL;
	ctl_change(ctl,
		   json_pack("{s:s,s:{s:{s:s,s:I}}}", "do", "command", "command", "fence_test",
			     "name", device, "node", id),
		   &verdict, ret_error);
	return verdict;
}

static int test_unknown(json_t *test, const struct ctl_error *error)
{
	json_object_set_new(test, "error",
			    json_pack("{s:s,s:s}", "code", error->code, "text", error->text));
	return (int)error->exit;
}

/* Returns the exit status; ret_error has an error that prevented an answer. */
static int test_one(struct ctl *ctl, struct testing *testing, const char *node,
		    struct ctl_error *ret_error)
{
	json_t *verdict = begin_test(ctl, testing->name, node, ret_error), *operation = NULL;
	json_int_t op = field_number(verdict, "op");
	json_t *test = json_pack("{s:s,s:I}", "node", node, "op", op);
	int exit = EXIT_OK;

	testing->nodes_n++;
	json_array_append_new(testing->tests, test);
	json_decref(verdict);
	if (!verdict)
		return test_unknown(test, ret_error);
	if (!ctl->wait) {
		ctl_say("operation %" JSON_INTEGER_FORMAT " has started; not waiting for it", op);
		return EXIT_OK;
	}
	if (!wait_operation(ctl, op, &operation, ret_error))
		return test_unknown(test, ret_error);
	exit = fence_test_say(ctl, operation, false, (int)wait_exit(operation, false));
	json_object_set_new(test, "operation", operation);
	if (exit != EXIT_OK && testing->failed_n++ == 0)
		testing->first = node;
	if (exit != EXIT_OK)
		buf_printf(&testing->failed, "%s%s", testing->failed.len ? ", " : "", node);
	return exit;
}

/* Not all devices want a password, and not all agents say that it is missing. */
static void say_failed(const struct testing *testing, const struct fence_prove *proving)
{
	bool has_others = testing->nodes_n > 1;

	ctl_say("%s was saved, but gives no protection%s%s until it works: fix the problem and run "
		"clusterctl fence test %s%s%s. If a parameter is wrong, run clusterctl fence set "
		"%s KEY=VALUE%s",
		testing->name, has_others ? " on " : "",
		has_others ? buf_str(&testing->failed) : "", testing->name,
		has_others ? " " : "", has_others ? testing->first : "", testing->name,
		proving->has_password ? "" : ". No password was given: add --ask-secret if the "
					     "device needs one");
}

int fence_prove_run(struct ctl *ctl, const struct fence_prove *proving, json_t *verdict)
{
	struct testing testing = { .name = proving->device, .tests = json_array() };
	struct ctl_error error = { 0 };
	const json_t *node;
	int exit = EXIT_OK;
	size_t i;

	ctl_say("%s is %s", testing.name, proving->done);
	json_array_foreach(proving->nodes, i, node) {
		int one = test_one(ctl, &testing, json_string_value(node), &error);

		exit = exit == EXIT_OK ? one : exit;
		if (error.text)
			break;
	}
	json_object_set_new(verdict, "tests", testing.tests);
	if (ctl->json)
		ctl_print_json(json_incref(verdict));
	ctl->silent |= ctl->json;
	if (testing.failed_n)
		say_failed(&testing, proving);
	if (error.text) {
		ctl_say("%s was saved, but gives no protection until it is tested: run clusterctl "
			"fence test %s", testing.name, testing.name);
		exit = ctl_fail(ctl, &error);
	}
	buf_free(&testing.failed);
	json_decref(verdict);
	return exit;
}
