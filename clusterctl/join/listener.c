/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/join/listener.h"

#include "base/mem.h"
#include "process/clock.h"
#include "wire/frame.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <pthread.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
	HANDSHAKE_MS = 3000, /* for a caller's TLS handshake … */
	ASK_MS = 10000,  /* … and for its whole request */
};

struct pending {
	struct listener *listener; /* NULL: this place is free */
	int fd;                  /* tls owns the original; this copy is for hanging up */
	struct in6_addr from;
};

struct listener {
	const struct buf *certificate, *key;
	const struct token *token;
	int callers[2]; /* a pipe of pointers */
	pthread_mutex_t lock;
	pthread_cond_t left;
	struct pending pending[LISTENER_PENDING_MAX];
};

void listener_caller_free(struct listener_caller *caller)
{
	tls_close(caller->tls);
	frame_body_free(&caller->ask->base);
	free(caller);
}

/* ---- one stranger, in its thread ---- */

static bool has_secret(const struct token *token, const Wire__JoinAsk *ask)
{
	uint8_t differs = ask->secret.len != TOKEN_SECRET_SIZE;

	/* Compares all bytes, so that the timing reveals nothing. */
	for (size_t i = 0; i < TOKEN_SECRET_SIZE && i < ask->secret.len; i++)
		differs |= ask->secret.data[i] ^ token->secret[i];
	return !differs;
}

static void turn_away(struct tls *tls)
{
	Wire__JoinAnswer answer = WIRE__JOIN_ANSWER__INIT;

	answer.text = (char *)"the token is wrong";
	answer.refused = true;
	tls_send(tls, FRAME_JOIN_ANSWER, &answer.base, clock_ms() + ASK_MS);
}

/* The caller has the secret. The pipe has room for a pointer for every possible stranger. */
static void listener_queue_caller(struct listener *listener, struct tls *tls, Wire__JoinAsk *ask)
{
	struct listener_caller *caller = mem_new(struct listener_caller);

	*caller = (struct listener_caller){ .tls = tls, .ask = ask };
	if (write(listener->callers[1], &caller, sizeof(caller)) != sizeof(caller))
		listener_caller_free(caller);
}

static void listener_read_request(struct listener *listener, int fd)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	uint64_t end_ms = clock_ms() + ASK_MS;
	ProtobufCMessage *ask = NULL;
	struct tls *tls = NULL;

	if (tls_answer(fd, listener->certificate, listener->key, clock_ms() + HANDSHAKE_MS, &tls,
		       &why) < 0)
		return;
	if (tls_receive(tls, FRAME_JOIN_ASK, end_ms, &ask) == 0) {
		if (has_secret(listener->token, (Wire__JoinAsk *)ask)) {
			listener_queue_caller(listener, tls, (Wire__JoinAsk *)ask);
			return;
		}
		turn_away(tls);
		frame_body_free(ask);
	}
	tls_close(tls);
}

static void *listener_thread_main(void *context)
{
	struct pending *pending = context;
	struct listener *listener = pending->listener;
	int fd = fcntl(pending->fd, F_DUPFD_CLOEXEC, 0);

	if (fd >= 0)
		listener_read_request(listener, fd);
	pthread_mutex_lock(&listener->lock);
	close(pending->fd);
	pending->listener = NULL;
	pthread_cond_signal(&listener->left);
	pthread_mutex_unlock(&listener->lock);
	return NULL;
}

/* ---- all of them ---- */

/* A free place for a stranger from that address; NULL: there is none. The lock is held. */
static struct pending *place_for(struct listener *listener, const struct in6_addr *from)
{
	struct pending *place = NULL;
	size_t same = 0;

	for (size_t i = 0; i < LISTENER_PENDING_MAX; i++) {
		struct pending *at = &listener->pending[i];

		if (!at->listener)
			place = at;
		else if (memcmp(&at->from, from, sizeof(*from)) == 0)
			same++;
	}
	return same < LISTENER_PENDING_PER_HOST ? place : NULL;
}

static bool listener_start_thread(struct pending *pending)
{
	pthread_attr_t attributes;
	pthread_t thread;
	int error;

	pthread_attr_init(&attributes);
	pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
	error = pthread_create(&thread, &attributes, listener_thread_main, pending);
	pthread_attr_destroy(&attributes);
	return !error;
}

static struct in6_addr address_of(const struct sockaddr_storage *from)
{
	struct in6_addr address = { 0 };

	if (from->ss_family == AF_INET6)
		address = ((const struct sockaddr_in6 *)(const void *)from)->sin6_addr;
	else
		memcpy(&address, &((const struct sockaddr_in *)(const void *)from)->sin_addr,
		       sizeof(struct in_addr));
	return address;
}

void listener_accept(struct listener *listener, int listening)
{
	struct sockaddr_storage from = { 0 };
	socklen_t size = sizeof(from);
	int fd = accept4(listening, (struct sockaddr *)&from, &size, SOCK_CLOEXEC);
	struct in6_addr address = address_of(&from);
	struct pending *place;

	if (fd < 0)
		return;
	pthread_mutex_lock(&listener->lock);
	place = place_for(listener, &address);
	if (place) {
		*place = (struct pending){ .listener = listener, .fd = fd, .from = address };
		if (!listener_start_thread(place)) {
			place->listener = NULL;
			place = NULL;
		}
	}
	if (!place)
		close(fd);
	pthread_mutex_unlock(&listener->lock);
}

int listener_fd(const struct listener *listener)
{
	return listener->callers[0];
}

struct listener_caller *listener_next(struct listener *listener)
{
	struct listener_caller *caller = NULL;

	return read(listener->callers[0], &caller, sizeof(caller)) == sizeof(caller) ? caller
										     : NULL;
}

/* ---- beginning and end ---- */

int listener_open(const struct buf *certificate, const struct buf *key, const struct token *token,
		  struct listener **ret)
{
	struct listener *listener = mem_new(struct listener);

	*listener = (struct listener){ .certificate = certificate, .key = key, .token = token };
	if (pipe2(listener->callers, O_CLOEXEC | O_NONBLOCK) < 0) {
		int error = -errno;

		free(listener);
		return error;
	}
	pthread_mutex_init(&listener->lock, NULL);
	pthread_cond_init(&listener->left, NULL);
	*ret = listener;
	return 0;
}

/* Hangs up on the remaining strangers, which ends their threads. The lock is held. */
static bool hang_up(struct listener *listener)
{
	bool any = false;

	for (size_t i = 0; i < LISTENER_PENDING_MAX; i++)
		if (listener->pending[i].listener) {
			shutdown(listener->pending[i].fd, SHUT_RDWR);
			any = true;
		}
	return any;
}

void listener_close(struct listener *listener)
{
	struct listener_caller *caller;

	if (!listener)
		return;
	pthread_mutex_lock(&listener->lock);
	while (hang_up(listener))
		pthread_cond_wait(&listener->left, &listener->lock);
	pthread_mutex_unlock(&listener->lock);
	while ((caller = listener_next(listener)))
		listener_caller_free(caller);
	close(listener->callers[0]);
	close(listener->callers[1]);
	pthread_cond_destroy(&listener->left);
	pthread_mutex_destroy(&listener->lock);
	free(listener);
}
