/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The kernel knows nothing of what we send (RFC 9293, 3.5), so it resets what is answered, and the
 * other end forgets it.
 */
#include "validate/probe/tcp_syn.h"

#include <assert.h>
#include <errno.h>
#include <linux/filter.h>
#include <netinet/ip.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "process/clock.h"
#include "validate/probe/address.h"

enum {
	AGAIN_MS = 250,			/* a packet may be lost; this one is sent until it is not */
	WINDOW = 1024,
	PACKET_MAX = 256
};
/* The answer names the number behind ours, and so which SYN it is about. */
#define FIRST_NUMBER UINT32_C(0x4b000000)

/* The sockets for one family of addresses. */
struct raw_socket {
	int family;
	int fd;				/* -1: it cannot be used */
	int holder;			/* keeps the port ours, and listens to nothing */
	uint16_t port;			/* as on the wire */
};

/* ---------------------------------------------------------------- sockets */

/* Copies only packets for our port, of all that arrive at this machine. */
static int listen_only_to(const struct raw_socket *raw_socket)
{
	struct sock_filter v4[] = {
		BPF_STMT(BPF_LDX | BPF_B | BPF_MSH, 0),
		BPF_STMT(BPF_LD | BPF_H | BPF_IND, offsetof(struct tcphdr, th_dport)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ntohs(raw_socket->port), 0, 1),
		BPF_STMT(BPF_RET | BPF_K, PACKET_MAX),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	/* There the header of IP is gone already: raw(7), ipv6(7). */
	struct sock_filter v6[] = {
		BPF_STMT(BPF_LD | BPF_H | BPF_ABS, offsetof(struct tcphdr, th_dport)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ntohs(raw_socket->port), 0, 1),
		BPF_STMT(BPF_RET | BPF_K, PACKET_MAX),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	const struct sock_fprog program = {
		raw_socket->family == AF_INET ? ARRAY_SIZE(v4) : ARRAY_SIZE(v6),
		raw_socket->family == AF_INET ? v4 : v6,
	};

	return setsockopt(raw_socket->fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program));
}

static void raw_socket_close(struct raw_socket *raw_socket)
{
	if (raw_socket->fd >= 0)
		close(raw_socket->fd);
	if (raw_socket->holder >= 0)
		close(raw_socket->holder);
	raw_socket->fd = raw_socket->holder = -1;
}

static void raw_socket_open(struct raw_socket *raw_socket, int family)
{
	union address own = { .any.sa_family = (sa_family_t)family };
	const int only = 1, checksum = offsetof(struct tcphdr, th_sum);
	socklen_t size = address_size(family);
	bool is_v6 = family == AF_INET6;

	raw_socket->family = family;
	raw_socket->holder = socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	raw_socket->fd = socket(family, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_TCP);
	if (raw_socket->holder < 0 || raw_socket->fd < 0 ||
	    (is_v6 && (setsockopt(raw_socket->holder, IPPROTO_IPV6, IPV6_V6ONLY, &only,
				  sizeof(only)) < 0 ||
		       setsockopt(raw_socket->fd, IPPROTO_IPV6, IPV6_CHECKSUM, &checksum,
				  sizeof(checksum)) < 0)) ||
	    bind(raw_socket->holder, &own.any, size) < 0 ||
	    getsockname(raw_socket->holder, &own.any, &size) < 0) {
		raw_socket_close(raw_socket);
		return;
	}
	raw_socket->port = is_v6 ? own.v6.sin6_port : own.v4.sin_port;
	if (listen_only_to(raw_socket) < 0)
		raw_socket_close(raw_socket);
}

/* ---------------------------------------------------------------- packets */

/* RFC 1071 */
static uint32_t add_up(uint32_t sum, const void *data, size_t size)
{
	const uint8_t *bytes = data;

	for (size_t i = 0; i + 1 < size; i += 2)
		sum += (uint32_t)bytes[i] << 8 | bytes[i + 1];
	return sum;
}

/* For IPv6 the kernel does it. The way decides which address of ours it is sent from. */
static bool syn_set_checksum(struct tcphdr *header, const struct sockaddr_in *to)
{
	const struct sockaddr_in somewhere = { AF_INET, htons(9), to->sin_addr, { 0 } };
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct sockaddr_in from;
	socklen_t size = sizeof(from);
	uint32_t sum = IPPROTO_TCP + sizeof(*header);
	bool ok;

	ok = fd >= 0 && connect(fd, (const void *)&somewhere, sizeof(somewhere)) == 0 &&
	     getsockname(fd, (void *)&from, &size) == 0;
	if (fd >= 0)
		close(fd);
	if (!ok)
		return false;
	sum = add_up(sum, &from.sin_addr, sizeof(from.sin_addr));
	sum = add_up(sum, &to->sin_addr, sizeof(to->sin_addr));
	sum = add_up(sum, header, sizeof(*header));
	while (sum >> 16)
		sum = (sum & 0xffff) + (sum >> 16);
	header->th_sum = htons((uint16_t)~sum);
	return true;
}

/* No way there is no answer, too. */
static void syn_send(const struct raw_socket *raw_socket, const struct tcp_syn *at, size_t i)
{
	struct tcphdr header = {
		.th_sport = raw_socket->port,
		.th_dport = htons(at->port),
		.th_seq = htonl(FIRST_NUMBER + (uint32_t)i),
		.th_off = sizeof(header) / 4,
		.th_flags = TH_SYN,
		.th_win = htons(WINDOW),
	};
	union address to;

	if (!address_read(at->address, &to) ||
	    (raw_socket->family == AF_INET && !syn_set_checksum(&header, &to.v4)))
		return;
	sendto(raw_socket->fd, &header, sizeof(header), 0, &to.any,
	       address_size(raw_socket->family));
}

static bool is_from(const union address *from, const char *address)
{
	union address to;

	if (!address_read(address, &to) || from->any.sa_family != to.any.sa_family)
		return false;
	return from->any.sa_family == AF_INET
		       ? from->v4.sin_addr.s_addr == to.v4.sin_addr.s_addr
		       : IN6_ARE_ADDR_EQUAL(&from->v6.sin6_addr, &to.v6.sin6_addr);
}

/* True: one more has answered. */
static bool syn_take_answer(const uint8_t *packet, size_t size, const union address *from,
			    struct tcp_syn *syns, size_t n)
{
	size_t skip = from->any.sa_family == AF_INET && size ? (packet[0] & 15) * 4U : 0;
	struct tcphdr header;
	uint32_t i;

	if (size < skip + sizeof(header))
		return false;
	memcpy(&header, packet + skip, sizeof(header));
	i = ntohl(header.th_ack) - FIRST_NUMBER - 1;
	if (!(header.th_flags & TH_ACK) || i >= n || syns[i].answer != TCP_SYN_SILENT ||
	    header.th_sport != htons(syns[i].port) || !is_from(from, syns[i].address))
		return false;
	syns[i].answer = header.th_flags & TH_RST ? TCP_SYN_REFUSED : TCP_SYN_OPEN;
	return true;
}

static size_t syn_receive_answers(const struct raw_socket *raw_socket, struct tcp_syn *syns,
				  size_t n)
{
	uint8_t packet[PACKET_MAX];
	union address from;
	size_t taken = 0;

	for (;;) {
		socklen_t size = sizeof(from);
		ssize_t got = recvfrom(raw_socket->fd, packet, sizeof(packet), 0, &from.any, &size);

		if (got < 0 && errno == EINTR)
			continue;
		if (got < 0)
			return taken;
		taken += syn_take_answer(packet, (size_t)got, &from, syns, n);
	}
}

/* ---------------------------------------------------------------- all */

static const struct raw_socket *raw_socket_for(const struct raw_socket raw_sockets[2],
					       const char *address)
{
	union address to;

	if (!address_read(address, &to))
		return NULL;
	for (size_t i = 0; i < 2; i++)
		if (raw_sockets[i].fd >= 0 && raw_sockets[i].family == to.any.sa_family)
			return &raw_sockets[i];
	return NULL;
}

static void wait_for_answers(const struct raw_socket raw_sockets[2], struct tcp_syn *syns, size_t n,
			     size_t left, int timeout_ms)
{
	struct pollfd fds[] = { { raw_sockets[0].fd, POLLIN, 0 },
				{ raw_sockets[1].fd, POLLIN, 0 } };
	uint64_t end_ms = clock_ms() + (uint64_t)timeout_ms, again_ms = 0, now;

	while (left && (now = clock_ms()) < end_ms) {
		for (size_t i = 0; now >= again_ms && i < n; i++)
			if (syns[i].answer == TCP_SYN_SILENT)
				syn_send(raw_socket_for(raw_sockets, syns[i].address), &syns[i], i);
		if (now >= again_ms)
			again_ms = now + AGAIN_MS;
		poll(fds, 2, AGAIN_MS / 2);
		for (size_t i = 0; i < 2; i++)
			if (raw_sockets[i].fd >= 0)
				left -= syn_receive_answers(&raw_sockets[i], syns, n);
	}
}

void tcp_syn_all(struct tcp_syn *syns, size_t n, int timeout_ms)
{
	struct raw_socket raw_sockets[2];
	size_t left = 0;

	assert(n <= TCP_SYN_MAX);
	raw_socket_open(&raw_sockets[0], AF_INET);
	raw_socket_open(&raw_sockets[1], AF_INET6);
	for (size_t i = 0; i < n; i++) {
		bool can = raw_socket_for(raw_sockets, syns[i].address) != NULL;

		syns[i].answer = can ? TCP_SYN_SILENT : TCP_SYN_UNKNOWN;
		left += can;
	}
	wait_for_answers(raw_sockets, syns, n, left, timeout_ms);
	raw_socket_close(&raw_sockets[0]);
	raw_socket_close(&raw_sockets[1]);
}
