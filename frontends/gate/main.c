/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clusterd-gate: the control protocol by HTTPS, for holders of a key. */
#include <err.h>
#include <errno.h>
#include <getopt.h>
#include <gnutls/gnutls.h>
#include <jansson.h>
#include <libxml/parser.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

#include "config.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "conf/conf.h"
#include "frontends/gate/http.h"
#include "frontends/gate/limits.h"
#include "process/clock.h"

#define PORT "16526"

enum { EXIT_USAGE = 2, KEEPALIVE_S = 60 };

static const char usage[] =
	"usage: clusterd-gate [OPTION...]\n\n"
	"Serves this node's clusterd over HTTPS. Clients need a key from clusterctl key add.\n\n"
	"  --tls DIR       directory of cert.pem and key.pem (default: " GATE_CONF_DIR ")\n"
	"  --port N        listen on this TCP port (default: " PORT ")\n"
	"  --address IP    listen only on this address (default: all)\n"
	"  --socket PATH   the control socket (default: from clusterd.conf)\n";

struct options {
	const char *tls, *port, *address, *socket;
};

static struct options read_options(int argc, char **argv)
{
	static const struct option known[] = {
		{ "tls", required_argument, NULL, 't' },
		{ "port", required_argument, NULL, 'p' },
		{ "address", required_argument, NULL, 'a' },
		{ "socket", required_argument, NULL, 's' },
		{ "help", no_argument, NULL, 'h' },
		{ "version", no_argument, NULL, 'v' },
		{ 0 },
	};
	struct options options = { GATE_CONF_DIR, PORT };
	uint64_t port;

	for (int c; (c = getopt_long(argc, argv, "h", known, NULL)) >= 0;) {
		if (c == 't')
			options.tls = optarg;
		else if (c == 'p')
			options.port = optarg;
		else if (c == 'a')
			options.address = optarg;
		else if (c == 's')
			options.socket = optarg;
		else if (c == 'h')
			exit(fputs(usage, stdout) < 0);
		else if (c == 'v')
			exit(puts("clusterd-gate " PACKAGE_VERSION) < 0);
		else
			errx(EXIT_USAGE, "see clusterd-gate --help");
	}
	if (optind < argc)
		errx(EXIT_USAGE,
		     "'%s' is not a valid option: see clusterd-gate --help", argv[optind]);
	if (text_parse_uint(options.port, 1, UINT16_MAX, &port) < 0)
		errx(EXIT_USAGE,
		     "the port must be a number from 1 to 65535, not '%s'", options.port);
	return options;
}

static const char *read_pem(const char *folder, const char *name)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", folder, name);
	gnutls_datum_t content;

	if (gnutls_load_file(path, &content) < 0)
		err(1, "cannot read %s (see clusterd-gate(8))", path);
	return (const char *)content.data;
}

static void set_option(int fd, int level, int name, int value)
{
	setsockopt(fd, level, name, &value, sizeof(value));
}

static int listen_on(const char *address, const char *port)
{
	const struct addrinfo hints = { .ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM };
	struct addrinfo *found;
	int fd;

	if (getaddrinfo(address ?: "::", port, &hints, &found) != 0)
		errx(EXIT_USAGE, "--address requires an IP address");
	fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0 && errno == EAFNOSUPPORT && !address) {
		freeaddrinfo(found);
		return listen_on("0.0.0.0", port);
	}
	if (fd < 0)
		err(1, "cannot create a socket");
	set_option(fd, SOL_SOCKET, SO_REUSEADDR, 1);
	set_option(fd, IPPROTO_IPV6, IPV6_V6ONLY, 0);
	/* A command runs as long as its client is there, so a dead client must be noticed. */
	set_option(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
	set_option(fd, IPPROTO_TCP, TCP_KEEPIDLE, KEEPALIVE_S);
	if (bind(fd, found->ai_addr, found->ai_addrlen) < 0 || listen(fd, SOMAXCONN) < 0)
		err(1, "port %s cannot be opened", port);
	freeaddrinfo(found);
	return fd;
}

static char *socket_of_node(void)
{
	_cleanup_(conf_free) struct conf conf = { 0 };
	char why[CONF_WHY_SIZE];

	conf_of_node(&conf, why);
	return mem_printf("%s/operator.sock", conf.run_dir);
}

int main(int argc, char **argv)
{
	const struct options options = read_options(argc, argv);
	static struct gate_http http;

	if (geteuid() == 0)
		errx(1, "refusing to run as root, because this service is exposed to the network: "
		     "run systemctl start clusterd-gate");
	/* Keys pass through its memory. */
	prctl(PR_SET_DUMPABLE, 0);
	unsetenv("CLUSTERD_LOGIN");
	signal(SIGPIPE, SIG_IGN);
	signal(SIGCHLD, SIG_DFL);
	json_object_seed(0);
	xmlInitParser();
	http.socket = options.socket ?: socket_of_node();
	http.certificate = read_pem(options.tls, "cert.pem");
	http.key = read_pem(options.tls, "key.pem");
	http.listener = listen_on(options.address, options.port);
	if (gate_http_start(&http) < 0)
		errx(1, "cannot serve HTTPS: cert.pem and key.pem must be in PEM format, match "
		     "each other, and have no password");
	sd_notify(0, "READY=1");
	for (;;) {
		clock_sleep(1000);
		gate_arrival_enforce(clock_ms());
	}
}
