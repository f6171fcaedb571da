/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/soak/listener.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/random.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "process/clock.h"
#include "validate/ports.h"
#include "wire/soak.h"

enum { LINES = 4 * SOAK_WRITERS_MAX, POLL_MS = 200 };

struct soak_listener {
	pthread_t thread;
	atomic_bool ends;
	struct pollfd fds[LINES + 1]; /* the last one listens */
	struct soak_report windows[LINES];
	uint64_t used_ms[LINES]; /* 0: it is free */
	size_t guests;
	uint32_t keys[SOAK_WRITERS_MAX];
	pthread_mutex_t lock; /* of the witnesses */
	struct witness witnesses[SOAK_WRITERS_MAX];
};

static void close_line(struct soak_listener *listener, size_t line)
{
	if (listener->fds[line].fd >= 0)
		close(listener->fds[line].fd);
	listener->fds[line].fd = -1;
	listener->used_ms[line] = 0;
}

/* A node without power closes nothing, so the line that has been silent longest gives way. */
static void accept_line(struct soak_listener *listener)
{
	int fd = accept4(listener->fds[LINES].fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	size_t oldest = 0;

	if (fd < 0)
		return;
	for (size_t i = 1; i < LINES; i++)
		if (listener->used_ms[i] < listener->used_ms[oldest])
			oldest = i;
	close_line(listener, oldest);
	listener->fds[oldest].fd = fd;
	listener->windows[oldest] = (struct soak_report){ 0 };
	listener->used_ms[oldest] = clock_ms();
}

static void hear_report(struct soak_listener *listener, size_t line)
{
	for (size_t i = 0; i < listener->guests; i++) {
		if (listener->keys[i] != listener->windows[line].key)
			continue;
		listener->used_ms[line] = clock_ms();
		pthread_mutex_lock(&listener->lock);
		witness_hear(&listener->witnesses[i], &listener->windows[line], clock_ms());
		pthread_mutex_unlock(&listener->lock);
	}
}

static void read_reports(struct soak_listener *listener, size_t line)
{
	uint8_t bytes[4096];
	ssize_t n = read(listener->fds[line].fd, bytes, sizeof(bytes));

	if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR))
		close_line(listener, line);
	for (ssize_t i = 0; i < n; i++)
		if (witness_frame(&listener->windows[line], bytes[i]))
			hear_report(listener, line);
}

static void *listen_to_guests(void *context)
{
	struct soak_listener *listener = context;

	while (!listener->ends) {
		if (poll(listener->fds, LINES + 1, POLL_MS) <= 0)
			continue;
		for (size_t i = 0; i < LINES; i++)
			if (listener->fds[i].revents)
				read_reports(listener, i);
		if (listener->fds[LINES].revents)
			accept_line(listener);
	}
	return NULL;
}

/* The socket, or -errno. */
static int open_port(const char *address)
{
	_cleanup_(freep) char *port = mem_printf("%u", ports[PORT_SOAK].first);
	struct addrinfo *found;
	int fd, r;

	if (getaddrinfo(address, port, &(struct addrinfo){ .ai_socktype = SOCK_STREAM }, &found))
		return -EADDRNOTAVAIL;
	r = fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){ 1 }, sizeof(int)) < 0 ||
	    bind(fd, found->ai_addr, found->ai_addrlen) < 0 || listen(fd, LINES) < 0)
		r = -errno;
	if (r < 0 && fd >= 0)
		close(fd);
	freeaddrinfo(found);
	return r;
}

int soak_listener_open(const char *address, size_t guests, struct soak_listener **ret)
{
	_cleanup_(freep) struct soak_listener *listener = mem_new(struct soak_listener);
	int fd, r;

	if (getrandom(listener->keys, sizeof(listener->keys), 0) < 0)
		return -errno;
	/* Odd, and no two alike. */
	for (uint32_t i = 0; i < guests; i++)
		listener->keys[i] = listener->keys[i] << 7 | i << 1 | 1;
	fd = open_port(address);
	if (fd < 0)
		return fd;
	for (size_t i = 0; i <= LINES; i++)
		listener->fds[i] = (struct pollfd){ .fd = i < LINES ? -1 : fd, .events = POLLIN };
	listener->guests = guests;
	pthread_mutex_init(&listener->lock, NULL);
	r = pthread_create(&listener->thread, NULL, listen_to_guests, listener);
	if (r)
		close(fd);
	else
		*ret = steal_ptr(listener);
	return -r;
}

void soak_listener_close(struct soak_listener *listener)
{
	if (!listener)
		return;
	listener->ends = true;
	pthread_join(listener->thread, NULL);
	for (size_t i = 0; i < LINES; i++)
		close_line(listener, i);
	close(listener->fds[LINES].fd);
	free(listener);
}

uint32_t soak_listener_key(const struct soak_listener *listener, size_t guest)
{
	return listener->keys[guest];
}

struct witness soak_listener_take(struct soak_listener *listener, size_t guest)
{
	struct witness witness;

	pthread_mutex_lock(&listener->lock);
	witness = listener->witnesses[guest];
	listener->witnesses[guest].silence_ms = 0;
	pthread_mutex_unlock(&listener->lock);
	return witness;
}
