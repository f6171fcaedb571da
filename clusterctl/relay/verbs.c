/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/relay/verbs.h"

#include <unistd.h>

#include "api/json_field.h"
#include "api/stream.h"
#include "clusterctl/client/normalize.h"
#include "clusterctl/client/selection.h"
#include "clusterctl/relay/describe.h"
#include "clusterctl/relay/remote.h"
#include "clusterctl/report/effects.h"
#include "process/run.h"

json_t *relay_line_of_error(struct ctl_error *error)
{
	json_t *line = error->json ? json_pack("{s:O}", "error", error->json)
				   : stream_error(error->code, "%s", error->text);

	ctl_error_free(error);
	return line;
}

/* Takes the request. order: what the session is told; NULL: nothing. */
static json_t *ask_session(struct ctl *ctl, json_t *request, const json_t *order)
{
	struct ctl_error error = { 0 };
	json_auto_t *opened = NULL;
	json_t *line;
	int fd;

	if (!ctl_ask_file(ctl, request, &opened, &fd, &error))
		return relay_line_of_error(&error);
	ctl_disconnect(ctl);
	if (order)
		stream_write_line(fd, json_deep_copy(order));
	line = stream_read_line(fd, -1);
	close(fd);
	return line ? line : stream_error(order ? "unknown-outcome" : "not-ready",
					  "no reply: clusterd has stopped, or libvirt is hanging");
}

static json_t *answer_picture(struct ctl *ctl, const json_t *request)
{
	return ask_session(ctl, json_deep_copy(request), NULL);
}

static json_t *answer_describe(struct ctl *ctl, const json_t *request)
{
	return stream_data(describe_commands(&ctl_cli));
}

/* The call borrows from ret_argv. Returns the line of an error, or NULL. */
static json_t *parse_args(const json_t *request, struct argv *ret_argv, struct cli_call *ret_call)
{
	_cleanup_(freep) char *complaint = NULL;
	size_t i, size = 0;
	FILE *err = open_memstream(&complaint, &size);
	json_t *word;
	int r;

	if (!err)
		return stream_error("not-ready", "the relay has no memory left");
	argv_add(ret_argv, ctl_cli.program);
	json_array_foreach(json_object_get(request, "args"), i, word)
		argv_add(ret_argv, json_string_value(word) ?: "");
	r = cli_parse(&ctl_cli, (int)ret_argv->count, ret_argv->items, err, ret_call);
	fclose(err);
	if (r < 0 || !ret_call->command || cli_has(ret_call, "help") ||
	    cli_has(ret_call, "version"))
		return stream_error("invalid", "%s", r < 0 ? complaint : "args must be a command");
	return NULL;
}

static json_t *answer_effects(struct ctl *ctl, const json_t *request)
{
	_cleanup_(normalized_free) struct normalized normalized = { 0 };
	_cleanup_(argv_free) struct argv argv = { 0 };
	struct cli_call call;
	json_t *error = parse_args(request, &argv, &call);

	if (error)
		return error;
	normalize_values(&call, &normalized);
	return stream_data(json_pack("{s:o}", "consequences", effects_of(ctl, &call)));
}

/* NULL if the daemon does not say it. */
static json_t *ask_who(struct ctl *ctl)
{
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	json_t *self = NULL;

	ctl_ask_object(ctl, ctl_request("whoami"), &self, &error);
	return self;
}

/* The request for a session in which root runs the command for an owner; NULL: it is no such. */
static json_t *owner_session(const json_t *request)
{
	_cleanup_(argv_free) struct argv argv = { 0 };
	struct cli_call call;
	json_auto_t *error = parse_args(request, &argv, &call);

	if (error || remote_right(&call) != VM_RIGHT_KEEP || selection_is(cli_word(&call, 0)))
		return NULL;
	return json_pack("{s:s,s:s}", "do", "as-owner", "name", cli_word(&call, 0));
}

/* This only chooses the user. The command's own process decides whether it may run. */
static json_t *answer_run(struct ctl *ctl, const json_t *request)
{
	const struct cli_command *command = remote_command(&ctl_cli, request);
	enum role role = command ? remote_role(command, false) : ROLE_READER;
	bool reads = command && command->reads_as_root;
	json_auto_t *self = geteuid() != 0 && (role == ROLE_ADMINISTRATOR || reads) ? ask_who(ctl)
										    : NULL;
	json_t *session;

	if (role_named(field_text(self, "role")) == ROLE_ADMINISTRATOR)
		return ask_session(ctl, ctl_request("as-root"), request);
	if (json_array_size(json_object_get(self, "grants")) && (session = owner_session(request)))
		return ask_session(ctl, session, request);
	if (geteuid() != 0 && reads)
		return ask_session(ctl, ctl_request("read-as-root"), request);
	ctl_disconnect(ctl);
	/* A change of several steps is not left half done because a tab is closed. */
	return remote_run(request, role > ROLE_READER);
}

/* The result of a command, as if the daemon had given it. Takes args. */
static json_t *answer_by_command(struct ctl *ctl, json_t *args)
{
	json_auto_t *request = json_pack("{s:o}", "args", args), *line = answer_run(ctl, request);
	json_t *data = json_object_get(line, "data"), *result = json_object_get(data, "result");

	if (!data)
		return json_incref(line);
	if (field_number(data, "exit") == EXIT_OK)
		return stream_data(json_incref(result));
	return json_object_get(result, "error")
		       ? json_incref(result)
		       : stream_error("invalid", "%s", field_text(data, "said"));
}

static json_t *answer_disk_new(struct ctl *ctl, const json_t *request)
{
	return answer_by_command(ctl, json_pack("[s,s,s]", "__disk-new",
						field_text(request, "name"),
						field_text(request, "disk")));
}

static json_t *answer_media(struct ctl *ctl, const json_t *request)
{
	return answer_by_command(ctl, json_pack("[s]", "__media"));
}

static const struct {
	const char *name;
	json_t *(*answer)(struct ctl *ctl, const json_t *request);	/* NULL: it is refused */
	const char *keys[3];
} verbs[] = {
	{ "run", answer_run, { "args", "input" } },
	{ "describe", answer_describe },
	{ "effects", answer_effects, { "args" } },
	{ "picture", answer_picture, { "name" } },
	{ "disk-new", answer_disk_new, { "name", "disk" } },
	{ "media", answer_media },
	{ "backup" }, { "screen" }, { "console" }, { "as-root" }, { "login" }, { "channel-secret" },
	{ "read-as-root" }, { "as-owner" },
};

json_t *relay_answer_own(struct ctl *ctl, const json_t *request)
{
	for (size_t i = 0; i < ARRAY_SIZE(verbs); i++) {
		json_auto_t *rest = NULL;

		if (!field_is(request, "do", verbs[i].name))
			continue;
		if (!verbs[i].answer)
			return stream_error("bad-request",
					    "%s is not available through a relay: use the daemon's "
					    "socket", verbs[i].name);
		rest = json_copy((json_t *)request);
		json_object_del(rest, "id");
		json_object_del(rest, "do");
		for (const char *const *key = verbs[i].keys; *key; key++)
			json_object_del(rest, *key);
		if (json_object_size(rest))
			return stream_error("bad-request",
					    "%s does not accept the key '%.60s'", verbs[i].name,
					    json_object_iter_key(json_object_iter(rest)));
		return verbs[i].answer(ctl, request);
	}
	return NULL;
}
