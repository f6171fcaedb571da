/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clusterd-dlm-fence: dlm_controld asks whether a node that is gone has been fenced.
 *
 * It is the program of fence_all in /etc/dlm/dlm.conf. dlm_controld writes node=N and fail_time=T
 * to stdin, and takes the exit status 0 as proof: then the others get the node's locks, replay its
 * journal and write. So there is no 0 without the cluster's confirmation, nor before that node's
 * own dlm_controld has gone (expel_member.h). This program fences no node; the cluster does that.
 *
 * After a failure dlm_controld asks on another node, on each of them once, and then never again:
 * all would wait for those locks for ever. So this program ends only with a yes. If the node joins
 * anew, dlm_controld kills it.
 */
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "agents/dlm/ask_daemon.h"
#include "agents/dlm/expel_member.h"
#include "agents/dlm/wake_controld.h"
#include "base/cleanup.h"
#include "conf/conf.h"

enum { TELL_MS = 60000, EVERY_MS = 250, INPUT_MS = 5000, INPUT_MAX = 4096, PATH_SIZE = 200 };

/* Reads to the end of the input, or until nothing more comes. */
static void read_input(char ret[INPUT_MAX])
{
	struct pollfd p = { .fd = 0, .events = POLLIN };
	size_t len = 0;
	ssize_t n = 1;

	while (n > 0 && len < INPUT_MAX - 1 && poll(&p, 1, INPUT_MS) > 0) {
		n = read(0, ret + len, INPUT_MAX - 1 - len);
		len += n > 0 ? (size_t)n : 0;
	}
	ret[len] = '\0';
}

int main(void)
{
	_cleanup_(conf_free) struct conf conf = { 0 };
	char wrong[CONF_WHY_SIZE], why[DLM_WHY_SIZE], path[PATH_SIZE], input[INPUT_MAX];
	pid_t parent = getppid();
	uint32_t node;

	read_input(input);
	if (!dlm_read_node(input, &node)) {
		fprintf(stderr, "clusterd-dlm-fence: dlm_controld did not pass a node on stdin\n");
		return 1;
	}
	conf_of_node(&conf, wrong);
	snprintf(path, sizeof(path), "%s/operator.sock", conf.run_dir);
	while (!dlm_ask(path, node, TELL_MS, EVERY_MS, why) || !dlm_expel(path, node, why)) {
		fprintf(stderr, "clusterd-dlm-fence: node %u: %s\n", node, why);
		/* The parent, which wanted the answer, is gone. */
		if (getppid() != parent)
			return 1;
	}
	dlm_wake_at_end();
	return 0;
}
