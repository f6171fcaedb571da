/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clusterd-screen: gives one screen to another node. systemd starts it for each connection. */
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/connection.h"
#include "api/json_field.h"
#include "base/mem.h"
#include "conf/conf.h"
#include "frontends/screen/guest.h"
#include "frontends/screen/line.h"

enum { ASK_MS = 10000, OPEN_S = 40, CA_LOOK_S = 1 };

static struct stat first_ca;

/* A session must not outlast the trust in its caller, which cluster rekey withdraws. */
static void end_with_ca(int signal_number)
{
	struct stat now;

	if (stat(SCREEN_CA, &now) < 0 || now.st_mtim.tv_sec != first_ca.st_mtim.tv_sec ||
	    now.st_mtim.tv_nsec != first_ca.st_mtim.tv_nsec)
		_exit(0);
	alarm(CA_LOOK_S);
}

/* The data of all records; NULL: there is no good answer. Takes the request. */
static json_t *ask_daemon(const struct conf *conf, json_t *request)
{
	_cleanup_(freep) char *path = mem_printf("%s/operator.sock", conf->run_dir);
	_cleanup_(client_reply_free) struct client_reply reply = { 0 };
	_cleanup_(client_freep) struct client *client = NULL;

	if (client_open(path, &client) == 0)
		client_ask(client, request, ASK_MS, &reply);
	json_decref(request);
	return json_incref(reply.records);
}

/* The authority may be a company's, or the node may have been removed since. */
static bool is_from_node(const struct screen_line *line, const json_t *pages)
{
	const json_t *page, *node;
	size_t p, i;

	json_array_foreach(pages, p, page)
		json_array_foreach(page, i, node)
			if (screen_line_is_from(line, field_text(node, "address")) ||
			    screen_line_is_from(line, field_text(node, "name")))
				return true;
	return false;
}

static json_t *open_asked(const struct conf *conf, struct screen_line *line, int *ret_fd)
{
	json_auto_t *asked = screen_line_receive(line), *vm = NULL;
	json_auto_t *nodes = ask_daemon(conf, json_pack("{s:s}", "do", "nodes"));
	const char *uuid = field_text(asked, "uuid");

	if (!nodes)
		return stream_error("not-ready", "clusterd does not answer on the VM's node");
	if (!is_from_node(line, nodes))
		return stream_error("denied",
				    "the certificate does not belong to a node of this cluster");
	vm = ask_daemon(conf, json_pack("{s:s,s:s}", "do", "vm", "name", uuid));
	if (!vm)
		return stream_error("no-such", "there is no such VM in this cluster");
	return screen_open(conf->libvirt_uri, uuid, ret_fd);
}

int main(void)
{
	_cleanup_(screen_line_close) struct screen_line line = { 0 };
	_cleanup_(conf_free) struct conf conf = { 0 };
	json_auto_t *answer = NULL;
	char conf_why[CONF_WHY_SIZE];
	const char *why;
	int fd = -1;

	signal(SIGPIPE, SIG_IGN);
	alarm(OPEN_S);
	stat(SCREEN_CA, &first_ca);
	why = screen_line_accept(&line, STDIN_FILENO);
	if (!why) {
		conf_of_node(&conf, conf_why);
		answer = open_asked(&conf, &line, &fd);
		screen_line_send(&line, answer);
		why = field_text(json_object_get(answer, "error"), "text");
	}
	if (fd < 0) {
		fprintf(stderr, "refused reason=\"%s\"\n", why);
		return 1;
	}
	signal(SIGALRM, end_with_ca);
	alarm(CA_LOOK_S);
	stream_join(&line.end, &(struct stream_end){ fd, fd });
	return 0;
}
