/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ports of this machine, reached by its own addresses. What drops packets is in the lab. */
#include "validate/probe/tcp_syn.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdbool.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tests/unit/unit.h"

enum { PATIENCE_MS = 10000, SHORT_MS = 50 };

/* Raw sockets are root's; without them nothing is known. */
static enum tcp_syn_answer told(enum tcp_syn_answer answer)
{
	return geteuid() == 0 ? answer : TCP_SYN_UNKNOWN;
}

/* A port of ours that answers, or one that only nobody else has; -1: no such address here. */
static int hold(const struct sockaddr *address, socklen_t size, bool answers, uint16_t *ret_port)
{
	struct sockaddr_in6 own;
	int fd = socket(address->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (fd < 0 || bind(fd, address, size) < 0) {
		close(fd);
		return -1;
	}
	CU_ASSERT_EQUAL_FATAL(getsockname(fd, (void *)&own, &size), 0);
	if (answers)
		CU_ASSERT_EQUAL_FATAL(listen(fd, 1), 0);
	/* It is at the same place in both kinds of addresses. */
	*ret_port = ntohs(own.sin6_port);
	return fd;
}

static void check_answers(const char *text, const void *address, socklen_t size)
{
	struct tcp_syn knocks[] = { { .address = text }, { .address = text } };
	int open = hold(address, size, true, &knocks[0].port);
	int closed = hold(address, size, false, &knocks[1].port);
	struct pollfd called = { .fd = open, .events = POLLIN };

	if (open >= 0 && closed >= 0) {
		tcp_syn_all(knocks, 2, PATIENCE_MS);
		CU_ASSERT_EQUAL(knocks[0].answer, told(TCP_SYN_OPEN));
		CU_ASSERT_EQUAL(knocks[1].answer, told(TCP_SYN_REFUSED));
		/* The listener got no connection. */
		CU_ASSERT_EQUAL(poll(&called, 1, SHORT_MS), 0);
	}
	close(open);
	close(closed);
}

static void test_answers(void)
{
	const struct sockaddr_in v4 = { .sin_family = AF_INET,
					.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	const struct sockaddr_in6 v6 = { .sin6_family = AF_INET6,
					 .sin6_addr = IN6ADDR_LOOPBACK_INIT };

	check_answers("127.0.0.1", &v4, sizeof(v4));
	check_answers("::1", &v6, sizeof(v6));
}

/* A name is no address; the other one is for documents (RFC 5737), so that no machine has it. */
static void test_none(void)
{
	struct tcp_syn knocks[] = { { .address = "n1.example", .port = 1 },
				    { .address = "192.0.2.77", .port = 1 } };

	tcp_syn_all(knocks, 2, SHORT_MS);
	CU_ASSERT_EQUAL(knocks[0].answer, TCP_SYN_UNKNOWN);
	CU_ASSERT_EQUAL(knocks[1].answer, told(TCP_SYN_SILENT));
	tcp_syn_all(NULL, 0, PATIENCE_MS);
}

UNIT_MAIN("validate/probe/tcp_syn", { "answers", test_answers }, { "none", test_none })
