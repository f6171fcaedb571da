/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clusterd-join: listens for one machine that wants to join. clusterctl token starts it and reads
 * the token from its stdout; it ends by itself, when the machine has joined or its time is over.
 */
#include "base/text.h"
#include "clusterctl/client/session.h"
#include "clusterctl/join/server.h"
#include "process/clock.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

/* The keys of the cluster are in its memory: no core file, no debugger of others. */
static void shut_windows(void)
{
	const struct rlimit none = { 0, 0 };

	setrlimit(RLIMIT_CORE, &none);
	prctl(PR_SET_DUMPABLE, 0);
}

/* The parent process reads until these descriptors are closed. */
static void detach_from_parent(void)
{
	int null = open("/dev/null", O_RDWR);

	/* Nor does it hold on to the folder that it was started in. */
	(void)!chdir("/");
	for (int fd = STDIN_FILENO; null >= 0 && fd <= STDERR_FILENO; fd++)
		dup2(null, fd);
	if (null > STDERR_FILENO)
		close(null);
}

int main(int argc, char **argv)
{
	_cleanup_(conf_free) struct conf conf = { 0 };
	struct ctl ctl = { .conf_why = "" };
	struct join_server *server = NULL;
	struct ctl_error error = { 0 };
	char why[CONF_WHY_SIZE];
	uint64_t for_ms = 0;

	if (argc != 3 || text_parse_duration(argv[2], &for_ms) < 0) {
		fputs("clusterd-join is started by clusterctl token\n", stderr);
		return EXIT_USAGE;
	}
	shut_windows();
	conf_of_node(&conf, why);
	ctl.socket = argv[1];
	if (!join_server_open(&ctl, "", &conf, &server, &error)) {
		fprintf(stderr, "%s\n", error.text);
		ctl_error_free(&error);
		return EXIT_FAILED;
	}
	puts(join_server_token(server));
	fflush(stdout);
	detach_from_parent();
	join_server_serve(server, clock_ms() + for_ms);
	join_server_close(server);
	ctl_close(&ctl);
	return EXIT_OK;
}
