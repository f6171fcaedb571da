/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Measures packets on each way to each other node: small ones are sent there at one pace, and the
 * kernels send them back (ICMP). Corosync only reports an average since it runs.
 */
#include "validate/probe/probe.h"

#include <inttypes.h>
#include <linux/icmp.h>
#include <netinet/icmp6.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <corosync/cmap.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "process/cmap_text.h"
#include "validate/probe/address.h"

enum {
	NODES = 64,
	LINKS = 8,			/* of knet */
	FAST = 201,			/* the first one only finds the way there */
	FAST_MS = 10,
	SLOW = 30,			/* if many of the others were lost */
	SLOW_MS = 50,
	PACKETS = FAST + SLOW,
	LATE_MS = 700,			/* after the last one */
	LONGEST_MS = 5000,		/* on a machine that has no time for us */
	MANY = 100, MOST = 500,		/* of 1000 lost */
	ROOM = 8 * 1024 * 1024
};

struct route {
	uint32_t node, link;
	union address to;		/* of no family: it is not known */
	uint64_t sent_ns[PACKETS], heard_ns[PACKETS];
};

struct packet {
	/* The same in both versions: RFC 792, RFC 4443. */
	uint8_t type, code;
	uint16_t sum, id, number;
	uint32_t route, mark;
};

struct echo {
	struct route *routes;
	size_t n;
	int v4, v6;
	uint16_t id;
	uint32_t mark;
	uint16_t fast, slow;		/* sent on each way */
};

static uint64_t clock_ns(clockid_t clock)
{
	struct timespec t;

	clock_gettime(clock, &t);
	return (uint64_t)t.tv_sec * 1000000000 + (uint64_t)t.tv_nsec;
}

/* ---------------------------------------------------------------- where to */

/*
 * In corosync.conf there may be the name of a host. The address that Corosync resolved stands with
 * the members: "r(0) ip(10.0.0.1) r(1) ip(10.1.0.1) ".
 */
static void find_address(cmap_handle_t config, const char *text, struct route *route)
{
	char key[CMAP_KEYNAME_MAXLEN + 1], ring[20];
	_cleanup_(freep) char *all = NULL;
	char *at;

	if (address_read(text, &route->to))
		return;
	route->to.any.sa_family = AF_UNSPEC;
	snprintf(key, sizeof(key), "runtime.members.%" PRIu32 ".ip", route->node);
	if (cmap_text_get(config, key, &all) != CS_OK)
		return;
	snprintf(ring, sizeof(ring), "r(%" PRIu32 ") ip(", route->link);
	at = strstr(all, ring);
	if (!at)
		return;
	at += strlen(ring);
	at[strcspn(at, ")")] = '\0';
	if (!address_read(at, &route->to))
		route->to.any.sa_family = AF_UNSPEC;
}

static void find_routes(cmap_handle_t config, struct echo *echo)
{
	uint32_t self = UINT32_MAX;

	cmap_get_uint32(config, "nodelist.local_node_pos", &self);
	for (uint32_t place = 0; place < NODES; place++) {
		char key[CMAP_KEYNAME_MAXLEN + 1];
		uint32_t node;

		snprintf(key, sizeof(key), "nodelist.node.%" PRIu32 ".nodeid", place);
		if (place == self || cmap_get_uint32(config, key, &node) != CS_OK)
			continue;
		for (uint32_t link = 0; link < LINKS; link++) {
			_cleanup_(freep) char *text = NULL;
			struct route route = { .node = node, .link = link };

			snprintf(key, sizeof(key), "nodelist.node.%" PRIu32 ".ring%" PRIu32 "_addr",
				 place, link);
			if (cmap_text_get(config, key, &text) != CS_OK)
				continue;
			find_address(config, text, &route);
			echo->routes = mem_resize(echo->routes, echo->n + 1, sizeof(route));
			echo->routes[echo->n++] = route;
		}
	}
}

/* ---------------------------------------------------------------- packets */

static void open_sockets(struct echo *echo)
{
	const struct icmp_filter only4 = { ~(UINT32_C(1) << ICMP_ECHOREPLY) };
	const int room = ROOM, on = 1;
	struct icmp6_filter only6;

	ICMP6_FILTER_SETBLOCKALL(&only6);
	ICMP6_FILTER_SETPASS(ICMP6_ECHO_REPLY, &only6);
	echo->v4 = socket(AF_INET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_ICMP);
	echo->v6 = socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_ICMPV6);
	setsockopt(echo->v4, SOL_RAW, ICMP_FILTER, &only4, sizeof(only4));
	setsockopt(echo->v6, IPPROTO_ICMPV6, ICMP6_FILTER, &only6, sizeof(only6));
	for (size_t i = 0; i < 2; i++) {
		int fd = i ? echo->v6 : echo->v4;

		/* We may be kept waiting for long, and the answers must not be lost with us. */
		setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &room, sizeof(room));
		setsockopt(fd, SOL_SOCKET, SO_TIMESTAMPNS, &on, sizeof(on));
	}
}

/* RFC 1071. For IPv6 the kernel does it. */
static uint16_t sum_of(const struct packet *packet)
{
	uint16_t words[sizeof(*packet) / 2];
	uint32_t sum = 0;

	memcpy(words, packet, sizeof(words));
	for (size_t i = 0; i < ARRAY_SIZE(words); i++)
		sum += words[i];
	sum = (sum & 0xffff) + (sum >> 16);
	return (uint16_t)~(sum + (sum >> 16));
}

static void echo_send_one(const struct echo *echo, size_t i, uint16_t number)
{
	struct route *route = &echo->routes[i];
	bool is_v4 = route->to.any.sa_family == AF_INET;
	struct packet packet = { .type = is_v4 ? ICMP_ECHO : ICMP6_ECHO_REQUEST,
				 .id = echo->id,
				 .number = htons(number),
				 .route = (uint32_t)i,
				 .mark = echo->mark };

	if (is_v4)
		packet.sum = sum_of(&packet);
	/* One that could not be sent is as good as lost: the way is the only reason. */
	sendto(is_v4 ? echo->v4 : echo->v6, &packet, sizeof(packet), 0, &route->to.any,
	       address_size(route->to.any.sa_family));
	/* Read afterwards: that we were kept waiting before is no delay of the way. */
	route->sent_ns[number] = clock_ns(CLOCK_REALTIME);
}

/* When the kernel got it, for we may have been kept waiting since. */
static uint64_t heard_ns(struct msghdr *message)
{
	for (struct cmsghdr *at = CMSG_FIRSTHDR(message); at; at = CMSG_NXTHDR(message, at)) {
		struct timespec t;

		if (at->cmsg_level != SOL_SOCKET || at->cmsg_type != SCM_TIMESTAMPNS)
			continue;
		memcpy(&t, CMSG_DATA(at), sizeof(t));
		return (uint64_t)t.tv_sec * 1000000000 + (uint64_t)t.tv_nsec;
	}
	return clock_ns(CLOCK_REALTIME);
}

static void echo_receive(const struct echo *echo, int fd)
{
	for (;;) {
		uint8_t bytes[128], control[128];
		struct iovec part = { bytes, sizeof(bytes) };
		struct msghdr message = { .msg_iov = &part, .msg_iovlen = 1, .msg_control = control,
					  .msg_controllen = sizeof(control) };
		ssize_t got = recvmsg(fd, &message, 0);
		size_t skip = fd == echo->v4 && got > 0 ? (bytes[0] & 15) * 4U : 0;
		struct packet packet;
		uint16_t number;

		if (got < 0)
			return;
		if ((size_t)got < skip + sizeof(packet))
			continue;
		memcpy(&packet, bytes + skip, sizeof(packet));
		number = ntohs(packet.number);
		if (packet.id == echo->id && packet.mark == echo->mark && packet.route < echo->n &&
		    number < PACKETS && !echo->routes[packet.route].heard_ns[number])
			echo->routes[packet.route].heard_ns[number] = heard_ns(&message);
	}
}

static void hear_until(const struct echo *echo, uint64_t end_ns)
{
	struct pollfd fds[] = { { echo->v4, POLLIN, 0 }, { echo->v6, POLLIN, 0 } };
	uint64_t now;

	while ((now = clock_ns(CLOCK_MONOTONIC)) < end_ns) {
		poll(fds, 2, (int)((end_ns - now) / 1000000) + 1);
		echo_receive(echo, echo->v4);
		echo_receive(echo, echo->v6);
	}
}

static unsigned count_lost(const struct route *route, uint16_t first, uint16_t n)
{
	unsigned lost = 0;

	for (uint16_t i = first; i < first + n; i++)
		lost += !route->heard_ns[i];
	return lost;
}

static bool all_heard(const struct echo *echo, uint16_t first, uint16_t n)
{
	for (size_t i = 0; i < echo->n; i++)
		if (echo->routes[i].to.any.sa_family != AF_UNSPEC &&
		    count_lost(&echo->routes[i], first, n))
			return false;
	return true;
}

/* How many were sent on each way until then, and heard of as far as they are. */
static uint16_t send_some(const struct echo *echo, uint16_t first, uint16_t n, uint64_t pace_ms,
			  uint64_t end_ns)
{
	uint64_t next = clock_ns(CLOCK_MONOTONIC);
	uint16_t sent = 0;

	for (; sent < n && clock_ns(CLOCK_MONOTONIC) < end_ns; sent++) {
		for (size_t i = 0; i < echo->n; i++)
			if (echo->routes[i].to.any.sa_family != AF_UNSPEC)
				echo_send_one(echo, i, first + sent);
		next += pace_ms * 1000000;
		hear_until(echo, next);
	}
	for (size_t i = 0; i < LATE_MS / FAST_MS && !all_heard(echo, first, sent); i++)
		hear_until(echo, clock_ns(CLOCK_MONOTONIC) + FAST_MS * 1000000);
	return sent;
}

/* Lost packets of 1000, without the first one. */
static unsigned rate_fast(const struct echo *echo, const struct route *route)
{
	return echo->fast > 1 ? count_lost(route, 1, echo->fast - 1) * 1000 / (echo->fast - 1U)
			      : 1000;
}

/* A firewall may let so many pass in a second, and a bad cable knows no seconds. */
static bool loss_is_in_doubt(const struct echo *echo, const struct route *route)
{
	unsigned lost = rate_fast(echo, route);

	if (lost < MANY)
		return false;
	return lost >= MOST || echo->slow < SLOW / 2 ||
	       count_lost(route, FAST, echo->slow) * 1000 / echo->slow < lost / 4;
}

static void echo_run(struct echo *echo)
{
	uint64_t end_ns = clock_ns(CLOCK_MONOTONIC) + UINT64_C(1000000) * LONGEST_MS;
	bool is_clear = true;

	echo->fast = send_some(echo, 0, FAST, FAST_MS, end_ns - UINT64_C(1000000) * LATE_MS);
	for (size_t i = 0; i < echo->n; i++)
		is_clear &= !loss_is_in_doubt(echo, &echo->routes[i]) ||
			    rate_fast(echo, &echo->routes[i]) >= MOST;
	if (!is_clear)
		echo->slow = send_some(echo, FAST, SLOW, SLOW_MS, end_ns);
}

/* ---------------------------------------------------------------- what it means */

static int round_trips_compare(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return x < y ? -1 : x > y;
}

static void echo_add_findings(const struct echo *echo, const struct route *route,
			      struct findings *findings)
{
	_cleanup_(freep) char *of = mem_printf("link %" PRIu32 " to %" PRIu32, route->link,
					       route->node);
	uint64_t took[PACKETS], next = 0, gap = 0;
	unsigned n = 0;

	/* For how long nothing that was sent by then has come back. */
	for (uint16_t i = echo->fast; i-- > 1;) {
		uint64_t from = route->sent_ns[i], heard = route->heard_ns[i];

		if (heard)
			took[n++] = heard > from ? heard - from : 0;
		next = heard && (!next || heard < next) ? heard : next;
		gap = next > from && next - from > gap ? next - from : gap;
	}
	if (!n) {
		/* A firewall lets none pass: Corosync says whether the link is up. */
		uint32_t average_us = probe_average_us(route->node, route->link);

		if (average_us)
			findings_add(findings, "latency", of, "%" PRIu32, average_us);
		return;
	}
	qsort(took, n, sizeof(*took), round_trips_compare);
	findings_add(findings, "latency", of, "%" PRIu64, took[n / 2] / 1000);
	if (loss_is_in_doubt(echo, route)) {
		findings_add(findings, "pings", of, "%u", rate_fast(echo, route));
		return;
	}
	findings_add(findings, "pings", of, "0");
	findings_add(findings, "loss", of, "%u", rate_fast(echo, route));
	findings_add(findings, "gap", of, "%" PRIu64, gap / 1000);
}

void probe_echo(struct findings *findings)
{
	struct echo echo = { .id = (uint16_t)getpid(),
			     .mark = (uint32_t)clock_ns(CLOCK_MONOTONIC) };
	cmap_handle_t config;

	if (cmap_initialize(&config) != CS_OK)
		return;
	find_routes(config, &echo);
	cmap_finalize(config);
	open_sockets(&echo);
	if (echo.n)
		echo_run(&echo);
	for (size_t i = 0; i < echo.n; i++)
		echo_add_findings(&echo, &echo.routes[i], findings);
	if (echo.v4 >= 0)
		close(echo.v4);
	if (echo.v6 >= 0)
		close(echo.v6);
	free(echo.routes);
}
