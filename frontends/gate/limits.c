/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "frontends/gate/limits.h"

#include <pthread.h>
#include <string.h>
#include <sys/socket.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "process/clock.h"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t place_left = PTHREAD_COND_INITIALIZER;
static unsigned taken[GATE_PLACE_KINDS];

/* An address may displace another. That only spares the other one a wait: keys are too long. */
static struct guesser {
	uint64_t address, until_ms;
	unsigned count;
} guessers[1024];

/* By descriptor; a connection needs two, and a few of them some more. */
static uint64_t arrivals_ms[GATE_CONNECTIONS_MAX * 4];

bool gate_place_take(enum gate_place kind, uint64_t wait_ms)
{
	struct timespec end = clock_deadline(wait_ms);
	unsigned most = kind == GATE_SLOW_READER ? GATE_SLOW_READER_PLACES
			: kind == GATE_JOB       ? GATE_JOB_PLACES
			: kind == GATE_UPLOAD    ? GATE_UPLOAD_PLACES : GATE_PLACES;
	bool has_room;
	int r = 0;

	pthread_mutex_lock(&lock);
	while (taken[kind] == most && r == 0)
		r = pthread_cond_clockwait(&place_left, &lock, CLOCK_MONOTONIC, &end);
	has_room = taken[kind] < most;
	taken[kind] += has_room;
	pthread_mutex_unlock(&lock);
	return has_room;
}

void gate_place_leave(enum gate_place kind)
{
	if (kind == GATE_NO_PLACE)
		return;
	pthread_mutex_lock(&lock);
	taken[kind]--;
	pthread_cond_broadcast(&place_left);
	pthread_mutex_unlock(&lock);
}

void gate_wrong_key_note(const char *address, uint64_t now_ms)
{
	uint64_t digest = digest_bytes(address, strlen(address));
	struct guesser *guesser = &guessers[digest % ARRAY_SIZE(guessers)];

	pthread_mutex_lock(&lock);
	if (guesser->address != digest || now_ms >= guesser->until_ms)
		*guesser = (struct guesser){ digest, now_ms + GATE_WRONG_KEYS_MS, 0 };
	guesser->count++;
	pthread_mutex_unlock(&lock);
}

bool gate_wrong_key_bars(const char *address, uint64_t now_ms)
{
	uint64_t digest = digest_bytes(address, strlen(address));
	struct guesser guesser;

	pthread_mutex_lock(&lock);
	guesser = guessers[digest % ARRAY_SIZE(guessers)];
	pthread_mutex_unlock(&lock);
	return guesser.address == digest && now_ms < guesser.until_ms &&
	       guesser.count >= GATE_WRONG_KEYS_MAX;
}

void gate_arrival_expect(int fd, uint64_t by_ms)
{
	pthread_mutex_lock(&lock);
	if ((size_t)fd < ARRAY_SIZE(arrivals_ms))
		arrivals_ms[fd] = by_ms;
	else
		shutdown(fd, SHUT_RDWR);
	pthread_mutex_unlock(&lock);
}

void gate_arrival_enforce(uint64_t now_ms)
{
	pthread_mutex_lock(&lock);
	for (size_t fd = 0; fd < ARRAY_SIZE(arrivals_ms); fd++)
		if (arrivals_ms[fd] && now_ms >= arrivals_ms[fd])
			shutdown((int)fd, SHUT_RDWR);
	pthread_mutex_unlock(&lock);
}
