/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * How fast data goes from node to node. Each sends to one other, all at once, so that every card is
 * busy in both directions. It goes where guests' memory goes, but to a port at which no guest is
 * ever waited for: QEMU takes its first caller for the guest. This same program listens there, and
 * says so before it is sent anything.
 */
#include "validate/probe/probe.h"

#include <endian.h>
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "process/clock.h"
#include "validate/ports.h"
#include "validate/probe/address.h"

enum {
	MEET_MS = 2000,			/* they do not begin at the same moment */
	GREET_MS = 500,
	SEND_MS = 1500,
	END_MS = 1000,			/* for what is still on its way */
	AGAIN_MS = 50,
	CHUNK = 256 * 1024,
	MIB = 1024 * 1024
};
#define BYTES_MAX (UINT64_C(4096) * MIB)

static const char greeting[] = "clusterd measures";

/* The receiver's count of what has arrived by the end: big-endian. */
struct count {
	uint64_t bytes, ms;
};

struct receiver {
	int fd;				/* listens; -1: it cannot */
	pthread_t thread;
};

/* No call on it takes longer. */
static void set_patience(int fd, int ms)
{
	const struct timeval time = { ms / 1000, ms % 1000 * 1000 };

	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &time, sizeof(time));
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &time, sizeof(time));
}

static void set_port(union address *address, uint16_t port)
{
	if (address->any.sa_family == AF_INET)
		address->v4.sin_port = htons(port);
	else
		address->v6.sin6_port = htons(port);
}

/* ---------------------------------------------------------------- the receiver */

static int listen_at(int family, uint16_t port)
{
	union address any = { .any.sa_family = (sa_family_t)family };
	int fd = socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	const int on = 1;

	set_port(&any, port);
	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) < 0 ||
	    bind(fd, &any.any, address_size(family)) < 0 || listen(fd, 1) < 0) {
		if (fd >= 0)
			close(fd);
		return -1;
	}
	return fd;
}

/* How many bytes, until there are no more or the time is over. */
static uint64_t take_until(int fd, uint64_t end_ms)
{
	_cleanup_(freep) char *chunk = mem_new_array(char, CHUNK);
	uint64_t bytes = 0;
	ssize_t got;

	do {
		got = recv(fd, chunk, CHUNK, 0);
		bytes += got > 0 ? (uint64_t)got : 0;
	} while ((got > 0 || (got < 0 && errno == EAGAIN)) && clock_ms() < end_ms);
	return bytes;
}

static void stream_receive(int fd)
{
	uint64_t begun_ms = clock_ms(), bytes;
	struct count count;

	set_patience(fd, AGAIN_MS);
	if (send(fd, greeting, sizeof(greeting), MSG_NOSIGNAL) != sizeof(greeting))
		return;
	bytes = take_until(fd, begun_ms + SEND_MS + END_MS);
	count = (struct count){ htobe64(bytes), htobe64(clock_ms() - begun_ms) };
	/* To close while there is more to take would throw the answer away, too. */
	if (send(fd, &count, sizeof(count), MSG_NOSIGNAL) == sizeof(count))
		take_until(fd, clock_ms() + END_MS);
}

static void *receiver_thread(void *context)
{
	const struct receiver *receiver = context;
	struct pollfd caller = { .fd = receiver->fd, .events = POLLIN };
	int fd = poll(&caller, 1, MEET_MS) > 0 ? accept(receiver->fd, NULL, NULL) : -1;

	if (fd >= 0) {
		stream_receive(fd);
		close(fd);
	}
	return NULL;
}

/* ---------------------------------------------------------------- the sender */

static bool is_greeted(int fd)
{
	char text[sizeof(greeting)];

	return recv(fd, text, sizeof(text), MSG_WAITALL) == sizeof(text) &&
	       memcmp(text, greeting, sizeof(text)) == 0;
}

/* A socket, or -errno: why no receiver takes the data. */
static int receiver_connect(const union address *to)
{
	uint64_t end_ms = clock_ms() + MEET_MS;
	int error;

	do {
		int fd = socket(to->any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);

		if (fd < 0)
			return -errno;
		set_patience(fd, GREET_MS);
		error = connect(fd, &to->any, address_size(to->any.sa_family)) < 0 ? errno : 0;
		if (!error && is_greeted(fd))
			return fd;
		close(fd);
		poll(NULL, 0, AGAIN_MS);
	} while (clock_ms() < end_ms);
	return error ? -error : -EPROTO;
}

/* False: nothing is known of what has arrived. */
static bool send_all(int fd, struct count *ret)
{
	_cleanup_(freep) char *chunk = mem_new_array(char, CHUNK);
	const struct linger none = { 1, 0 };
	uint64_t end_ms = clock_ms() + SEND_MS, bytes = 0;
	struct count count;
	ssize_t sent;

	set_patience(fd, AGAIN_MS);
	do {
		sent = send(fd, chunk, CHUNK, MSG_NOSIGNAL);
		bytes += sent > 0 ? (uint64_t)sent : 0;
	} while ((sent > 0 || errno == EAGAIN) && bytes < BYTES_MAX && clock_ms() < end_ms);
	shutdown(fd, SHUT_WR);
	set_patience(fd, END_MS + GREET_MS);
	if (recv(fd, &count, sizeof(count), MSG_WAITALL) != sizeof(count))
		return false;
	/* On a slow way more data are queued, which are not needed. */
	setsockopt(fd, SOL_SOCKET, SO_LINGER, &none, sizeof(none));
	*ret = (struct count){ be64toh(count.bytes), be64toh(count.ms) };
	return true;
}

/* ---------------------------------------------------------------- what it means */

static void speed_add_finding(const char *name, const struct count *count,
			      struct findings *findings)
{
	uint64_t mib = count->bytes * 1000 / (count->ms ? count->ms : 1) / MIB;

	if (mib)
		findings_add(findings, "speed", name, "%" PRIu64 " MiB/s", mib);
	else
		findings_add(findings, "speed", name, "less than 1 MiB/s");
}

static void speed_measure(const char *name, const union address *to, struct findings *findings)
{
	const unsigned port = ports[PORT_SPEED].first;
	struct count count;
	int fd = receiver_connect(to);

	if (fd < 0) {
		findings_add(findings, "speed", name, "not measured, %s on TCP port %u",
			     fd == -ECONNREFUSED ? "connection refused" : "no answer", port);
		return;
	}
	if (send_all(fd, &count))
		speed_add_finding(name, &count, findings);
	else
		findings_add(findings, "speed", name, "the data did not arrive in time");
	close(fd);
}

static const struct probe_port *peer_memory_port(const struct probe_peer *peer)
{
	for (size_t i = 0; i < peer->ports_n; i++)
		if (strcmp(peer->ports[i].use, ports[PORT_MEMORY].use) == 0)
			return &peer->ports[i];
	return NULL;
}

/*
 * An administrator may have given VMs that port; disks go by the range also where memory does not.
 */
static bool is_of_guests(const char *root, const struct probe_port *memory, uint16_t port)
{
	return memory->port == port || (port >= probe_memory_port(root, false) &&
					port <= probe_memory_port(root, true));
}

void probe_speed(const struct probe_place *place, const struct probe_peer *next,
		 struct findings *findings)
{
	const struct probe_port *memory = peer_memory_port(next);
	const uint16_t port = ports[PORT_SPEED].first;
	struct receiver receiver;
	union address to;

	if (!memory || !address_read(memory->address, &to))
		return;
	if (is_of_guests(place->root, memory, port)) {
		findings_add(findings, "speed", next->name,
			     "not measured, VMs use TCP port %u", port);
		return;
	}
	set_port(&to, port);
	receiver.fd = listen_at(to.any.sa_family, port);
	if (pthread_create(&receiver.thread, NULL, receiver_thread, &receiver) == 0) {
		speed_measure(next->name, &to, findings);
		pthread_join(receiver.thread, NULL);
	}
	if (receiver.fd >= 0)
		close(receiver.fd);
}
