/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A join server in a process of its own, a scripted daemon behind it, and its clients. */
#include "base/mem.h"
#include "clusterctl/join/client.h"
#include "clusterctl/join/listener.h"
#include "clusterctl/join/precheck.h"
#include "clusterctl/join/server.h"
#include "join/driver/tls.h"
#include "join/token.h"
#include "process/clock.h"
#include "tests/unit/fake_daemon.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"
#include "wire/frame.h"
#include "wire/schema.pb-c.h"

#include <arpa/inet.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum { LONG_MS = 30000 };

#define STATUS(ring)                                                                               \
	OK("{\"current\":true,\"cluster\":{\"name\":\"hall1\",\"feature_level\":1,\"ring\":" ring  \
	   "},\"node\":{\"name\":\"n1\",\"version\":\"1.0\"}}")
#define N1                                                                                         \
	"{\"id\":1,\"name\":\"n1\",\"state\":\"up\",\"address\":\"10.0.0.1\","                     \
	"\"ring_links\":[\"10.0.0.1\"]}"
#define N2(state)                                                                                  \
	"{\"id\":2,\"name\":\"n2\",\"state\":\"" state "\",\"address\":\"10.0.0.2\","              \
	"\"ring_links\":[\"10.0.0.2\"]}"
#define ASK_STATUS "{\"do\":\"status\"}"
#define ASK_NODES "{\"do\":\"nodes\"}"

static char root[FAKE_ROOT_SIZE];
static const char *replaces = ""; /* what who knocks says */
static bool only_looks;
static const char *from = "127.0.0.1"; /* which address it has */
static struct conf conf;
static struct buf ca_key, ca;

static void make_root(void)
{
	struct buf why = { 0 };

	fake_root_make(root);
	conf_init(&conf);
	CU_ASSERT_EQUAL_FATAL(certificate_make_key(&ca_key, &why), 0);
	CU_ASSERT_EQUAL_FATAL(certificate_make_ca("hall1", &ca_key, &ca, &why), 0);
	fake_root_put(root, "/etc/corosync/corosync.conf", "nodeid: 1\nnodeid: 2\n");
	fake_root_put(root, "/etc/corosync/authkey", "the authkey");
	fake_root_put(root, CLUSTERD_CONF_DIR "/secret.key", "the secret key");
	fake_root_put(root, CLUSTERD_CONF_DIR "/ca.key", buf_str(&ca_key));
	fake_root_put(root, "/etc/pki/CA/cacert.pem", buf_str(&ca));
	fake_root_put(root, CLUSTERD_CONF_DIR "/qemu-ca.key", "the key for QEMU");
	fake_root_put(root, "/etc/pki/qemu/ca-cert.pem", "the CA for QEMU");
}

static void remove_root(void)
{
	certificate_wipe(&ca_key);
	buf_free(&ca);
	conf_free(&conf);
	fake_root_remove(root);
}

/* Its token comes back by a pipe. */
static pid_t start_server(uint64_t for_ms, struct token *ret_token)
{
	char text[TOKEN_TEXT_SIZE] = "";
	int ends[2];
	pid_t pid;

	CU_ASSERT_EQUAL_FATAL(pipe(ends), 0);
	pid = fork();
	if (pid == 0) {
		struct ctl ctl = { .socket = fake_daemon_socket, .conf_why = "" };
		struct join_server *server = NULL;
		struct ctl_error error;

		if (!join_server_open(&ctl, root, &conf, &server, &error) ||
		    write(ends[1], join_server_token(server), sizeof(text)) < 0)
			_exit(1);
		join_server_serve(server, clock_ms() + for_ms);
		join_server_close(server);
		ctl_close(&ctl);
		_exit(0);
	}
	CU_ASSERT_EQUAL(read(ends[0], text, sizeof(text)), (ssize_t)sizeof(text));
	close(ends[0]);
	close(ends[1]);
	CU_ASSERT_EQUAL_FATAL(token_read(text, ret_token), 0);
	return pid;
}

static int connect_to(const struct token *token)
{
	const struct sockaddr_in at = { .sin_family = AF_INET,
					.sin_port = htons(token->port),
					.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	struct sockaddr_in own = { .sin_family = AF_INET };
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	inet_pton(AF_INET, from, &own.sin_addr);
	CU_ASSERT_EQUAL(bind(fd, (const struct sockaddr *)&own, sizeof(own)), 0);
	CU_ASSERT_EQUAL_FATAL(connect(fd, (const struct sockaddr *)&at, sizeof(at)), 0);
	return fd;
}

static struct tls *knock(const struct token *token)
{
	struct buf why = { 0 };
	struct tls *tls = NULL;

	CU_ASSERT_EQUAL_FATAL(tls_ask(connect_to(token), token->pin, TOKEN_PIN_SIZE,
				      clock_ms() + LONG_MS, &tls, &why),
			      0);
	return tls;
}

/* It asks, with that key, to be let in. */
static struct tls *ask_in(const struct token *token, const struct buf *key)
{
	char *links[] = { (char *)"10.0.0.2" };
	Wire__JoinAsk ask = WIRE__JOIN_ASK__INIT;
	struct buf request = { 0 }, why = { 0 };
	struct tls *tls = knock(token);

	CU_ASSERT_EQUAL_FATAL(certificate_ask("n2", key, &request, &why), 0);
	ask.secret = (ProtobufCBinaryData){ TOKEN_SECRET_SIZE, (uint8_t *)token->secret };
	*(only_looks ? &ask.look_as : &ask.name) = (char *)"n2";
	ask.links = links;
	ask.n_links = 1;
	ask.request = (ProtobufCBinaryData){ request.len, request.data };
	ask.version = (char *)"1.0";
	ask.replaces = (char *)replaces;
	ask.protocol_min = ask.protocol_max = ask.feature_max = 1;
	CU_ASSERT_EQUAL(tls_send(tls, FRAME_JOIN_ASK, &ask.base, clock_ms() + LONG_MS), 0);
	buf_free(&request);
	return tls;
}

/* The last answer that it gives a machine with that key, for the caller to free. */
static Wire__JoinAnswer *enter(const struct token *token, const struct buf *key)
{
	struct tls *tls = ask_in(token, key);
	ProtobufCMessage *answer = NULL;
	uint64_t end_ms = clock_ms() + LONG_MS;

	do {
		frame_body_free(answer);
		answer = NULL;
		CU_ASSERT_EQUAL_FATAL(tls_receive(tls, FRAME_JOIN_ANSWER, end_ms, &answer), 0);
	} while (!((Wire__JoinAnswer *)answer)->refused &&
		 ((Wire__JoinAnswer *)answer)->n_files == 0);
	tls_close(tls);
	return (Wire__JoinAnswer *)answer;
}

static void check_refused(const struct token *token, const struct buf *key, const char *why)
{
	Wire__JoinAnswer *answer = enter(token, key);

	CU_ASSERT_TRUE(answer->refused);
	CU_ASSERT_EQUAL(answer->n_files, 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(answer->text, why));
	if (!strstr(answer->text, why))
		printf("expected %s, was told %s\n", why, answer->text);
	frame_body_free(&answer->base);
}

static bool has(const Wire__JoinAnswer *answer, Wire__JoinFile__Kind kind, const char *text)
{
	for (size_t i = 0; i < answer->n_files; i++)
		if (answer->files[i]->kind == kind)
			return memmem(answer->files[i]->body.data, answer->files[i]->body.len, text,
				      strlen(text)) != NULL;
	return false;
}

static void end_script(pid_t daemon)
{
	int status;

	CU_ASSERT_EQUAL(waitpid(daemon, &status, 0), daemon);
	CU_ASSERT_TRUE(WIFEXITED(status) && WEXITSTATUS(status) == FAKE_DAEMON_SCRIPT_END);
}

/* The second of two machines that have the token comes too late. */
static void test_once(void)
{
	static const struct exchange script[] = {
		{ ASK_STATUS, { STATUS("{\"why\":\"\"}") } },
		{ ASK_NODES, { OK("[" N1 "]") } },
		{ "{\"do\":\"command\",\"command\":{\"node_add\":{\"name\":\"n2\",\"address\":"
		  "\"10.0.0.2\",\"ring_links\":[\"10.0.0.2\"]}}}",
		  { OK("{\"record\":2}") } },
		{ "{\"do\":\"node\",\"name\":\"n2\"}",
		  { OK("{\"ring_file\":{\"in_force\":false}}") } },
		{ ASK_STATUS, { STATUS("{\"why\":\"n1 is slow\"}") } },
		{ "{\"do\":\"node\",\"name\":\"n2\"}",
		  { OK("{\"ring_file\":{\"in_force\":true}}") } },
		{ ASK_STATUS, { STATUS("{\"why\":\"\"}") } },
		{ ASK_NODES, { OK("[" N1 "," N2("new") "]") } },
		AGAIN,
		{ 0 },
	};
	struct buf key = { 0 }, other = { 0 }, why = { 0 };
	struct token token;
	Wire__JoinAnswer *answer;
	pid_t daemon, server;

	make_root();
	CU_ASSERT_EQUAL_FATAL(certificate_make_key(&key, &why), 0);
	CU_ASSERT_EQUAL_FATAL(certificate_make_key(&other, &why), 0);
	daemon = fake_daemon_start_daemon(script);
	server = start_server(LONG_MS, &token);
	answer = enter(&token, &key);
	CU_ASSERT_FALSE(answer->refused);
	CU_ASSERT_STRING_EQUAL(answer->cluster, "hall1");
	CU_ASSERT_EQUAL(answer->node, 2);
	CU_ASSERT_TRUE(has(answer, WIRE__JOIN_FILE__KIND__COROSYNC_CONF, "nodeid: 2"));
	CU_ASSERT_TRUE(has(answer, WIRE__JOIN_FILE__KIND__AUTHKEY, "the authkey"));
	CU_ASSERT_TRUE(has(answer, WIRE__JOIN_FILE__KIND__SECRET_KEY, "the secret key"));
	CU_ASSERT_TRUE(has(answer, WIRE__JOIN_FILE__KIND__CA, "BEGIN CERTIFICATE"));
	CU_ASSERT_TRUE(has(answer, WIRE__JOIN_FILE__KIND__CA_KEY, "PRIVATE KEY"));
	CU_ASSERT_TRUE(has(answer, WIRE__JOIN_FILE__KIND__CERTIFICATE, "BEGIN CERTIFICATE"));
	CU_ASSERT_TRUE(has(answer, WIRE__JOIN_FILE__KIND__QEMU_CA, "the CA for QEMU"));
	CU_ASSERT_TRUE(has(answer, WIRE__JOIN_FILE__KIND__QEMU_CA_KEY, "the key for QEMU"));
	frame_body_free(&answer->base);
	check_refused(&token, &other, "another machine has already used this token");
	kill(server, SIGKILL);
	waitpid(server, NULL, 0);
	end_script(daemon);
	certificate_wipe(&key);
	certificate_wipe(&other);
	remove_root();
}

/* It was added before, and cut off; when it is up, nobody listens any more. */
static void test_again(void)
{
	static const struct exchange script[] = {
		{ ASK_STATUS, { STATUS("{\"why\":\"\"}") } },
		{ ASK_NODES, { OK("[" N1 "," N2("new") "]") } },
		{ "{\"do\":\"node\",\"name\":\"n2\"}",
		  { OK("{\"ring_file\":{\"in_force\":true}}") } },
		{ ASK_STATUS, { STATUS("{\"why\":\"\"}") } },
		{ ASK_NODES, { OK("[" N1 "," N2("up") "]") } },
		{ 0 },
	};
	struct buf key = { 0 }, why = { 0 };
	struct token token;
	Wire__JoinAnswer *answer;
	pid_t daemon, server;
	int status;

	make_root();
	CU_ASSERT_EQUAL_FATAL(certificate_make_key(&key, &why), 0);
	daemon = fake_daemon_start_daemon(script);
	server = start_server(LONG_MS, &token);
	answer = enter(&token, &key);
	CU_ASSERT_EQUAL(answer->node, 2);
	frame_body_free(&answer->base);
	CU_ASSERT_EQUAL(waitpid(server, &status, 0), server);
	CU_ASSERT_EQUAL(status, 0);
	end_script(daemon);
	certificate_wipe(&key);
	remove_root();
}

/*
 * It takes the place of n2, by another address. The n2 before that, which is still on record, is in
 * nobody's way.
 */
static void test_replaces(void)
{
	static const struct exchange script[] = {
		{ ASK_STATUS, { STATUS("{\"why\":\"\"}") } },
		{ ASK_NODES,
		  { OK("[{\"id\":3,\"name\":\"n2-old\",\"state\":\"off\",\"address\":\"\","
		       "\"replaced\":true}," N1
		       ",{\"id\":2,\"name\":\"n2\",\"state\":\"off\",\"address\":\"10.0.0.9\","
		       "\"ring_links\":[\"10.0.0.9\"]}]") } },
		{ "{\"do\":\"command\",\"command\":{\"node_add\":{\"name\":\"n2\",\"address\":"
		  "\"10.0.0.2\",\"ring_links\":[\"10.0.0.2\"],\"replaces\":\"n2\"}}}",
		  { NO("wrong-state", "n2 is not proven off") } },
		{ 0 },
	};
	struct buf key = { 0 }, why = { 0 };
	struct token token;
	pid_t daemon, server;

	make_root();
	CU_ASSERT_EQUAL_FATAL(certificate_make_key(&key, &why), 0);
	daemon = fake_daemon_start_daemon(script);
	server = start_server(LONG_MS, &token);
	replaces = "n2";
	check_refused(&token, &key, "n2 is not proven off");
	replaces = "";
	kill(server, SIGKILL);
	waitpid(server, NULL, 0);
	end_script(daemon);
	certificate_wipe(&key);
	remove_root();
}

/* One that is cut off while it waits comes again, and need not wait for itself. */
static void test_cut_off(void)
{
	static const struct exchange script[] = {
		{ ASK_STATUS, { STATUS("{\"why\":\"\"}") } },
		{ ASK_NODES, { OK("[" N1 "]") } },
		{ "{\"do\":\"command\"}", { OK("{\"record\":2}") } },
		{ "{\"do\":\"node\",\"name\":\"n2\"}", { NO("busy", "later") } },
		AGAIN,
		{ ASK_NODES, { OK("[" N1 "," N2("new") "]") } },
		AGAIN,
		{ ASK_STATUS, { STATUS("{\"why\":\"\"}") } },
		{ ASK_NODES, { OK("[" N1 "," N2("new") "]") } },
		{ "{\"do\":\"node\",\"name\":\"n2\"}",
		  { OK("{\"ring_file\":{\"in_force\":true}}") } },
		{ ASK_STATUS, { STATUS("{\"why\":\"\"}") } },
		{ ASK_NODES, { OK("[" N1 "," N2("up") "]") } },
		{ 0 },
	};
	struct buf key = { 0 }, why = { 0 };
	ProtobufCMessage *waits = NULL;
	struct token token;
	Wire__JoinAnswer *answer;
	struct tls *tls;
	pid_t daemon, server;

	make_root();
	CU_ASSERT_EQUAL_FATAL(certificate_make_key(&key, &why), 0);
	daemon = fake_daemon_start_daemon(script);
	server = start_server(2 * LONG_MS, &token);
	tls = ask_in(&token, &key);
	CU_ASSERT_EQUAL_FATAL(tls_receive(tls, FRAME_JOIN_ANSWER, clock_ms() + LONG_MS, &waits), 0);
	frame_body_free(waits);
	tls_close(tls);
	answer = enter(&token, &key);
	CU_ASSERT_EQUAL(answer->node, 2);
	frame_body_free(&answer->base);
	CU_ASSERT_EQUAL(waitpid(server, NULL, 0), server);
	end_script(daemon);
	certificate_wipe(&key);
	remove_root();
}

/* Those who connect and say nothing keep nobody out. */
static void test_silent(void)
{
	static const struct exchange by_hand[] = {
		{ ASK_STATUS, { STATUS("null") } },
		{ ASK_NODES, { OK("[" N1 "]") } },
		{ 0 },
	};
	struct buf key = { 0 }, why = { 0 };
	struct token token;
	pid_t daemon, server;
	int silent[12];

	make_root();
	CU_ASSERT_EQUAL_FATAL(certificate_make_key(&key, &why), 0);
	daemon = fake_daemon_start_daemon(by_hand);
	server = start_server(2 * LONG_MS, &token);
	for (size_t i = 0; i < ARRAY_SIZE(silent); i++)
		silent[i] = connect_to(&token);
	check_refused(&token, &key, "this cluster's corosync.conf is maintained manually");
	for (size_t i = 0; i < ARRAY_SIZE(silent); i++)
		close(silent[i]);
	kill(server, SIGKILL);
	waitpid(server, NULL, 0);
	end_script(daemon);
	certificate_wipe(&key);
	remove_root();
}

/* Several speak TLS, and then say nothing more: who has another address comes in meanwhile. */
static void test_loiterers(void)
{
	static const struct exchange by_hand[] = {
		{ ASK_STATUS, { STATUS("null") } },
		{ ASK_NODES, { OK("[" N1 "]") } },
		{ 0 },
	};
	struct buf key = { 0 }, why = { 0 };
	struct tls *loiterers[LISTENER_PENDING_PER_HOST];
	struct token token;
	pid_t daemon, server;
	uint64_t begun_ms;
	int more;

	make_root();
	CU_ASSERT_EQUAL_FATAL(certificate_make_key(&key, &why), 0);
	daemon = fake_daemon_start_daemon(by_hand);
	server = start_server(2 * LONG_MS, &token);
	begun_ms = clock_ms();
	for (size_t i = 0; i < ARRAY_SIZE(loiterers); i++)
		loiterers[i] = knock(&token);
	/* One address has no more places than these. */
	more = connect_to(&token);
	CU_ASSERT_EQUAL(write(more, "x", 1), 1);
	CU_ASSERT(read(more, &(char){ 0 }, 1) <= 0);
	close(more);
	from = "127.0.0.2";
	check_refused(&token, &key, "this cluster's corosync.conf is maintained manually");
	from = "127.0.0.1";
	/* None of them had to be given up before: each has ten seconds. */
	if (clock_ms() - begun_ms < 10000)
		for (size_t i = 0; i < ARRAY_SIZE(loiterers); i++)
			CU_ASSERT_FALSE(tls_is_over(loiterers[i]));
	for (size_t i = 0; i < ARRAY_SIZE(loiterers); i++)
		tls_close(loiterers[i]);
	kill(server, SIGKILL);
	waitpid(server, NULL, 0);
	end_script(daemon);
	certificate_wipe(&key);
	remove_root();
}

/* A client without the secret learns nothing of the cluster, and the daemon nothing of it. */
static void test_wrong(void)
{
	static const struct exchange by_hand[] = {
		{ ASK_STATUS, { STATUS("null") } },
		{ ASK_NODES, { OK("[" N1 "," N2("new") "]") } },
		{ 0 },
	};
	struct buf key = { 0 }, why = { 0 };
	struct token token, wrong;
	pid_t daemon, server;

	make_root();
	CU_ASSERT_EQUAL_FATAL(certificate_make_key(&key, &why), 0);
	daemon = fake_daemon_start_daemon(by_hand);
	server = start_server(LONG_MS, &token);
	wrong = token;
	wrong.secret[TOKEN_SECRET_SIZE - 1] ^= 1;
	check_refused(&wrong, &key, "the token is wrong");
	check_refused(&token, &key, "this cluster's corosync.conf is maintained manually");
	kill(server, SIGKILL);
	waitpid(server, NULL, 0);
	end_script(daemon);
	certificate_wipe(&key);
	remove_root();
}

/* What it cannot give it finds out before the machine is added. */
static void test_nothing_to_give(void)
{
	static const struct exchange script[] = {
		{ ASK_STATUS, { STATUS("{\"why\":\"\"}") } },
		{ ASK_NODES, { OK("[" N1 "]") } },
		{ 0 },
	};
	_cleanup_(freep) char *path = NULL;
	struct buf key = { 0 }, why = { 0 };
	struct token token;
	pid_t daemon, server;

	make_root();
	path = mem_printf("%s" CLUSTERD_CONF_DIR "/ca.key", root);
	CU_ASSERT_EQUAL_FATAL(unlink(path), 0);
	CU_ASSERT_EQUAL_FATAL(certificate_make_key(&key, &why), 0);
	daemon = fake_daemon_start_daemon(script);
	server = start_server(LONG_MS, &token);
	check_refused(&token, &key, "/ca.key on that node: ");
	kill(server, SIGKILL);
	waitpid(server, NULL, 0);
	end_script(daemon);
	certificate_wipe(&key);
	remove_root();
}

/* A client that only checks gets the nodes' facts; then another machine joins by the same token. */
static void test_looks(void)
{
	static const struct exchange script[] = {
		{ ASK_STATUS, { STATUS("{\"why\":\"\"}") } },
		{ ASK_NODES,
		  { OK("[{\"id\":1,\"name\":\"n1\",\"state\":\"up\",\"member\":true,"
		       "\"address\":\"10.0.0.1\","
		       "\"facts\":{\"kernel_version\":\"6.1\"}}]") } },
		{ "{\"do\":\"command\",\"plan\":true,\"command\":{\"node_add\":{\"name\":"
		  "\"n2\"}}}",
		  { OK("{\"text\":\"it would be added\"}") } },
		{ ASK_STATUS, { STATUS("{\"why\":\"\"}") } },
		{ "{\"do\":\"hosts\"}",
		  { OK("[{\"node_name\":\"n1\",\"answered\":true,\"findings\":["
		       "{\"name\":\"clock\",\"of\":\"\",\"value\":\"5000\"}]}]") } },
		{ ASK_STATUS, { STATUS("{\"why\":\"\"}") } },
		{ ASK_NODES, { OK("[" N1 "," N2("off") "]") } },
		{ "{\"do\":\"command\",\"plan\":true,\"command\":{\"node_add\":{\"replaces\":"
		  "\"n2\"}}}",
		  { NO("wrong-state", "n2 was switched on again") } },
		{ ASK_STATUS, { STATUS("null") } },
		{ ASK_NODES, { OK("[" N1 "]") } },
		{ 0 },
	};
	struct buf key = { 0 }, other = { 0 }, why = { 0 };
	struct precheck fit = { 0 };
	struct token token;
	pid_t daemon, server;
	struct tls *tls;
	bool done = false;

	make_root();
	CU_ASSERT_EQUAL_FATAL(certificate_make_key(&key, &why), 0);
	CU_ASSERT_EQUAL_FATAL(certificate_make_key(&other, &why), 0);
	daemon = fake_daemon_start_daemon(script);
	server = start_server(LONG_MS, &token);
	only_looks = true;
	tls = ask_in(&token, &key);
	only_looks = false;
	while (!done) {
		ProtobufCMessage *body = NULL;
		const Wire__JoinAnswer *answer;

		CU_ASSERT_EQUAL_FATAL(
			tls_receive(tls, FRAME_JOIN_ANSWER, clock_ms() + LONG_MS, &body), 0);
		answer = (const Wire__JoinAnswer *)body;
		CU_ASSERT(!answer->refused && answer->n_files == 0);
		if (answer->host)
			CU_ASSERT_TRUE(precheck_hear(&fit, answer->host));
		done = strcmp(answer->cluster, "hall1") == 0;
		frame_body_free(body);
	}
	tls_close(tls);
	CU_ASSERT_EQUAL_FATAL(fit.hosts_n, 1);
	CU_ASSERT_STRING_EQUAL(fit.hosts[0]->name, "n1");
	/* Both are on this machine. */
	CU_ASSERT(strtoull(fit.clock, NULL, 10) >= 5000 && strtoull(fit.clock, NULL, 10) < 35000);
	precheck_free(&fit);
	only_looks = true;
	replaces = "n2";
	check_refused(&token, &other, "n2 was switched on again");
	replaces = "";
	only_looks = false;
	check_refused(&token, &other, "this cluster's corosync.conf is maintained manually");
	kill(server, SIGKILL);
	waitpid(server, NULL, 0);
	end_script(daemon);
	certificate_wipe(&key);
	certificate_wipe(&other);
	remove_root();
}

static void test_time_is_over(void)
{
	struct token token;
	pid_t server;
	int status;

	make_root();
	server = start_server(100, &token);
	CU_ASSERT_EQUAL(waitpid(server, &status, 0), server);
	CU_ASSERT_EQUAL(status, 0);
	remove_root();
}

enum moment { AT_HELLO, AFTER_HANDSHAKE, AFTER_REQUEST, MOMENTS };

static bool serve_until(enum moment moment, int fd, const struct buf *certificate,
			const struct buf *key)
{
	uint64_t end_ms = clock_ms() + LONG_MS;
	ProtobufCMessage *ask = NULL;
	struct buf why = { 0 };
	struct tls *tls = NULL;

	if (moment == AT_HELLO)
		return recv(fd, &(char){ 0 }, 1, MSG_PEEK) == 1;
	return tls_answer(fd, certificate, key, end_ms, &tls, &why) == 0 &&
	       (moment == AFTER_HANDSHAKE || tls_receive(tls, FRAME_JOIN_ASK, end_ms, &ask) == 0);
}

/* Listens for one connection, and is gone at that moment of it. */
static pid_t start_last_moment(enum moment moment, struct token *ret_token)
{
	struct sockaddr_in at = { .sin_family = AF_INET,
				  .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t size = sizeof(at);
	int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct buf key = { 0 }, certificate = { 0 }, why = { 0 };
	uint8_t pin[CERTIFICATE_PIN_SIZE];
	pid_t pid;

	CU_ASSERT_EQUAL_FATAL(certificate_make_key(&key, &why), 0);
	CU_ASSERT_EQUAL_FATAL(certificate_make_own(&key, &certificate, &why), 0);
	CU_ASSERT_EQUAL_FATAL(tls_pin(&certificate, pin), 0);
	memcpy(ret_token->pin, pin, TOKEN_PIN_SIZE);
	CU_ASSERT_EQUAL_FATAL(bind(listener, (const struct sockaddr *)&at, size), 0);
	CU_ASSERT_EQUAL_FATAL(listen(listener, 1), 0);
	CU_ASSERT_EQUAL_FATAL(getsockname(listener, (struct sockaddr *)&at, &size), 0);
	ret_token->port = ntohs(at.sin_port);
	pid = fork();
	if (pid == 0) {
		int fd = accept(listener, NULL, NULL);

		close(listener);
		_exit(!serve_until(moment, fd, &certificate, &key));
	}
	close(listener);
	certificate_wipe(&key);
	buf_free(&certificate);
	return pid;
}

static void check_last_moment(enum moment moment, bool looks)
{
	struct token token = { 0 };
	pid_t other = start_last_moment(moment, &token);
	struct join_client knock = { .host = "127.0.0.1", .token = &token, .fd = -1 };
	struct setup_files files = { 0 };
	struct ctl_error error = { 0 };
	struct precheck fit = { 0 };
	struct buf why = { 0 };
	json_t *links = json_array();
	char cluster[64];
	int status;

	CU_ASSERT_EQUAL_FATAL(certificate_make_key(&files.key, &why), 0);
	CU_ASSERT_FATAL(join_client_open(&knock, &error));
	CU_ASSERT_FALSE(looks ? join_client_look(&knock, "n2", links, &fit, cluster, &error)
			      : join_client_enter(&knock, "n2", links, &files, cluster, &error));
	CU_ASSERT_PTR_NOT_NULL_FATAL(error.text);
	CU_ASSERT_PTR_NOT_NULL(strstr(error.text, "the token has been used"));
	CU_ASSERT_EQUAL(knock.fd, -1);
	CU_ASSERT_EQUAL(waitpid(other, &status, 0), other);
	CU_ASSERT_EQUAL(status, 0);
	ctl_error_free(&error);
	setup_files_free(&files);
	json_decref(links);
}

/* Another machine has used the token up just as this one comes with it. */
static void test_last_moment(void)
{
	_cleanup_(freep) char *path = mem_strdup(getenv("PATH"));
	_cleanup_(freep) char *clusterd = NULL;

	fake_root_make(root);
	fake_root_put(root, "/clusterd",
		      "#!/bin/sh\necho protocols 1 to 1, feature levels up to 1\n");
	clusterd = mem_printf("%s/clusterd", root);
	CU_ASSERT_EQUAL_FATAL(chmod(clusterd, 0700), 0);
	setenv("PATH", root, true);
	for (enum moment moment = AT_HELLO; moment < MOMENTS; moment++) {
		check_last_moment(moment, true);
		check_last_moment(moment, false);
	}
	setenv("PATH", path, true);
	fake_root_remove(root);
}

static void test_set_up(void)
{
	signal(SIGPIPE, SIG_IGN);
	fake_daemon_set_up();
}

UNIT_MAIN("clusterctl/join/server", { "set up", test_set_up }, { "once", test_once },
	  { "again", test_again }, { "replaces", test_replaces }, { "wrong", test_wrong },
	  { "cut off", test_cut_off }, { "silent", test_silent }, { "loiterers", test_loiterers },
	  { "nothing to give", test_nothing_to_give }, { "looks", test_looks },
	  { "time is over", test_time_is_over }, { "last moment", test_last_moment })
