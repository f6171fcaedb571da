/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * __session: what the daemon runs as root for a client whose role allows it
 * (clusterd/control/helpers.h). stdin and stdout are that client's stream (api/stream.h).
 */
#include <poll.h>
#include <pthread.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/argv.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/relay/remote.h"
#include "clusterctl/relay/verbs.h"
#include "clusterctl/vm/location.h"
#include "conf/conf.h"
#include "frontends/screen/guest.h"
#include "frontends/screen/line.h"
#include "process/priority.h"

enum { OPEN_S = 45, ORDER_MS = 10000, READER_ORDER_MAX = 4096 };

static int answer(json_t *line)
{
	return stream_write_line(STDOUT_FILENO, line) ? EXIT_OK : EXIT_FAILED;
}

/* An upload reads the rest of the stream, so it runs in this process (content/send.h). */
static int serve_upload(const json_t *order)
{
	const struct cli_command *command = remote_command(&ctl_cli, order);
	_cleanup_(argv_free) struct argv argv = { 0 };
	json_t *result = NULL, *word;
	size_t i;
	int exit;

	if (!command || command->run != cmd_image_upload)
		return answer(stream_error("bad-request", "only image upload takes a stream"));
	argv_add_all(&argv, "clusterctl", "--json", NULL);
	json_array_foreach(json_object_get(order, "args"), i, word)
		argv_add(&argv, json_string_value(word) ?: "");
	ctl_keep_json(&result);
	exit = ctl_main((int)argv.count, argv.items);
	return answer(stream_data(json_pack("{s:i,s:o?}", "exit", exit, "result", result)));
}

/* The order must come at once: the stream is no right to keep for later. */
static int serve_run(struct ctl *ctl, const char *user)
{
	json_auto_t *order = stream_read_line(STDIN_FILENO, ORDER_MS);

	remote_prepare(ctl->socket, json_pack("{s:s}", "for", user));
	umask(022);
	return field_true(order, "streams") ? serve_upload(order) : answer(remote_run(order, true));
}

/* An owner can send any order. Its command asks the daemon whether it may run (relay/remote.h). */
static int serve_owner(struct ctl *ctl, const char *user, const char *uuid)
{
	json_auto_t *order = stream_read_short_line(STDIN_FILENO, ORDER_MS, READER_ORDER_MAX);
	const struct cli_command *command = remote_command(&ctl_cli, order);

	if (!command || command->right != VM_RIGHT_KEEP)
		return answer(stream_error("denied", "an owner cannot have that run as root"));
	remote_prepare(ctl->socket, json_pack("{s:s,s:s}", "for", user, "owner_of", uuid));
	umask(022);
	return answer(remote_run(order, true));
}

/* Any reader can send the order, so it must be a list, and gets only a reader's rights. */
static int serve_read(struct ctl *ctl, const char *user)
{
	json_auto_t *order = stream_read_short_line(STDIN_FILENO, ORDER_MS, READER_ORDER_MAX);
	const struct cli_command *command = remote_command(&ctl_cli, order);

	if (!order)
		return answer(stream_error("bad-request",
					   "the request must be one line of JSON of at most %d "
					   "bytes", READER_ORDER_MAX));
	if (!command || !command->reads_as_root)
		return answer(stream_error("denied",
					   "only list commands can be run as root on behalf of a "
					   "user with the reader role"));
	remote_prepare(ctl->socket, json_pack("{s:s,s:s}", "for", user, "role", "reader"));
	return answer(remote_run(order, false));
}

/* vm console outlives the end of its input, and would keep the console from the next user. */
static void *end_with_client(void *context)
{
	while (poll(&(struct pollfd){ .fd = STDIN_FILENO }, 1, -1) < 0)
		;
	_exit(EXIT_OK);
}

static int serve_console(struct ctl *ctl, const char *name, bool force)
{
	const char *words[] = { "clusterctl", "--socket", ctl->socket, "vm", "console", name,
				force ? "--force" : NULL, NULL };
	pthread_t thread;

	if (pthread_create(&thread, NULL, end_with_client, NULL) != 0)
		return EXIT_FAILED;
	answer(stream_data(json_object()));
	dup2(STDOUT_FILENO, STDERR_FILENO);
	return ctl_main((int)ARRAY_SIZE(words) - 1 - !force, (char **)words);
}

static json_t *call_node(struct ctl *ctl, const struct vm_location *place, struct screen_line *line)
{
	json_auto_t *node = NULL, *asked = json_pack("{s:s}", "uuid", place->uuid);
	struct ctl_error error = { 0 };
	json_t *said = NULL;
	const char *why;

	if (!ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "node", "name", place->node), &node,
			    &error))
		return relay_line_of_error(&error);
	why = screen_line_call(line, field_text(node, "address"));
	if (!why && screen_line_send(line, asked))
		said = screen_line_receive(line);
	return said ? said
		    : stream_error("not-ready",
				   "cannot get the VM's screen from node %s on TCP port %d: %s; "
				   "check the firewall and clusterd-screen.socket on that node",
				   place->node, SCREEN_PORT, why ? why : "the node is not "
				   "responding");
}

static int serve_screen(struct ctl *ctl, const struct vm_location *place, bool is_here)
{
	_cleanup_(screen_line_close) struct screen_line line = { 0 };
	int fd = -1;
	json_t *said = is_here ? screen_open(place->uri, place->uuid, &fd)
			       : call_node(ctl, place, &line);
	bool is_open = json_object_get(said, "data");

	ctl_disconnect(ctl);
	alarm(0);
	if (answer(said) != EXIT_OK || !is_open)
		return EXIT_FAILED;
	stream_join(&(struct stream_end){ STDIN_FILENO, STDOUT_FILENO },
		    is_here ? &(struct stream_end){ fd, fd } : &line.end);
	return EXIT_OK;
}

int cmd_session(struct ctl *ctl, const struct cli_call *call)
{
	const char *kind = cli_word(call, 0), *name = cli_word(call, 2);
	_cleanup_(vm_location_free) struct vm_location place = { 0 };
	_cleanup_(conf_free) struct conf conf = { 0 };
	struct ctl_error error = { 0 };
	char why[CONF_WHY_SIZE];

	/* It has inherited the daemon's protection from the memory killer. */
	priority_give_way();
	if (strcmp(kind, "run") == 0)
		return serve_run(ctl, cli_word(call, 1));
	if (strcmp(kind, "read") == 0)
		return serve_read(ctl, cli_word(call, 1));
	if (strcmp(kind, "own") == 0)
		return serve_owner(ctl, cli_word(call, 1), name);
	alarm(OPEN_S);
	conf_of_node(&conf, why);
	if (!vm_location_find(ctl, name, conf.libvirt_uri, &place, &error))
		return answer(relay_line_of_error(&error));
	if (!vm_location_is_alive(&place))
		return answer(stream_error("wrong-state",
					   "%s is %s, so there is nothing to display", name,
					   place.state));
	if (strcmp(kind, "screen") == 0)
		return serve_screen(ctl, &place, strcmp(place.uri, conf.libvirt_uri) == 0);
	ctl_disconnect(ctl);
	if (strcmp(kind, "picture") == 0)
		return answer(screen_picture(place.uri, place.uuid));
	alarm(0);
	return serve_console(ctl, name, strcmp(kind, "console-force") == 0);
}
