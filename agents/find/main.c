/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clusterd-find-storage iscsi|nfs HOST PORT CLUSTER [USER]: prints what a server offers (find.h),
 * for clusterctl volume find. With a user, stdin has the password for CHAP.
 */
#include <netdb.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "agents/find/find.h"
#include "base/text.h"
#include "csv/iscsi_target.h"
#include "process/tcp_probe.h"

/* Takes the first of the host's addresses that accepts a connection. */
static bool reach_server(const struct find *find, const char *host, char ret[NI_MAXHOST])
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	struct addrinfo *all = NULL;
	int r = getaddrinfo(host, NULL, &hints, &all);

	if (r != 0) {
		find_say(find, "absent", "the name cannot be resolved: %s", gai_strerror(r));
		return false;
	}
	r = -1;
	for (const struct addrinfo *at = all; at && r < 0; at = at->ai_next)
		if (!getnameinfo(at->ai_addr, at->ai_addrlen, ret, NI_MAXHOST, NULL, 0,
				 NI_NUMERICHOST))
			r = tcp_probe(ret, find->port, FIND_CONNECT_MS);
	freeaddrinfo(all);
	if (r < 0)
		find_say(find, "absent", "port %u cannot be reached: %s", find->port, strerror(-r));
	return r == 0;
}

int main(int argc, char **argv)
{
	char address[NI_MAXHOST] = "", password[ISCSI_SECRET_MAX + 2] = "";
	struct find find = { .address = address, .root = "" };
	bool is_iscsi = argc > 1 && strcmp(argv[1], "iscsi") == 0;
	uint64_t port = 0;

	if (argc < 5 || argc > 6 || (!is_iscsi && strcmp(argv[1], "nfs") != 0) ||
	    text_parse_uint(argv[3], 1, UINT16_MAX, &port) < 0) {
		fprintf(stderr, "usage: clusterd-find-storage iscsi|nfs HOST PORT CLUSTER [USER] "
				"(run by clusterctl volume find)\n");
		return 2;
	}
	signal(SIGPIPE, SIG_IGN);
	find.port = (uint32_t)port;
	find.cluster = argv[4];
	if (argc == 6) {
		password[fread(password, 1, sizeof(password) - 1, stdin)] = '\0';
		find.user = argv[5];
		find.password = password;
	}
	if (find.user && !(iscsi_target_secret_ok(find.user) && iscsi_target_secret_ok(password)))
		find_say(&find, "problem", "open-iscsi cannot store this CHAP user or password: "
			 "use at most %d bytes, no control characters, and no blank at either end",
			 ISCSI_SECRET_MAX);
	else if (reach_server(&find, argv[2], address))
		(is_iscsi ? find_iscsi : find_nfs)(&find);
	explicit_bzero(password, sizeof(password));
	return 0;
}
