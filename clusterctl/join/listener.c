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
	SHAKE_MS = 3000, /* for a caller's TLS handshake … */
	ASK_MS = 10000,  /* … and for its whole request */
};

struct stranger {
	struct doorway *doorway; /* NULL: this place is free */
	int fd;                  /* tls owns the original; this copy is for hanging up */
	struct in6_addr from;
};

struct doorway {
	const struct buf *certificate, *key;
	const struct token *token;
	int callers[2]; /* a pipe of pointers */
	pthread_mutex_t lock;
	pthread_cond_t left;
	struct stranger strangers[DOORWAY_ROOM];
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
static void listener_queue_caller(struct doorway *doorway, struct tls *tls, Wire__JoinAsk *ask)
{
	struct listener_caller *caller = mem_new(struct listener_caller);

	*caller = (struct listener_caller){ .tls = tls, .ask = ask };
	if (write(doorway->callers[1], &caller, sizeof(caller)) != sizeof(caller))
		listener_caller_free(caller);
}

static void listener_read_request(struct doorway *doorway, int fd)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	uint64_t end_ms = clock_ms() + ASK_MS;
	ProtobufCMessage *ask = NULL;
	struct tls *tls = NULL;

	if (tls_answer(fd, doorway->certificate, doorway->key, clock_ms() + SHAKE_MS, &tls,
		       &why) < 0)
		return;
	if (tls_receive(tls, FRAME_JOIN_ASK, end_ms, &ask) == 0) {
		if (has_secret(doorway->token, (Wire__JoinAsk *)ask)) {
			listener_queue_caller(doorway, tls, (Wire__JoinAsk *)ask);
			return;
		}
		turn_away(tls);
		frame_body_free(ask);
	}
	tls_close(tls);
}

static void *listener_thread_main(void *context)
{
	struct stranger *stranger = context;
	struct doorway *doorway = stranger->doorway;
	int fd = fcntl(stranger->fd, F_DUPFD_CLOEXEC, 0);

	if (fd >= 0)
		listener_read_request(doorway, fd);
	pthread_mutex_lock(&doorway->lock);
	close(stranger->fd);
	stranger->doorway = NULL;
	pthread_cond_signal(&doorway->left);
	pthread_mutex_unlock(&doorway->lock);
	return NULL;
}

/* ---- all of them ---- */

/* A free place for a stranger from that address; NULL: there is none. The lock is held. */
static struct stranger *place_for(struct doorway *doorway, const struct in6_addr *from)
{
	struct stranger *place = NULL;
	size_t same = 0;

	for (size_t i = 0; i < DOORWAY_ROOM; i++) {
		struct stranger *at = &doorway->strangers[i];

		if (!at->doorway)
			place = at;
		else if (memcmp(&at->from, from, sizeof(*from)) == 0)
			same++;
	}
	return same < DOORWAY_ROOM_EACH ? place : NULL;
}

static bool listener_start_thread(struct stranger *stranger)
{
	pthread_attr_t attributes;
	pthread_t thread;
	int error;

	pthread_attr_init(&attributes);
	pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
	error = pthread_create(&thread, &attributes, listener_thread_main, stranger);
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

void listener_accept(struct doorway *doorway, int listening)
{
	struct sockaddr_storage from = { 0 };
	socklen_t size = sizeof(from);
	int fd = accept4(listening, (struct sockaddr *)&from, &size, SOCK_CLOEXEC);
	struct in6_addr address = address_of(&from);
	struct stranger *place;

	if (fd < 0)
		return;
	pthread_mutex_lock(&doorway->lock);
	place = place_for(doorway, &address);
	if (place) {
		*place = (struct stranger){ .doorway = doorway, .fd = fd, .from = address };
		if (!listener_start_thread(place)) {
			place->doorway = NULL;
			place = NULL;
		}
	}
	if (!place)
		close(fd);
	pthread_mutex_unlock(&doorway->lock);
}

int listener_fd(const struct doorway *doorway)
{
	return doorway->callers[0];
}

struct listener_caller *listener_next(struct doorway *doorway)
{
	struct listener_caller *caller = NULL;

	return read(doorway->callers[0], &caller, sizeof(caller)) == sizeof(caller) ? caller : NULL;
}

/* ---- beginning and end ---- */

int listener_open(const struct buf *certificate, const struct buf *key, const struct token *token,
		  struct doorway **ret)
{
	struct doorway *doorway = mem_new(struct doorway);

	*doorway = (struct doorway){ .certificate = certificate, .key = key, .token = token };
	if (pipe2(doorway->callers, O_CLOEXEC | O_NONBLOCK) < 0) {
		int error = -errno;

		free(doorway);
		return error;
	}
	pthread_mutex_init(&doorway->lock, NULL);
	pthread_cond_init(&doorway->left, NULL);
	*ret = doorway;
	return 0;
}

/* Hangs up on the remaining strangers, which ends their threads. The lock is held. */
static bool hang_up(struct doorway *doorway)
{
	bool any = false;

	for (size_t i = 0; i < DOORWAY_ROOM; i++)
		if (doorway->strangers[i].doorway) {
			shutdown(doorway->strangers[i].fd, SHUT_RDWR);
			any = true;
		}
	return any;
}

void listener_close(struct doorway *doorway)
{
	struct listener_caller *caller;

	if (!doorway)
		return;
	pthread_mutex_lock(&doorway->lock);
	while (hang_up(doorway))
		pthread_cond_wait(&doorway->left, &doorway->lock);
	pthread_mutex_unlock(&doorway->lock);
	while ((caller = listener_next(doorway)))
		listener_caller_free(caller);
	close(doorway->callers[0]);
	close(doorway->callers[1]);
	pthread_cond_destroy(&doorway->left);
	pthread_mutex_destroy(&doorway->lock);
	free(doorway);
}
